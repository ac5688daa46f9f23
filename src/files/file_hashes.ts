/** Hashes the files that a resource's `compare` key lists, with the utilities of their host. */
import { ok, refuse, type Result } from "../base/mod.ts";
import type { RunUtility } from "../host/mod.ts";
import {
  batchesOf,
  type Entry,
  type FileSelection,
  largestAmong,
  listEntries,
  MAX_DEPTH,
  MAX_OUTPUT,
} from "./file_listing.ts";
import { applyLinkRule } from "./user_links.ts";

export interface FileHashes {
  /** The SHA-256 of each regular file, or its size beyond the limit. It may reveal a weak secret. */
  readonly hashes: ReadonlyMap<string, string>;
  /** The hashes of the large files, by a *state* that changes with a file's content. */
  readonly large: ReadonlyMap<string, string>;
  /** The first limit that made the result less exact, or null. */
  readonly limit: string | null;
  /** True if `user_links.ts` has left files out. */
  readonly hasRefusedLink: boolean;
}

interface HashOptions {
  /** A lower limit on the entries, which includes certbot's history. */
  readonly maxListed?: number;
  /** `large` of an earlier result. Those files are not read again. */
  readonly known?: FileHashes["large"];
}

const MIB = 1024 * 1024;
/** A larger file is *large*. */
const MAX_SMALL_BYTES = 4 * MIB;
const MAX_TOTAL_BYTES = 1024 * MIB;
/** More could outlast the scan on a busy host, and then no file would be compared. */
const MAX_LARGE_BYTES = 256 * MIB;
const PRINT_STATE = ["stat", "-L", "-c", "%d %i %s %y %z"] as const;

/**
 * Follows symbolic links by the rule of `user_links.ts`. It skips missing paths, link loops, FIFOs,
 * sockets and devices.
 */
export async function hashFiles(
  selection: FileSelection,
  run: RunUtility,
  { maxListed, known }: HashOptions = {},
): Promise<Result<FileHashes, string>> {
  const local = await listLocal(selection, run, maxListed);
  if (!local.ok) return local;
  const followed = await applyLinkRule(local.value, run);
  if (!followed.ok) return followed;
  const { entries, refusedLink } = followed.value;
  const files = entries.filter(({ type }) => type === "f");
  const large = files.filter(({ size }) => size > MAX_SMALL_BYTES);
  const smallSize = ({ size }: Entry): number => size > MAX_SMALL_BYTES ? 0 : size;
  if (files.reduce((sum, file) => sum + smallSize(file), 0) > MAX_TOTAL_BYTES) {
    return refuse(
      `the files exceed ${MAX_TOTAL_BYTES / MIB} MiB${largestAmong(entries, smallSize)}`,
    );
  }
  let room = MAX_LARGE_BYTES;
  // The order must be the same on every node.
  large.sort((one, other) => one.size - other.size || (one.path < other.path ? -1 : 1));
  const fitting = large.filter(({ size }) => (room -= size) >= 0);
  const unread = large.slice(fitting.length);
  const states = await linePerPath(PRINT_STATE, fitting.map(({ path }) => path), run);
  if (!states.ok) return states;
  const hashes = new Map(unread.map(({ path, size }) => [path, `${size} bytes`]));
  for (const [at, { path }] of fitting.entries()) {
    const hash = known?.get(states.value[at]!);
    if (hash !== undefined) hashes.set(path, hash);
  }
  const paths = files.map(({ path }) => path).filter((path) => !hashes.has(path));
  const sums = await linePerPath(["sha256sum"], paths, run);
  if (!sums.ok) return sums;
  // sha256sum starts a line with a backslash if the name contains one.
  for (const [at, path] of paths.entries()) {
    hashes.set(path, sums.value[at]?.match(/\w+/)?.[0] ?? "");
  }
  return ok({
    hashes,
    large: new Map(fitting.map(({ path }, at) => [states.value[at]!, hashes.get(path)!])),
    limit: entries.map(limitOf).find((limit) => limit !== null) ??
      (unread[0] &&
        `the large files exceed ${MAX_LARGE_BYTES / MIB} MiB, so only the size of ${
          unread[0].path
        } is compared`) ??
      (refusedLink &&
        `${refusedLink} leads through a user's link to private files of another owner`),
    hasRefusedLink: refusedLink !== null,
  });
}

/** Lists the paths, also behind any user's link, and the first limit that left some out. */
export async function listSelectedFiles(
  selection: FileSelection,
  run: RunUtility,
): Promise<Result<{ readonly paths: readonly string[]; readonly limit: string | null }, string>> {
  const listed = await listLocal(selection, run);
  return !listed.ok ? listed : ok({
    paths: listed.value.filter(({ type }) => type !== "?").map(({ path }) => path),
    limit: listed.value.map(limitOf).find(Boolean) ?? null,
  });
}

function limitOf({ type, depth, path }: Entry): string | null {
  if (type === "?") return "a file with an unprintable name is skipped";
  return type === "d" && depth === MAX_DEPTH
    ? `${path} is ${MAX_DEPTH} levels deep and skipped`
    : null;
}

async function listLocal(
  selection: FileSelection,
  run: RunUtility,
  maxListed?: number,
): Promise<Result<readonly Entry[], string>> {
  const listed = await listEntries(selection, run, maxListed);
  const { mounts } = selection;
  if (!listed.ok || mounts.length === 0) return listed;
  const entries = listed.value;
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
  const all: string[][] = [];
  for (const batch of batchesOf(paths)) {
    const { status, output } = await run([...command, "--", ...batch], MAX_OUTPUT);
    const lines = output.split("\n");
    if (status !== 0 || lines.length !== batch.length) {
      const [name] = command;
      return refuse(lines.find((one) => one.startsWith(`${name}:`)) ?? `${name}: ${lines.at(-1)}`);
    }
    all.push(lines);
  }
  return ok(all.flat());
}
