/** Files that are written whole or not at all, even if the power fails. */
import { emptied } from "./new_file.ts";

/**
 * Replaces `directory/name`. The new content is on the disk before it takes the place of the old
 * one, and the directory before this returns.
 * @param mode permission bits.
 * @throws the file system's error; the old content is still there then.
 */
export async function writeDurably(
  directory: string,
  name: string,
  content: string | Uint8Array,
  mode = 0o600,
): Promise<void> {
  const path = `${directory}/${name}`;
  const fresh = `${path}.new`;
  const isThere = await emptied(fresh, 0o600);
  const making = isThere ? {} : { create: true, truncate: true, mode: 0o600 };
  const file = await Deno.open(fresh, { write: true, ...making });
  try {
    await writeAll(file, typeof content === "string" ? new TextEncoder().encode(content) : content);
    // The umask has no say in it.
    await Deno.chmod(fresh, mode);
    await file.sync();
  } finally {
    file.close();
  }
  await Deno.rename(fresh, path);
  await syncDirectory(directory);
}

/**
 * Replaces a file at once, and whole, without waiting for the disk: for what a power failure may take.
 * @param mode permission bits, of which the umask may take some.
 * @throws the file system's error.
 */
export function replaceSync(path: string, text: string, mode: number): void {
  Deno.writeTextFileSync(`${path}.new`, text, { mode });
  Deno.renameSync(`${path}.new`, path);
}

export interface NewFile {
  readonly name: string;
  readonly text: string;
  /** Permission bits, e.g. 0o640. */
  readonly mode: number;
}

/**
 * Puts files into `directory`: all of them, or none. The directory is made if it is missing.
 * @param replace false: no file is written if one of them exists.
 * @throws the file system's error; nothing has changed then.
 */
export async function writeTogether(
  directory: string,
  files: readonly NewFile[],
  replace: boolean,
): Promise<void> {
  await Deno.mkdir(directory, { recursive: true });
  const room = await Deno.makeTempDir({ dir: directory, prefix: ".new-" });
  const undo: (() => Promise<void>)[] = [];
  try {
    for (const { name, text, mode } of files) {
      await writeDurably(room, name, text, mode);
    }
    for (const { name } of files) {
      const [path, fresh, old] = [`${directory}/${name}`, `${room}/${name}`, `${room}/${name}.old`];
      const isThere = replace && await Deno.lstat(path).then(() => true, () => false);
      if (isThere) await Deno.rename(path, old);
      undo.push(() => isThere ? Deno.rename(old, path) : Promise.resolve());
      // Unlike a rename, a link never replaces a file.
      await Deno.link(fresh, path);
      undo.push(() => Deno.remove(path));
    }
    await syncDirectory(directory);
  } catch (error) {
    for (const step of undo.toReversed()) await step();
    throw error;
  } finally {
    await Deno.remove(room, { recursive: true });
  }
}

/** Writes all `bytes`: one call may take only a part of them. */
export async function writeAll(
  to: { write(bytes: Uint8Array): Promise<number> },
  bytes: Uint8Array,
): Promise<void> {
  for (let at = 0; at < bytes.length;) at += await to.write(bytes.subarray(at));
}

/** A rename is durable only once the directory is. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await Deno.open(path, { read: true });
  try {
    await directory.sync();
  } finally {
    directory.close();
  }
}
