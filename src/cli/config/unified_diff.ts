/** Prints the differences between two texts of cluster.toml in the format of `diff -u`. */
import { structuredPatch } from "diff";
import { parseConfig, redactToml } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { asNodeName } from "../../model/mod.ts";
import { queryAgentMetadata } from "../check/agent_metadata.ts";
import type { ParsedArgs } from "../command.ts";
import { SHOW_SECRETS_OPTION } from "./config.ts";
import { ExitCode } from "../exit_code.ts";
import type { CliIo } from "../io.ts";

export interface ConfigTextWithDiffLabel {
  readonly name: string;
  readonly text: string;
}

/**
 * Prints a unified diff of two configurations. It compares the original lines but prints the
 * redacted ones, so a changed password appears as a changed line without being revealed.
 */
export async function printConfigDiff(
  before: ConfigTextWithDiffLabel,
  after: ConfigTextWithDiffLabel,
  { flags }: ParsedArgs,
  io: CliIo,
): Promise<ExitCode> {
  if (before.text === after.text) {
    io.print(`No differences between ${before.name} and ${after.name}`);
    return ExitCode.done;
  }
  const visible: string[][] = [];
  for (const { name, text } of [before, after]) {
    const shown: Result<string, string> = flags.has(SHOW_SECRETS_OPTION.name)
      ? ok(text)
      : await redacted({ name, text }, io);
    if (!shown.ok) {
      io.printError(
        `Cannot redact secrets: ${shown.problem}. hb check explains errors in a file. ` +
          "Use --secrets to print the differences unredacted",
      );
      return ExitCode.badConfig;
    }
    visible.push(shown.value.split("\n"));
  }
  const [oldText = [], newText = []] = visible;
  const body = formatHunks(before.text, after.text, oldText, newText);
  io.tabulate([`--- ${before.name}`, `+++ ${after.name}`, ...body]);
  return ExitCode.done;
}

/** Compares two texts, but takes the output from `oldText` and `newText`, their redacted lines. */
export function formatHunks(
  before: string,
  after: string,
  oldText: readonly string[],
  newText: readonly string[],
): readonly string[] {
  const { hunks } = structuredPatch("", "", before, after, "", "", { context: 3 });
  return hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => {
    let [oldIndex, newIndex] = [oldStart - 1, newStart - 1];
    return [
      `@@ -${rangeOf(oldStart, oldLines)} +${rangeOf(newStart, newLines)} @@`,
      ...lines.map((line) => {
        if (line.startsWith("\\")) return line;
        if (line.startsWith("-")) return `-${oldText[oldIndex++]}`;
        if (line.startsWith("+")) return `+${newText[newIndex++]}`;
        // Print an unchanged line in redacted form if either configuration redacts it. The same
        // value may count as a secret in only one of the two.
        const [old, current] = [oldText[oldIndex++], newText[newIndex++]];
        return ` ${current === line.slice(1) ? old : current}`;
      }),
    ];
  });
}

/**
 * Redacts the secrets in a cluster.toml. Fails if the configuration is invalid, because its secrets
 * cannot be identified then.
 */
async function redacted(
  { name, text }: ConfigTextWithDiffLabel,
  io: CliIo,
): Promise<Result<string, string>> {
  const { config, problems } = parseConfig(text, name);
  if (config === null) {
    // Report only the position of the parse error, because its message may quote a secret.
    const error = problems.find(({ severity }) => severity === "error");
    return refuse(`${name} has an error at line ${error?.line}, column ${error?.column}`);
  }
  const facts = io.hostFacts(config.keysFile);
  return ok(
    redactToml(text, await queryAgentMetadata(config, asNodeName(io.hostname()), facts, io)),
  );
}

/** Formats a hunk range. As in `diff -u`, an empty range starts at the preceding line. */
const rangeOf = (start: number, count: number): string =>
  `${count === 0 ? start - 1 : start},${count}`;
