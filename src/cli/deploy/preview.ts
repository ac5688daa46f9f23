/**
 * Describes the changes to a node's files. The output may end up in a log or a mail, so it omits
 * the content of a file that may be secret as a whole, and redacts the lines of any other.
 */
import { Buffer } from "node:buffer";
import { basename } from "node:path";
import { redactLines } from "../../config/mod.ts";
import { formatHunks } from "../config/unified_diff.ts";
import type { Change } from "./changes.ts";
import { prefixesOf } from "../../files/paths/mod.ts";
import type { Entries, Entry } from "./file_tree.ts";
import type { NodePlan } from "./draft.ts";
import { certbotDirectoryOf } from "../../files/mod.ts";
import type { Exception } from "./verdict.ts";

/** The time of a comparison grows with the square of the size. */
const MAX_SHOWN_BYTES = 128 * 1024;
const MAX_LISTED = 30;
const SECRET_NAME = /key|pass|secret|token|credential|shadow|\.env$/i;
const NOT_TEXT = /-----BEGIN |PRIVATE KEY|[\0\uFFFD]/;

const EXCEPTIONS: Readonly<Record<Exception, ((path: string) => string) | null>> = {
  conflict: (path) => `conflict in ${path} (changed there and here; --force --dry-run shows how)`,
  newer: (path) => `keep ${path} (changed there; --force would replace it)`,
  unlisted: (path) => `keep ${path} (not in compare; --force would replace it)`,
  removed: (path) => `omit ${path} (removed there; --force would bring it back)`,
  extra: (path) => `keep ${path} (--delete would remove it)`,
  local: (path) => `keep ${path} (it listens on one node's address; edit it on each node)`,
  perHost: (path) => `keep ${path} (each host has its own; --force would replace it)`,
  issued: (path) => `keep ${path} (this node has only a generated one; --force would replace it)`,
  ignored: null,
};

/**
 * @param trees the entries of all nodes, which decide whether a file is public.
 * @param isFull lists every file. Otherwise it only counts the changes and exceptions beyond a few.
 */
export function describePlan(
  { node, changes, kept }: NodePlan,
  trees: readonly Entries[],
  isFull: boolean,
): readonly string[] {
  const wanted = new Map(changes.flatMap(({ path, wanted }) => wanted ? [[path, wanted]] : []));
  const limit = isFull ? Infinity : MAX_LISTED;
  const listed = changes.length > limit ? byRisk(changes) : changes;
  const exceptions = [...kept].filter(([, why]) => EXCEPTIONS[why] !== null)
    .sort(([, one], [, other]) => Number(one === "extra") - Number(other === "extra"));
  const lines = [
    ...listed.slice(0, limit).flatMap((change) =>
      describeChange(change, [wanted, ...trees].every((tree) => isReadable(change.path, tree)))
    ),
    ...describeRest(listed.slice(limit).map(actionOf)),
    ...exceptions.slice(0, limit).map(([path, why]) => `  ${EXCEPTIONS[why]?.(path)}`),
    ...describeRest(exceptions.slice(limit).map(() => "keep")),
  ];
  return [`${lines.length === 0 ? "No differences" : "Differences"} on ${node.name}`, ...lines];
}

const actionOf = ({ old, wanted }: Change): string =>
  wanted === null ? "delete" : old === null ? "create" : "update";

/** An edit precedes certbot's files, and a replaced or deleted file precedes a new one. */
function byRisk(changes: readonly Change[]): readonly Change[] {
  const rankOf = ({ path, old }: Change): number =>
    (certbotDirectoryOf(path) === "" ? 0 : 2) + (old === null ? 1 : 0);
  return changes.toSorted((one, other) => rankOf(one) - rankOf(other));
}

const describeRest = (actions: readonly string[]): readonly string[] =>
  [...Map.groupBy(actions, (action) => action)]
    .map(([action, { length }]) => `  ${action} ${length} more (--dry-run lists all)`);

const isReadable = (path: string, entries: Entries): boolean =>
  prefixesOf(path).flatMap((prefix) => entries.get(prefix) ?? [])
    .every(({ type, mode }) => (mode & (type === "d" ? 0o001 : 0o004)) !== 0);

function describeChange({ path, old, wanted }: Change, isPublic: boolean): readonly string[] {
  if (wanted === null) return [`  delete ${path}`];
  const before = old === null ? [] : attributesOf(old);
  const attributes = attributesOf(wanted).filter((one) => !before.includes(one));
  const line = (...notes: readonly string[]): string =>
    `  ${old === null ? "create" : "update"} ${wanted.path} (${
      [...attributes, ...notes].join(", ")
    })`;
  const [from = "", to = ""] = [old, wanted].map((one) => one?.type === "f" ? one.content : "");
  if (wanted.type !== "f" || from === to) return [line()];
  if (Math.max(old?.size ?? 0, wanted.size) > MAX_SHOWN_BYTES) return [line("too large to show")];
  const [oldText = "", newText = ""] = [from, to].map((one) =>
    Buffer.from(one, "base64").toString()
  );
  if (!isPublic || SECRET_NAME.test(basename(wanted.path)) || NOT_TEXT.test(oldText + newText)) {
    return [line("content not shown")];
  }
  const hunks = formatHunks(oldText, newText, redactLines(oldText), redactLines(newText));
  return [line("content"), ...hunks.map((one) => `    ${one}`)];
}

const attributesOf = ({ type, content, mode, owner, label }: Entry): readonly string[] => [
  type === "l" ? `link to ${content}` : `mode ${mode.toString(8)}`,
  `owner ${owner}`,
  ...label === "" ? [] : [`label ${label}`],
];
