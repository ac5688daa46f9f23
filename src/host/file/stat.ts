/** What the kernel knows of a path without reading what is there (stat(2)). */
import * as v from "valibot";
import type { Read } from "../../model/mod.ts";

/**
 * By this a file is still what it was. `modified` and `changed` are mtime and ctime of stat(2), milliseconds.
 */
export const FILE_MARK = v.object({
  path: v.string(),
  device: v.number(),
  inode: v.nullable(v.number()),
  mode: v.nullable(v.number()),
  owner: v.nullable(v.number()),
  size: v.number(),
  modified: v.nullable(v.number()),
  changed: v.nullable(v.number()),
});
/** Null: there was no such file. */
export type FileMark = Read<typeof FILE_MARK> | null;

export function markOf(path: string): FileMark {
  const found = statOf(path);
  if (found === null) return null;
  const { dev, ino, mode, uid, size, mtime, ctime } = found;
  const [modified = null, changed = null] = [mtime?.getTime(), ctime?.getTime()];
  return { path, device: dev, inode: ino, mode, owner: uid, size, modified, changed };
}

/** Null: there is nothing, or this process may not look. */
export function statOf(path: string): Deno.FileInfo | null {
  try {
    return Deno.statSync(path);
  } catch {
    return null;
  }
}

/**
 * Makes a directory, and its parents, if it is missing, with this mode whatever the umask is.
 * @param own only hb makes this directory, so an existing one gets the mode, too.
 * @throws the file system's error.
 */
export function makeDirectory(path: string, mode: number, own = false): void {
  const isThere = statOf(path)?.isDirectory === true;
  if (!isThere) Deno.mkdirSync(path, { recursive: true });
  if (!isThere || own) Deno.chmodSync(path, mode);
}
