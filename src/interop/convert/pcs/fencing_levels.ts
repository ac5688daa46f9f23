/** Reads `pcs stonith level`. */
import { splitPcsClauses, throwPcsError, wordsOfPcsClause } from "./command_line.ts";
import {
  buildCibElement,
  cibChangeToAdd,
  type PcsCommandToCibChanges,
  type PcsParseContext,
  sanitizeCibId,
} from "./context.ts";

const readIndex = (word: string): number =>
  /^[1-9]$/.test(word) ? Number(word) : throwPcsError(`invalid level '${word}'; use 1 to 9`);

const nodeOf = (target: string): string => target.replace(/^node%/, "");

function targetAttributes(target: string): Readonly<Record<string, string>> {
  const [, pattern, name, value = ""] = /^regexp%(.+)|^attrib%([^=]+)=(.*)/s.exec(target) ?? [];
  if (pattern !== undefined) return { "target-pattern": pattern };
  return name ? { "target-attribute": name, "target-value": value } : { target: nodeOf(target) };
}

export const readFencingLevelAddCommand: PcsCommandToCibChanges = (
  { words: [level = "", target = "", ...devices] },
) => [
  cibChangeToAdd(buildCibElement("fencing-level", {
    id: sanitizeCibId(`fl-${nodeOf(target)}-${level}`),
    index: String(readIndex(level)),
    devices: devices.join(","),
    ...targetAttributes(target),
  })),
];

/** Reads `[target NODE] [stonith DEVICE…]`, or the older form without keywords. */
function readSelection(
  words: readonly string[],
  { config }: PcsParseContext,
): { target?: string; devices?: readonly string[] } {
  const clauses = splitPcsClauses(words, (word) => word === "target" || word === "stonith");
  const bare = wordsOfPcsClause(clauses, "");
  const count = config.nodes.some(({ name }) => name === nodeOf(bare[0] ?? "")) ? 1 : 0;
  const [target, second] = [...bare.slice(0, count), ...wordsOfPcsClause(clauses, "target")];
  const isIncomplete = clauses.slice(1).some(({ words }) => words.length === 0);
  if (second !== undefined || isIncomplete) {
    throwPcsError("expected [target NODE] [stonith DEVICE…]");
  }
  const devices = [...bare.slice(count), ...wordsOfPcsClause(clauses, "stonith")]
    .flatMap((word) => word.split(","));
  return {
    ...target === undefined ? {} : { target: nodeOf(target) },
    ...devices.length > 0 ? { devices } : {},
  };
}

export const readFencingLevelRemoveCommand: PcsCommandToCibChanges = (
  { words: [level = "", ...rest] },
  context,
) => [
  { kind: "level-remove", index: readIndex(level), ...readSelection(rest, context) },
];

export const readFencingLevelClearCommand: PcsCommandToCibChanges = ({ words }, context) => [
  { kind: "level-remove", ...readSelection(words, context) },
];
