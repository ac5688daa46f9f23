/**
 * Reads the files that a resource's `compare` selects on a node.
 *
 * The daemon compares what a service reads, so it follows symbolic links. A copy must keep the
 * links instead, and bring along their targets, such as certbot's archive/ for live/. A tree
 * therefore holds the links and their targets, under paths that pass through no link.
 *
 * A link that does not belong to root brings only its owner's files. Otherwise that user could have
 * root overwrite any file of the other nodes.
 *
 * A tree has one of certbot's numbered files only if a link or the selection names it (archive.ts).
 */
import { dirname, resolve } from "node:path";
import * as v from "valibot";
import { shellCommand } from "../../base/mod.ts";
import {
  exclusionTests,
  type FileSelection,
  isNumbered,
  listSelectedFiles,
  mayHoldNumbered,
  NUMBERED_FILES,
} from "../../files/mod.ts";
import { type Infer, isHostFile } from "../../model/mod.ts";
import type { RootShellHost } from "../ssh/host.ts";
import { readFields } from "./script.ts";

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

/** The kernel's limit on nested symbolic links; see path_resolution(7). */
const MAX_LINKS = 40;
const FIELDS = 9;

/** Returns `/a` and `/a/b` for `/a/b`. */
export const prefixesOf = (path: string): readonly string[] =>
  path === "/" ? [] : [...prefixesOf(dirname(path)), path];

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
  const learn = async (paths: readonly string[]): Promise<void> => {
    const unknown = withParents(paths).filter((path) => !known.has(path));
    for (const [path, entry] of await readEntries(host, unknown, selection.exclude)) {
      known.set(path, entry);
    }
  };
  const pruned = { ...selection, exclude: [...selection.exclude, ...NUMBERED_FILES] };
  const current = await list(host, pruned);
  const holders = current.paths.filter(mayHoldNumbered);
  await learn(holders);
  // Behind a link, the files have other paths, by which no other code would recognize them.
  const { archives = [], linked = [] } = Object.groupBy(
    holders,
    (path) => prefixesOf(path).some((one) => known.get(one)?.type === "l") ? "linked" : "archives",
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
  let pending = used.map((path) => ({ path: resolve(path), linkedBy: "root" }));
  for (let links = 0; pending.length > 0 && links <= MAX_LINKS; links += 1) {
    await learn(pending.map(({ path }) => path));
    pending = pending.flatMap(({ path, linkedBy }) => {
      const way = prefixesOf(path).map((prefix) => known.get(prefix));
      const end = way.find((entry) => entry?.type !== "d" || entry.path === path);
      if (end === undefined || !"fdl".includes(end.type)) return [];
      if (prefixesOf(end.path).some((one) => known.get(one)?.isExcluded && !above.has(one))) {
        return [];
      }
      const [user = ""] = end.owner.split(":");
      if (linkedBy !== "root" && linkedBy !== user) {
        foreign.add(end.path);
        return [];
      }
      selected.add(end.path);
      if (end.type !== "l") return [];
      const target = resolve(dirname(end.path), end.content + path.slice(end.path.length));
      // Such a link is copied without its target.
      return isHostFile(target) && !above.has(end.path) ? [] : [{ path: target, linkedBy: user }];
    });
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
  const find = `exec find "$@" -maxdepth 0 \\( ${shellCommand(tests)} -true \\) ` +
    `-printf '\\0%p\\0%y\\0%m\\0%u:%g\\0%s\\0%T@\\0%l\\0'`;
  // stat fails for a file without a label, and prints a question mark.
  const fields = await readFields(
    host,
    `set -- ${shellCommand([...new Set(paths)])}
existing() { for path; do if [ -e "$path" ] || [ -L "$path" ]; then printf '%s\\0' "$path"; fi; done; }
existing "$@" | xargs -0r ${shellCommand(["sh", "-c", find, "sh"])}
existing "$@" | xargs -0r stat --printf '%C\\0' 2>/dev/null || :`,
  );
  if (fields.length % FIELDS !== 0) host.fail("the files changed while hb read them");
  const count = fields.length / FIELDS;
  return new Map(
    fields.splice(-count, count).map((label, at) => {
      const [mark, path = "", type = "", mode = "", owner = "", size, time, content = ""] = fields
        .slice(
          at * (FIELDS - 1),
          (at + 1) * (FIELDS - 1),
        );
      if (content.includes("\uFFFD")) host.fail(`the target of the link ${path} is not UTF-8`);
      return [path, {
        ...{ path, type, mode: parseInt(mode, 8), owner, size: Number(size), content },
        modified: Number(time),
        label: label === "?" ? "" : label,
        isExcluded: mark === "x",
      }];
    }),
  );
}
