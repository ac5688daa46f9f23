/**
 * Lists the files that a resource's `compare` key selects, with the utilities of their host.
 *
 * The set-up, the comparison and a deployment share one limit, `MAX_FILES`. certbot's *history*
 * grows with each renewal and the daemon skips it, so it counts only towards `MAX_LISTED`.
 */
import { Buffer } from "node:buffer";
import { dirname } from "node:path";
import { ok, quoteShellArgument, refuse, type Result, shellCommand } from "../base/mod.ts";
import { runForParsing, type RunUtility } from "../host/mod.ts";
import { CERTBOT_HISTORY } from "./certbot.ts";

export interface FileSelection {
  readonly paths: readonly string[];
  /** Shell patterns, as in `compare_exclude`. */
  readonly exclude: readonly string[];
  /** Directories whose content is omitted, also if a symbolic link leads there. */
  readonly mounts: readonly string[];
}

/** Of a symbolic link, the attributes are those of its target. */
export interface Entry {
  /** As find's `%y`: `f` is a regular file, and `d` is a directory. `?` has an unusable name. */
  readonly type: string;
  readonly isLink: boolean;
  readonly depth: number;
  readonly size: number;
  readonly uid: number;
  readonly mode: number;
  readonly path: string;
}

/** A TLS site has about ten entries, and 200 more in the history after five years. */
export const MAX_FILES = 50_000;
const MAX_LISTED = 10 * MAX_FILES;
export const MAX_DEPTH = 8;
const IN_HISTORY = new RegExp(CERTBOT_HISTORY);

export const MAX_OUTPUT = 128 * 2 ** 20;
/** A remote command is one argument of ssh, and Linux limits an argument to 128 KiB. */
const MAX_BATCH_BYTES = 96 * 1024;

/** Each entry is one line. The listing ends with the first entry beyond a limit. */
const listUpTo = (files: number, listed: number): string =>
  `export LC_ALL=C; find -L "$@" 2>&1 | ` +
  `awk '{ print } $0 !~ "${CERTBOT_HISTORY}" && ++n > ${files} || NR > ${listed} { exit }'`;
const FORMAT = ["(", "-xtype", "l", "-printf", "@", "-o", "-true", ")"]
  .concat("-printf", "%y %d %s %U %m %p\\n");
const LINE = /^(@?)(.) (\d+) (\d+) (\d+) (\d+) (\/.*)$/s;
const HARMLESS = /No such file or directory|Not a directory|loop detected|Too many levels/;
const UNUSABLE: Entry = { type: "?", isLink: false, depth: 0, size: 0, uid: 0, mode: 0, path: "/" };

/**
 * Follows symbolic links, and lists a directory before its content. It refuses a selection that is
 * too large, because two nodes would truncate it differently.
 *
 * @param maxListed the most entries, including certbot's history.
 */
export async function listEntries(
  selection: FileSelection,
  run: RunUtility,
  maxListed: number = MAX_LISTED,
): Promise<Result<readonly Entry[], string>> {
  const entries: Entry[] = [];
  let [files, listed] = [MAX_FILES, maxListed];
  for (const paths of batchesOf(selection.paths)) {
    const find = [...findArguments({ ...selection, paths }), ...FORMAT];
    const script = listUpTo(files, listed);
    const { status, output } = await runForParsing(
      run,
      ["sh", "-c", script, "sh", ...find],
      MAX_OUTPUT,
    );
    if (status !== 0) return refuse(`cannot list the files: ${output.split("\n").at(-1)}`);
    let error: string | undefined;
    for (const line of output === "" ? [] : output.split("\n")) {
      listed -= 1;
      if (!IN_HISTORY.test(line)) files -= 1;
      const entry = parseEntry(line);
      if (entry !== null) entries.push(entry);
      else if (!HARMLESS.test(line)) error ??= line;
    }
    if (listed < 0) return refuse(tooMany(maxListed, entries));
    if (files < 0) {
      return refuse(tooMany(MAX_FILES, entries.filter(({ path }) => !IN_HISTORY.test(path))));
    }
    if (error !== undefined) return refuse(describeError(error, entries));
  }
  return ok(entries);
}

function parseEntry(line: string): Entry | null {
  const [, link, type = "", depth, size, uid, mode = "", path] = LINE.exec(line) ?? [];
  if (path === undefined) return null;
  // A name that is not UTF-8 cannot be passed to another program.
  return type === "?" || path.includes("\uFFFD") ? UNUSABLE : {
    type,
    isLink: link === "@" || type === "l",
    depth: Number(depth),
    size: Number(size),
    uid: Number(uid),
    mode: parseInt(mode, 8),
    path,
  };
}

