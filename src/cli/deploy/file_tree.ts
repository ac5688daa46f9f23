/**
 * Reads the files that a resource's `compare` selects on a node.
 *
 * The daemon compares what a service reads, so it follows symbolic links. A copy must keep the
 * links instead, and bring along their targets, such as certbot's archive/ for live/. A tree
 * therefore holds the links and their targets, under paths that pass through no link.
 *
 * A user's link brings only that user's files (`files/user_links.ts`).
 *
 * A tree has one of certbot's numbered files only if a link or the selection names it (archive.ts).
 */
import { dirname, resolve } from "node:path";
import * as v from "valibot";
import { ok, shellCommand } from "../../base/mod.ts";
import {
  brings,
  exclusionTests,
  type FileSelection,
  isNumbered,
  listSelectedFiles,
  mayHoldNumbered,
  NUMBERED_FILES,
  PathResolver,
} from "../../files/mod.ts";
import { prefixesOf, type Walk } from "../../files/paths/mod.ts";
import { type Infer, isHostFile } from "../../model/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { forEachPath, readFields } from "./script.ts";

export const ENTRY_SCHEMA = v.object({
  path: v.string(),
  /** As find's `%y`: `f` is a regular file, `d` a directory and `l` a symbolic link. */
  type: v.string(),
  mode: v.number(),
  /** `USER:GROUP`, by name, because the numbers can differ between nodes. */
  owner: v.string(),
  size: v.number(),
  /** Seconds since 1970. */
  modified: v.number(),
  /** The SELinux label, or empty if there is none. */
  label: v.string(),
  /** A link's target. For a file, its bytes in base64 if they were requested. */
  content: v.string(),
  /** True if `compare_exclude` matches the path itself. */
  isExcluded: v.boolean(),
  /** Known only for a removed file in the history. */
  hasAcl: v.optional(v.boolean()),
});
export interface Entry extends Infer<typeof ENTRY_SCHEMA> {}

export type Entries = ReadonlyMap<string, Entry>;

export interface FileTree {
  /** The selected entries and the directories that lead to them, parents first. */
  readonly entries: Entries;
  readonly selected: ReadonlySet<string>;
  /** The targets that are left out, because another user's link leads to them. */
  readonly foreign: readonly string[];
  /** The leftovers that are left out. */
  readonly unused: readonly string[];
  /** The selected directories whose superseded files are left out. */
  readonly archives: readonly string[];
  /** A limit that left files out, or null. */
  readonly limit: string | null;
}

const FIELDS = 9;

/** Returns the paths and the directories that lead to them, each once. */
export function withParents(paths: Iterable<string>): readonly string[] {
  const all = new Set<string>();
  for (let path of paths) {
    for (; path !== "/" && !all.has(path); path = dirname(path)) all.add(path);
  }
  return [...all];
}

