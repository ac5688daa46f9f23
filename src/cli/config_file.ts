/** Reads a configuration from a file or from the running daemon. */
import { formatConfigProblem, parseConfig } from "../config/mod.ts";
import { ok, refuse, type Result, type TextLines } from "../base/mod.ts";
import type { PcsBatchFile } from "../interop/cib/mod.ts";
import type { ClusterConfig } from "../model/mod.ts";
import type { ParsedArgs } from "./command.ts";
import { type CommandFailure, fetchConfigText } from "./daemon_client.ts";
import { ExitCode } from "./exit_code.ts";
import type { CliIo } from "./io.ts";

/**
 * Reads the text of a cluster.toml. If `file` is a CIB saved by `pcs cluster cib`, returns the
 * cluster.toml that the CIB represents.
 */
export async function readConfigText(file: string, io: CliIo): Promise<Result<string, string>> {
  const source = await readConfigSource(file, io);
  return source.ok ? ok(source.value.text) : source;
}

/** Like `readConfigText`, but also reports whether the file lacks secrets or comments. */
export async function readConfigSource(
  file: string,
  io: CliIo,
): Promise<Result<Omit<PcsBatchFile, "base">, string>> {
  const content = await io.readFile(file);
  if (!content.ok) return content;
  const batch = /^\s*</.test(content.value)
    ? (await import("../interop/cib/mod.ts")).parsePcsBatchFile(content.value)
    : null;
  if (batch === null) return ok({ text: content.value });
  if (!batch.ok) return batch;
  if ("text" in batch.value) return ok(batch.value);
  const { stamp } = batch.value;
  if (!("base" in stamp)) {
    return refuse("this CIB has no copy of cluster.toml; use pcs cluster cib-push or hb convert");
  }
  const applied = (await import("../interop/convert/mod.ts")).applyPcsBatchFileEdits({
    ...batch.value,
    stamp,
  });
  if (!applied.ok) return applied;
  for (const note of applied.value.notes) io.printError(`Note: ${note}`);
  const { isRedacted, omitsComments } = stamp;
  return ok({ text: applied.value.text, isRedacted, omitsComments });
}

export async function readAndParseConfigFile(
  file: string,
  io: CliIo,
): Promise<Result<ClusterConfig, CommandFailure<TextLines>>> {
  const text = await readConfigText(file, io);
  if (!text.ok) return failWithBadConfigExitCode(`Cannot read ${file}: ${text.problem}`);
  const { config, problems } = parseConfig(text.value, file);
  return config === null
    ? failWithBadConfigExitCode(problems.map(formatConfigProblem))
    : ok(config);
}

/** A text of cluster.toml that the caller has already parsed. */
export interface ParsedConfigText {
  readonly text: string;
  readonly config: ClusterConfig | null;
}

/**
 * Fetches and parses the daemon's active configuration. The value is null if this version of hb
 * cannot parse it.
 */
export async function fetchActiveConfig(
  given: ParsedArgs,
  io: CliIo,
  known?: ParsedConfigText,
): Promise<Result<ClusterConfig | null, CommandFailure>> {
  const text = await fetchConfigText(given, io);
  if (!text.ok) return text;
  return ok(
    (text.value === known?.text ? known : parseConfig(text.value, "active configuration")).config,
  );
}

/** Builds the failure result, with exit status 78, for a missing or invalid configuration file. */
export const failWithBadConfigExitCode = (text: TextLines) =>
  refuse({ text, code: ExitCode.badConfig });
