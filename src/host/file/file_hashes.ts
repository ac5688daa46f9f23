/** Hashes the files that a resource's `compare` key lists, with the utilities of their host. */
import { ok, refuse, type Result, shellCommand } from "../../base/mod.ts";
import type { RunUtility } from "../system/utility.ts";

export interface FileSelection {
  readonly paths: readonly string[];
  /** Shell patterns, as in `compare_exclude`. */
  readonly exclude: readonly string[];
  /** Directories whose content is omitted, also if a symbolic link leads there. */
  readonly mounts: readonly string[];
}

export interface FileHashes {
  /** The SHA-256 of each regular file, or the size of a large one. It may reveal a weak secret. */
  readonly hashes: ReadonlyMap<string, string>;
  /** The first limit that made the result less exact, or null. */
  readonly limit: string | null;
}

const MIB = 1024 * 1024;
const MAX_ENTRIES = 1000;
const MAX_DEPTH = 8;
const MAX_FILE_BYTES = 4 * MIB;
export const MAX_TOTAL_BYTES = 64 * MIB;
const MAX_OUTPUT = 8 * MIB;
const TOO_MANY = `there are more than ${MAX_ENTRIES} files and directories`;

// Each entry is one line. A name with a control character is printed as type "?" without its path.
const LIST = `export LC_ALL=C; find -L "$@" 2>&1 | head -n ${MAX_ENTRIES + 1}`;
const HARMLESS = /No such file or directory|Not a directory|loop detected|Too many levels/;

interface Entry {
  /** As find's `%y`: `f` is a regular file, and `d` is a directory. */
  readonly type: string;
  readonly depth: number;
  readonly size: number;
  readonly path: string;
}

/**
 * Follows symbolic links, and skips missing paths, link loops, FIFOs, sockets and devices. It
 * refuses a selection that is too large, because two nodes would truncate it differently.
 */
export async function hashFiles(
  selection: FileSelection,
  run: RunUtility,
): Promise<Result<FileHashes, string>> {
  const local = await listEntries(selection, run);
  if (!local.ok) return local;
  const files = local.value.filter(({ type }) => type === "f");
  const small = files.filter(({ size }) => size <= MAX_FILE_BYTES);
  const large = files.filter(({ size }) => size > MAX_FILE_BYTES);
  if (small.reduce((sum, { size }) => sum + size, 0) > MAX_TOTAL_BYTES) {
    return refuse(`the files exceed ${MAX_TOTAL_BYTES / MIB} MiB`);
  }
  const sums = await linePerPath(["sha256sum"], small.map(({ path }) => path), run);
  if (!sums.ok) return sums;
  return ok({
    hashes: new Map([
      // sha256sum starts a line with a backslash if the name contains one.
      ...small.map(({ path }, at) => [path, sums.value[at]?.match(/\w+/)?.[0] ?? ""] as const),
      ...large.map(({ path, size }) => [path, `${size} bytes`] as const),
    ]),
    limit: local.value.map(limitOf).find((limit) => limit !== null) ?? null,
  });
}

/** Lists the paths that `hashFiles` visits, and the first limit that left some out. */
export async function listSelectedFiles(
  selection: FileSelection,
  run: RunUtility,
): Promise<Result<{ readonly paths: readonly string[]; readonly limit: string | null }, string>> {
  const listed = await listEntries(selection, run);
  return !listed.ok ? listed : ok({
    paths: listed.value.filter(({ type }) => type !== "?").map(({ path }) => path),
    limit: listed.value.filter(({ type }) => type !== "f").map(limitOf).find(Boolean) ?? null,
  });
}

/** Returns the arguments by which find tests each pattern of `compare_exclude`. */
export const exclusionTests = (patterns: readonly string[]): readonly (readonly string[])[] =>
  patterns.map((pattern) => [pattern.includes("/") ? "-path" : "-name", pattern]);

