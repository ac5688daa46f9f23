/**
 * Reads the files that a resource's `compare` selects on a node.
 *
 * The daemon compares what a service reads, so it follows symbolic links. A copy must keep the
 * links instead, and bring along their targets, such as certbot's archive/ for live/. A tree
 * therefore holds the links and their targets, under paths that pass through no link.
 *
 * A link that does not belong to root brings only its owner's files. Otherwise that user could have
 * root overwrite any file of the other nodes.
 */
import { dirname, resolve } from "node:path";
import * as v from "valibot";
import { shellCommand } from "../../base/mod.ts";
import {
  exclusionTests,
  type FileSelection,
  listSelectedFiles,
  MAX_TOTAL_BYTES,
} from "../../host/mod.ts";
import { type Infer, isHostFile } from "../../model/mod.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";
import { FILE_FUNCTIONS, runDetached } from "./script.ts";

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
  /** A limit that left files out, or null. */
  readonly limit: string | null;
}

/** The kernel's limit on nested symbolic links; see path_resolution(7). */
const MAX_LINKS = 40;
const FIELDS = 9;

/** Returns `/a` and `/a/b` for `/a/b`. */
export const prefixesOf = (path: string): readonly string[] =>
  path === "/" ? [] : [...prefixesOf(dirname(path)), path];

export async function readFileTree(
  host: RootShellHost,
  selection: FileSelection,
  isUnused: (path: string) => boolean = () => false,
): Promise<FileTree> {
  const listed = await listSelectedFiles(selection, host.runUtility);
  if (!listed.ok) host.fail(listed.problem);
  const above = new Set(selection.paths.flatMap((path) => prefixesOf(dirname(resolve(path)))));
  const known = new Map<string, Entry>();
  const selected = new Set<string>();
  const foreign = new Set<string>();
  const unused = listed.value.paths.filter(isUnused);
  let pending = listed.value.paths.filter((path) => !unused.includes(path)).map((path) => ({
    path: resolve(path),
    linkedBy: "root",
  }));
  for (let links = 0; pending.length > 0 && links <= MAX_LINKS; links += 1) {
    const unknown = pending.flatMap(({ path }) => prefixesOf(path)).filter((path) =>
      !known.has(path)
    );
    for (const [path, entry] of await readEntries(host, unknown, selection.exclude)) {
      known.set(path, entry);
    }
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
  const paths = new Set([...selected].flatMap(prefixesOf).toSorted());
  const entries = new Map([...paths].flatMap((path) => {
    const entry = known.get(path);
    return entry === undefined ? [] : [[path, entry] as const];
  }));
  return {
    entries,
    selected,
    foreign: [...foreign.difference(selected)],
    unused,
    limit: listed.value.limit,
  };
}

/** Reads the attributes of the paths that exist. It does not follow a link at the end of a path. */
export async function readEntries(
  host: RootShellHost,
  paths: readonly string[],
  exclude: readonly string[] = [],
): Promise<Entries> {
  if (paths.length === 0) return new Map();
  const tests = exclusionTests(exclude).flatMap((test) => [...test, "-printf", "x", "-o"]);
  // stat fails for a file without a label, and prints a question mark.
  const fields = await readFields(
    host,
    `set --; for path in ${shellCommand([...new Set(paths)])}; do
  if [ -e "$path" ] || [ -L "$path" ]; then set -- "$@" "$path"; fi
done
[ $# != 0 ] || exit 0
find "$@" -maxdepth 0 \\( ${shellCommand(tests)} -true \\) \\
  -printf '\\0%p\\0%y\\0%m\\0%u:%g\\0%s\\0%T@\\0%l\\0'
stat --printf '%C\\0' "$@" 2>/dev/null || :`,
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

/** Returns the entries with the contents of their regular files. */
export async function withContents(host: RootShellHost, entries: Entries): Promise<Entries> {
  const files = [...entries.values()].filter(({ type }) => type === "f");
  if (files.reduce((sum, { size }) => sum + size, 0) > MAX_TOTAL_BYTES) {
    host.fail(`the files exceed ${MAX_TOTAL_BYTES / 2 ** 20} MiB; add some to compare_exclude`);
  }
  const lines = files.map(({ path, mode, owner }) =>
    sh`encode ${path} ${`${mode.toString(8)} ${owner}`}; printf '\0'`
  );
  const contents = await readFields(host, FILE_FUNCTIONS + lines.join("\n"));
  return new Map([
    ...entries,
    ...files.map((file, at) => {
      const content = contents[at];
      if (content?.length !== 4 * Math.ceil(file.size / 3)) {
        host.fail(`${file.path} changed while hb read it`);
      }
      return [file.path, { ...file, content }] as const;
    }),
  ]);
}

/** Runs a script that ends each field of its output with a NUL byte. */
export async function readFields(host: RootShellHost, script: string): Promise<string[]> {
  const { status, stdout, stderr } = await runDetached(host, script);
  if (status !== 0) host.fail(`cannot read the files: ${stderr.trim() || `exit status ${status}`}`);
  return stdout.split("\0").slice(0, -1);
}