export async function readFileTree(
  host: RootShellHost,
  selection: FileSelection,
  isUnused: (path: string) => boolean = () => false,
): Promise<FileTree> {
  const known = new Map<string, Entry>();
  const resolver = new PathResolver(async (paths) => {
    const found = [...(await readEntries(host, paths, selection.exclude)).values()];
    for (const entry of found) known.set(entry.path, entry);
    return ok(found.map((entry) => ({ ...entry, target: entry.content })));
  });
  const walkAll = async (paths: readonly string[]): Promise<ReadonlyMap<string, Walk<Entry>>> => {
    const walks = await resolver.resolve(paths);
    return walks.ok ? walks.value : host.fail(walks.problem);
  };
  const pruned = { ...selection, exclude: [...selection.exclude, ...NUMBERED_FILES] };
  const current = await list(host, pruned);
  const holders = current.paths.filter(mayHoldNumbered);
  const ways = await walkAll(holders);
  // Behind a link, the files have other paths, by which no other code would recognize them.
  const { archives = [], linked = [] } = Object.groupBy(
    holders,
    (path) => ways.get(path)?.links.length ? "linked" : "archives",
  );
  const whole = [...linked, ...selection.paths.filter(isNumbered)];
  const listed = [...current.paths, ...(await list(host, { ...selection, paths: whole })).paths];
  const above = new Set(selection.paths.flatMap((path) => prefixesOf(dirname(resolve(path)))));
  const selected = new Set<string>();
  const foreign = new Set<string>();
  const { unused = [], used = [] } = Object.groupBy(
    new Set(listed),
    (path) => isUnused(path) ? "unused" : "used",
  );
  for (const { links, end } of (await walkAll(used)).values()) {
    let linkedBy = "root";
    for (const [{ path, type, owner }, next] of [...links, ...end ? [[end, ""] as const] : []]) {
      const isExcluded = prefixesOf(path).some((one) =>
        known.get(one)?.isExcluded && !above.has(one)
      );
      if (isExcluded || !"fdl".includes(type)) break;
      const [user = ""] = owner.split(":");
      if (!brings(linkedBy, user, "root")) {
        foreign.add(path);
        break;
      }
      selected.add(path);
      // Such a link is copied without its target.
      if (isHostFile(next) && !above.has(path)) break;
      linkedBy = user;
    }
  }
  const entries = new Map(
    withParents(selected).toSorted().flatMap((path) => {
      const entry = known.get(path);
      return entry === undefined ? [] : [[path, entry] as const];
    }),
  );
  return {
    entries,
    selected,
    foreign: [...foreign.difference(selected)],
    unused,
    archives: [...new Set(archives.map((path) => resolve(path)))]
      .filter((path) => selected.has(path) && known.get(path)?.type === "d"),
    limit: current.limit,
  };
}

async function list(
  host: RootShellHost,
  selection: FileSelection,
): Promise<{ readonly paths: readonly string[]; readonly limit: string | null }> {
  const listed = await listSelectedFiles(selection, host.runUtility);
  return listed.ok
    ? listed.value
    : host.fail(`${listed.problem}. Narrow compare, or add a pattern to compare_exclude`);
}

/** Reads the attributes of the paths that exist. It does not follow a link at the end of a path. */
export async function readEntries(
  host: RootShellHost,
  paths: readonly string[],
  exclude: readonly string[] = [],
): Promise<Entries> {
  if (paths.length === 0) return new Map();
  const tests = exclusionTests(exclude).flatMap((test) => [...test, "-printf", "x", "-o"]);
  // find looks a name up again for each file, which takes longer than all the rest.
  const owner = "\\( -uid 0 -gid 0 -printf root:root -o -printf %u:%g \\)";
  const find = `find "$@" -maxdepth 0 \\( ${shellCommand(tests)} -true \\) ` +
    `-printf '\\0%p\\0%y\\0%m\\0' ${owner} -printf '\\0%s\\0%T@\\0%l\\0%Z\\0'`;
  // A missing file or label is no error.
  const script = `exec 3>&1; ! { ${find} 2>&1 >&3; [ $? -le 1 ] || echo find was killed; } |
grep -Ev -e '^find: getfilecon' \\
  -e "': (No such file or directory|Not a directory|Too many levels of symbolic links)$" >&2`;
  const fields = await readFields(
    host,
    forEachPath([...new Set(paths)], shellCommand(["sh", "-c", script, "sh"])),
  );
  const entries = new Map<string, Entry>();
  for (let at = 0; at < fields.length; at += FIELDS) {
    const [
      mark,
      path = "",
      type = "",
      mode = "",
      owner = "",
      size,
      time,
      content = "",
      label = "",
    ] = fields.slice(at, at + FIELDS);
    if (content.includes("\uFFFD")) host.fail(`the target of the link ${path} is not UTF-8`);
    entries.set(path, {
      path,
      type,
      mode: parseInt(mode, 8),
      owner,
      size: Number(size),
      content,
      modified: Number(time),
      label,
      isExcluded: mark === "x",
    });
  }
  return entries;
}
