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
  /** The SHA-256 of each regular file, or the size of a large one. It may reveal a weak secret. */
  readonly hashes: ReadonlyMap<string, string>;
  /** The first limit that made the result less exact, or null. */
  readonly limit: string | null;
  /** True if `user_links.ts` has left files out. */
  readonly hasRefusedLink: boolean;
}

const MIB = 1024 * 1024;
const MAX_FILE_BYTES = 4 * MIB;
const MAX_TOTAL_BYTES = 1024 * MIB;

/**
 * Follows symbolic links by the rule of `user_links.ts`. It skips missing paths, link loops, FIFOs,
 * sockets and devices.
 *
 * @param maxListed a lower limit on the entries, which includes certbot's history.
 */
export async function hashFiles(
  selection: FileSelection,
  run: RunUtility,
  maxListed?: number,
): Promise<Result<FileHashes, string>> {
  const local = await listLocal(selection, run, maxListed);
  if (!local.ok) return local;
  const followed = await applyLinkRule(local.value, run);
  if (!followed.ok) return followed;
  const { entries, refusedLink } = followed.value;
  const files = entries.filter(({ type }) => type === "f");
  const small = files.filter(({ size }) => size <= MAX_FILE_BYTES);
  const large = files.filter(({ size }) => size > MAX_FILE_BYTES);
  if (small.reduce((sum, { size }) => sum + size, 0) > MAX_TOTAL_BYTES) {
    const largest = largestAmong(entries, ({ size }) => size > MAX_FILE_BYTES ? 0 : size);
    return refuse(`the files exceed ${MAX_TOTAL_BYTES / MIB} MiB${largest}`);
  }
  const sums = await linePerPath(["sha256sum"], small.map(({ path }) => path), run);
  if (!sums.ok) return sums;
  return ok({
    hashes: new Map([
      // sha256sum starts a line with a backslash if the name contains one.
      ...small.map(({ path }, at) => [path, sums.value[at]?.match(/\w+/)?.[0] ?? ""] as const),
      ...large.map(({ path, size }) => [path, `${size} bytes`] as const),
    ]),
    limit: entries.map(limitOf).find((limit) => limit !== null) ??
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
    limit: listed.value.filter(({ type }) => type !== "f").map(limitOf).find(Boolean) ?? null,
  });
}

function limitOf({ type, depth, size, path }: Entry): string | null {
  if (type === "?") return "a file with an unprintable name is skipped";
  if (type === "d" && depth === MAX_DEPTH) return `${path} is ${MAX_DEPTH} levels deep and skipped`;
  return type === "f" && size > MAX_FILE_BYTES
    ? `${path} exceeds ${MAX_FILE_BYTES / MIB} MiB, so only its size is compared`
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
