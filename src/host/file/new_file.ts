/**
 * Creates files on a background thread, because a busy disk may need half a second to create a
 * file. Deno's own API, even the async one, would block the main thread for that time.
 */
import { cString, type FfiByteBuffer, libc, O_CLOEXEC, O_WRONLY } from "../system/libc.ts";

const O_CREAT = 0o100;
const O_TRUNC = 0o1000;

/**
 * Creates or truncates the file. Returns false on failure; opening the file then reports the
 * reason.
 */
export const createEmptyFile = (path: string, mode: number): Promise<boolean> =>
  make(path, mode, O_TRUNC);

/** Like `createEmptyFile`, but leaves an existing file unchanged. */
export const createFileIfMissing = (path: string, mode: number): Promise<boolean> =>
  make(path, mode, 0);

/**
 * Keeps path buffers alive while another thread reads them, so that they are not garbage-collected.
 */
const lent = new Set<FfiByteBuffer>();

/** Opens the file on another thread. Returns -1 on failure. */
export async function openDescriptor(path: string, flags: number, mode = 0): Promise<number> {
  const name = cString(path);
  lent.add(name);
  const descriptor = await libc().openBeside(name, flags | O_CLOEXEC, mode);
  lent.delete(name);
  return descriptor;
}

async function make(path: string, mode: number, how: number): Promise<boolean> {
  const descriptor = await openDescriptor(path, O_WRONLY | O_CREAT | how, mode);
  if (descriptor < 0) return false;
  await libc().closeBeside(descriptor);
  return true;
}