/** Rewrites a message of find, so that it names nothing behind a link. */
function describeError(line: string, entries: readonly Entry[]): string {
  const way = entries.filter(({ path }) =>
    line.startsWith(`find: '${path}/`) || line.startsWith(`find: '${path}'`)
  );
  const place = way.find(({ isLink }) => isLink) ?? way.at(-1);
  return `cannot list ${place?.path ?? "the files"}: ${line.split(": ").at(-1)}`;
}

const tooMany = (limit: number, entries: readonly Entry[]): string =>
  `there are more than ${limit} files and directories${largestAmong(entries, () => 1)}`;

/**
 * Returns a clause that names the deepest directory with over half of the weight, or else the
 * heaviest one below the root. It names nothing behind a link, which another user may have made.
 */
export function largestAmong(
  entries: readonly Entry[],
  weightOf: (entry: Entry) => number,
): string {
  const weights = new Map<string, number>();
  const add = (path: string, weight: number): void =>
    void weights.set(path, (weights.get(path) ?? 0) + weight);
  for (const entry of entries) if (entry !== UNUSABLE) add(dirname(entry.path), weightOf(entry));
  for (const [directory, weight] of [...weights]) {
    for (let path = directory; path !== dirname(path);) add(path = dirname(path), weight);
  }
  const half = (weights.get("/") ?? 0) / 2;
  const links = new Set(entries.filter(({ isLink }) => isLink).map(({ path }) => path));
  const roots = new Set(entries.filter(({ depth }) => depth === 0).map(({ path }) => path));
  const children = Map.groupBy([...weights].filter(([path]) => path !== "/"), ([p]) => dirname(p));
  let [largest, isSelected] = ["/", false];
  while (!links.has(largest)) {
    const [path, weight = 0] = children.get(largest)?.toSorted((a, b) => b[1] - a[1])[0] ?? [];
    // Above the selected paths, a smaller share will do, unless the weight is in single files.
    const isOnTheWay = largest === "/" || !isSelected && roots.has(path ?? "");
    if (path === undefined || weight <= half && !isOnTheWay) break;
    [largest, isSelected] = [path, isSelected || roots.has(path)];
  }
  return largest === "/" ? "" : `; the largest directory is ${largest}`;
}

/** Returns the arguments by which find tests each pattern of `compare_exclude`. */
export const exclusionTests = (patterns: readonly string[]): readonly (readonly string[])[] =>
  patterns.map((pattern) => [pattern.includes("/") ? "-path" : "-name", pattern]);

/** The arguments by which find prints a line that changes with an entry's content or access. */
export const ENTRY_STATE: readonly string[] = [
  ...["-type", "f", "-printf", "%D %i %s %T@ %C@ %p\\n", "-o"],
  ...["-printf", "%y %U %m %p\\n"],
];

/** Returns shell code whose output changes if a listed file does. It reads no file. */
export const watchSelection = (selection: FileSelection, maxListed: number): string =>
  `set -- ${shellCommand([...findArguments(selection), ...ENTRY_STATE])}; ` +
  listUpTo(MAX_FILES, maxListed);

/** A name with a control character is printed as type "?" without its path. */
function findArguments({ paths, exclude, mounts }: FileSelection): readonly string[] {
  const pruned = [
    ...exclusionTests(exclude),
    ...mounts.map((mount) => mount.replaceAll(/[\\*?[]/g, "\\$&"))
      .flatMap((mount) => [["-path", mount], ["-path", `${mount}/*`]]),
  ].flatMap((test) => [...test, "-prune", "-o"]);
  return [
    ...paths.map((path) => path.replace(/(?<=.)\/+$/, "")),
    ...["-maxdepth", String(MAX_DEPTH), ...pruned],
    ...["-name", "*[[:cntrl:]]*", "-prune", "-printf", "? 0 0 0 0 /\\n", "-o"],
  ];
}

/** Splits paths into lists that each fit into one command, also through ssh. */
export function batchesOf(paths: readonly string[]): readonly (readonly string[])[] {
  const batches: string[][] = [];
  let room = 0;
  for (const path of paths) {
    const bytes = Buffer.byteLength(quoteShellArgument(quoteShellArgument(path))) + 1;
    if (bytes > room) {
      batches.push([]);
      room = MAX_BATCH_BYTES;
    }
    batches.at(-1)?.push(path);
    room -= bytes;
  }
  return batches;
}