function limitOf({ type, depth, size, path }: Entry): string | null {
  if (type === "?") return "a file with an unprintable name is skipped";
  if (type === "d" && depth === MAX_DEPTH) return `${path} is ${MAX_DEPTH} levels deep and skipped`;
  return type === "f" && size > MAX_FILE_BYTES
    ? `${path} exceeds ${MAX_FILE_BYTES / MIB} MiB, so only its size is compared`
    : null;
}

/** The arguments by which find prints a line that changes with an entry's content. */
export const ENTRY_STATE: readonly string[] = [
  ...["-type", "f", "-printf", "%D %i %s %T@ %C@ %p\\n", "-o"],
  ...["-printf", "%y %p\\n"],
];

/** Returns shell code whose output changes if the result of `hashFiles` does. It reads no file. */
export const watchSelection = (selection: FileSelection): string =>
  selection.paths.length > MAX_ENTRIES
    ? ":"
    : `set -- ${shellCommand([...findArguments(selection), ...ENTRY_STATE])}; ${LIST}`;

function findArguments({ paths, exclude, mounts }: FileSelection): readonly string[] {
  const pruned = [
    ...exclusionTests(exclude),
    ...mounts.map((mount) => mount.replaceAll(/[\\*?[]/g, "\\$&"))
      .flatMap((mount) => [["-path", mount], ["-path", `${mount}/*`]]),
  ].flatMap((test) => [...test, "-prune", "-o"]);
  return [
    ...paths.map((path) => path.replace(/(?<=.)\/+$/, "")),
    ...["-maxdepth", String(MAX_DEPTH), ...pruned],
    ...["-name", "*[[:cntrl:]]*", "-prune", "-printf", "? 0 0 /\\n", "-o"],
  ];
}

async function listEntries(
  selection: FileSelection,
  run: RunUtility,
): Promise<Result<readonly Entry[], string>> {
  if (selection.paths.length > MAX_ENTRIES) return refuse(TOO_MANY);
  const { status, output } = await run(
    ["sh", "-c", LIST, "sh", ...findArguments(selection), "-printf", "%y %d %s %p\\n"],
    MAX_OUTPUT,
  );
  if (status !== 0) return refuse(`cannot list the files: ${output.split("\n").at(-1)}`);
  const lines = output === "" ? [] : output.split("\n");
  if (lines.length > MAX_ENTRIES) return refuse(TOO_MANY);
  const entries: Entry[] = [];
  for (const line of lines) {
    const [, type = "", depth, size, path] = /^(.) (\d+) (\d+) (\/.*)$/s.exec(line) ?? [];
    if (path === undefined && !HARMLESS.test(line)) return refuse(line);
    if (path === undefined) continue;
    // A name that is not UTF-8 cannot be passed to another program.
    const isUsable = !path.includes("\uFFFD");
    entries.push(
      isUsable
        ? { type, depth: Number(depth), size: Number(size), path }
        : { type: "?", depth: 0, size: 0, path: "/" },
    );
  }
  return await withoutMounts(entries, selection.mounts, run);
}

async function withoutMounts(
  entries: readonly Entry[],
  mounts: readonly string[],
  run: RunUtility,
): Promise<Result<readonly Entry[], string>> {
  if (mounts.length === 0) return ok(entries);
  const paths = [...entries.map(({ path }) => path), ...mounts];
  const real = await linePerPath(["realpath", "-m"], paths, run);
  if (!real.ok) return real;
  const roots = real.value.slice(entries.length);
  return ok(
    entries.filter((_, at) => !roots.some((root) => `${real.value[at]}/`.startsWith(`${root}/`))),
  );
}

/** Runs a utility that prints one line for each path. */
async function linePerPath(
  command: readonly [string, ...string[]],
  paths: readonly string[],
  run: RunUtility,
): Promise<Result<readonly string[], string>> {
  if (paths.length === 0) return ok([]);
  const { status, output } = await run([...command, "--", ...paths], MAX_OUTPUT);
  const lines = output.split("\n");
  if (status === 0 && lines.length === paths.length) return ok(lines);
  return refuse(
    lines.find((line) => line.startsWith(`${command[0]}:`)) ?? `${command[0]}: ${lines.at(-1)}`,
  );
}
