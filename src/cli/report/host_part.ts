/** Transfers the diagnostic files of one node to the node that runs `hb report`, over ssh. */
import { redactSecretsInFreeText } from "../../config/mod.ts";
import * as v from "valibot";
import { ok, refuse, type Result, toEscapedJson } from "../../base/mod.ts";
import type { NodeName } from "../../model/mod.ts";
import type { CliIo } from "../io.ts";

/** File contents, keyed by path. */
type Files = ReadonlyMap<string, string>;

const PART = v.object({ hbReport: v.record(v.string(), v.string()) });

const TIMEOUT_SECONDS = 60;

/** Redacts the files and serializes them as one line of JSON, the output of `hb report --here`. */
export const serializeNodeDiagnostics = (files: Files, secrets: readonly string[]): string =>
  toEscapedJson({
    hbReport: Object.fromEntries(
      [...files].map(([path, text]) => [path, redactSecretsInFreeText(text, secrets)]),
    ),
  });

/**
 * Runs `hb report --here` as root on the node, over non-interactive ssh. Returns the node's diagnostic
 * files, or the reason for the failure.
 */
export async function fetchNodeDiagnosticsOverSsh(
  node: NodeName,
  io: CliIo,
): Promise<Result<Files, string>> {
  const failure = (output: string): Result<Files, string> =>
    refuse(`ssh: ${output.trim().split("\n").at(-1)}`);
  const shell = await io.openRootShell(node, { isBatch: true });
  if (!shell.ok) return failure(shell.problem);
  const { status, stdout, stderr } = await shell.value
    .run(`timeout ${TIMEOUT_SECONDS} hb report --here`).finally(shell.value.close);
  const part = stdout.split("\n").map(read).find((one) => one !== null);
  if (part === undefined) return failure(stderr.trim() || `exit status ${status}`);
  const own = Object.entries(part)
    .filter(([path]) => path !== "README.txt" && /^\w[\w.-]*(\/\w[\w.-]*)?$/.test(path));
  return ok(new Map(own.map(([path, text]) => [pathUnderNode(path, node), text])));
}

function read(line: string): Readonly<Record<string, string>> | null {
  if (!line.startsWith('{"hbReport":')) return null;
  try {
    const part = v.safeParse(PART, JSON.parse(line));
    return part.success ? part.output.hbReport : null;
  } catch {
    return null;
  }
}

/**
 * Prefixes a path in the report archive with the node's directory, unless it already has that
 * prefix.
 */
const pathUnderNode = (path: string, node: NodeName): string =>
  path.startsWith(`${node}/`) ? path : `${node}/${path}`;
