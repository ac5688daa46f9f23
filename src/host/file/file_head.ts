/**
 * Reads the beginning of a file that may be on a hung mount. Deno 2.4.2 opens and closes a file on
 * the main thread, even with its async API, so these calls go to the C library on another thread.
 */
import { type FfiByteBuffer, libc } from "../system/libc.ts";
import { openDescriptor } from "./new_file.ts";

const O_RDONLY = 0;

/**
 * Returns the text of the first `length` bytes. It may never settle, so a periodic caller needs a
 * `SingleFlight`.
 * @throws if the path is not a regular file, or cannot be read.
 */
export async function readHead(path: string, length: number): Promise<string> {
  // Opening a FIFO would block.
  if (!(await Deno.stat(path)).isFile) throw new Error("not a regular file");
  const descriptor = await openDescriptor(path, O_RDONLY);
  if (descriptor < 0) {
    // The other thread's errno is lost. This names the usual cause, a file that has just gone.
    await Deno.stat(path);
    throw new Error(`cannot open ${path}`);
  }
  const bytes: FfiByteBuffer = new Uint8Array(new ArrayBuffer(length));
  const count = Number(await libc().readBeside(descriptor, bytes, BigInt(length)));
  await libc().closeBeside(descriptor);
  if (count < 0) throw new Error(`cannot read ${path}`);
  return new TextDecoder().decode(bytes.subarray(0, count));
}
