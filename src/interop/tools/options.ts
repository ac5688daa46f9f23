/** Parses command-line options in the style of Pacemaker's and Heartbeat's tools. */
import {
  type OptionValueRequirement,
  type ParsedCommandLine as Options,
  parseOptionsAndOperands,
  refuse,
  type Result,
} from "../../base/mod.ts";

import {
  type ImitatedToolInvocation,
  type ImitatedToolOutcome,
  printErrorAndReturnExitStatus,
  ToolExitStatus,
} from "./tool.ts";

export type { ParsedCommandLine as Options } from "../../base/mod.ts";

/**
 * Maps each option's internal name to its spellings, without dashes: `"name=": "n name attr-name"`.
 * The suffix `=` marks a required value, and `?` an optional one. If a spelling appears twice, the
 * later entry wins.
 */
export type ToolOptionAliases = Readonly<Record<string, string>>;

const kindsOf = (
  spellings: ToolOptionAliases,
): Record<string, readonly [string, OptionValueRequirement]> =>
  Object.fromEntries(
    Object.entries(spellings).flatMap(([entry, all]) => {
      const [, meaning = "", mark] = /^(.*?)([=?]?)$/.exec(entry) ?? [];
      const kind = mark === "=" ? "value" : mark === "?" ? "maybe" : "flag";
      return all.split(" ").map((spelling) => [spelling, [meaning, kind]] as const);
    }),
  );

export function parseToolOptions(
  args: readonly string[],
  spellings: ToolOptionAliases,
): Result<Options, string> {
  const read = parseOptionsAndOperands(args, kindsOf(spellings));
  if (read.ok) return read;
  const { kind, word } = read.problem;
  return refuse(kind === "unknown" ? `Unknown option ${word}` : `Missing argument for ${word}`);
}

/** Builds a tool that parses its options, normalizes the node name, and then calls `run`. */
export const defineOptionParsingTool =
  <End extends ImitatedToolOutcome>(
    spellings: ToolOptionAliases,
    run: (options: Options, call: ImitatedToolInvocation) => End | Promise<End>,
    usageStatus: number = ToolExitStatus.usage,
  ) =>
  async (call: ImitatedToolInvocation): Promise<End | number> => {
    const read = parseToolOptions(call.args, spellings);
    if (!read.ok) return printErrorAndReturnExitStatus(call, usageStatus, read.problem);
    const node = lastValueOfToolOption(read.value, "node");
    if (node === undefined) return await run(read.value, call);
    const name = await configuredNodeName(node, call);
    const given = read.value.given.map((option) =>
      option[0] === "node" ? ["node", name] as const : option
    );
    return await run({ ...read.value, given }, call);
  };

/**
 * Returns a node name as the configuration spells it, because Pacemaker ignores its case. An
 * unknown name is returned unchanged.
 */
async function configuredNodeName(typed: string, call: ImitatedToolInvocation): Promise<string> {
  const matches = (name: string): boolean => name.toLowerCase() === typed.toLowerCase();
  const local = call.environment("HB_NODE");
  if (local !== undefined && matches(local)) return local;
  const status = await call.status();
  const names = status.ok ? status.value.snapshot.nodes.map(({ name }) => name) : [];
  return names.find(matches) ?? typed;
}

/** Returns the last value of an option, or undefined if the option is absent or has no value. */
export const lastValueOfToolOption = ({ given }: Options, meaning: string): string | undefined =>
  given.findLast(([each]) => each === meaning)?.[1] ?? undefined;

export const hasToolOption = ({ given }: Options, meaning: string): boolean =>
  given.some(([each]) => each === meaning);

/** Returns whichever of these options appears last on the command line. */
export const lastGivenOptionAmong = <Meaning extends string>(
  { given }: Options,
  meanings: readonly Meaning[],
): Meaning | undefined =>
  given.findLast(([each]) => meanings.some((meaning) => meaning === each))?.[0] as
    | Meaning
    | undefined;
