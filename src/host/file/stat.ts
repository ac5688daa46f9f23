/** File metadata (stat(2)) and directory creation. */
import * as v from "valibot";
import type { Infer } from "../../model/mod.ts";

/**
 * The metadata that shows whether a file has changed. `modified` and `changed` are the mtime and
 * ctime of stat(2), in milliseconds.
 */
export const FILE_FINGERPRINT_SCHEMA = v.object({
  path: v.string(),
  device: v.number(),
  inode: v.nullable(v.number()),
  mode: v.nullable(v.number()),
  owner: v.nullable(v.number()),
  size: v.number(),
  modified: v.nullable(v.number()),
  changed: v.nullable(v.number()),
});
/** A file's metadata for change detection, or null if the file did not exist. */
export type FileFingerprint = Infer<typeof FILE_FINGERPRINT_SCHEMA> | null;

export function fileFingerprintOf(path: string): FileFingerprint {
  const found = statOrNull(path);
  if (found === null) return null;
  const { dev, ino, mode, uid, size, mtime, ctime } = found;
  const [modified = null, changed = null] = [mtime?.getTime(), ctime?.getTime()];
  return { path, device: dev, inode: ino, mode, owner: uid, size, modified, changed };
}

/** Returns null if the path does not exist or is inaccessible. */
export function statOrNull(path: string): Deno.FileInfo | null {
  try {
    return Deno.statSync(path);
  } catch {
    return null;
  }
}

/**
 * Creates a missing directory and its parents. The directory gets exactly this mode, regardless of
 * the umask.
 * @param own true if the directory belongs to hb, so that an existing one gets the mode too.
 * @throws the file system's error.
 */
export function makeDirectory(path: string, mode: number, own = false): void {
  const isThere = statOrNull(path)?.isDirectory === true;
  if (!isThere) Deno.mkdirSync(path, { recursive: true });
  if (!isThere || own) Deno.chmodSync(path, mode);
}
