/**
 * New files, made by another thread. Deno opens files on the engine's thread, even where it gives a promise,
 * and a busy disk may take half a second to make one.
 */
import { type Bytes, cString, libc, O_CLOEXEC, O_WRONLY } from "../system/libc.ts";

const O_CREAT = 0o100;
const O_TRUNC = 0o1000;

/** An empty file at `path`, whatever was there. False: it could not be made; opening it says why. */
export const emptied = (path: string, mode: number): Promise<boolean> => make(path, mode, O_TRUNC);

/** As `emptied`, but what is there already stays as it is. */
export const made = (path: string, mode: number): Promise<boolean> => make(path, mode, 0);

/** Names that another thread is reading: without this their memory would be free for others. */
const lent = new Set<Bytes>();

async function make(path: string, mode: number, how: number): Promise<boolean> {
  const flags = O_WRONLY | O_CREAT | O_CLOEXEC | how;
  const name = cString(path);
  lent.add(name);
  const descriptor = await libc().openBeside(name, flags, mode);
  lent.delete(name);
  if (descriptor < 0) return false;
  await libc().closeBeside(descriptor);
  return true;
}
