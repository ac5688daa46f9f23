/** Sums up the *loadable* files: the compared files that a server reads only at a start or reload. */
import { createHash } from "node:crypto";
import { dirname } from "node:path";
import { runForParsing, type RunUtility } from "../host/mod.ts";
import type { FileList } from "./file_list.ts";
import { batchesOf, MAX_OUTPUT } from "./file_listing.ts";

/** The times are the latest of any file or link, in seconds since 1970. */
interface Loadable {
  readonly digest: string;
  /** A copy may have kept an earlier time. */
  readonly modified: number;
  /** The inode's change time, which chmod and restorecon also set. */
  readonly changed: number;
}

const TIMES = `for how in -P -L; do find $how "$@" -maxdepth 0 -printf '%T@ %C@\\n' || exit; done`;

/** Returns null if there are no such files, or if one has just vanished. */
export async function describeLoadable(
  { files }: FileList,
  hashes: ReadonlyMap<string, string>,
  run: RunUtility,
): Promise<Loadable | null> {
  const named = new Set(files.flatMap(({ path, role }) => role === "users" ? [] : path));
  // HAProxy can name a directory of certificates.
  const paths = [...hashes.keys()].filter((one) => named.has(one) || named.has(dirname(one)))
    .sort();
  const digest = createHash("sha256");
  for (const path of paths) digest.update(`${hashes.get(path)} ${path}\n`);
  let [modified, changed] = [0, 0];
  for (const batch of batchesOf(paths)) {
    const { status, output } = await runForParsing(
      run,
      ["sh", "-c", TIMES, "sh", ...batch],
      MAX_OUTPUT,
    );
    if (status !== 0) return null;
    for (const line of output.split("\n")) {
      const [mtime = 0, ctime = 0] = line.split(" ").map(Number);
      // A copy from a host with a fast clock has a time in the future.
      [modified, changed] = [Math.max(modified, Math.min(mtime, ctime)), Math.max(changed, ctime)];
    }
  }
  return paths.length === 0 ? null : { digest: digest.digest("hex"), modified, changed };
}
