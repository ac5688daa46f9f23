/**
 * Replaces a file atomically and durably, even on a full disk.
 *
 * A new file needs free blocks, and a power failure can tear a write in place. Freeing a reserve on
 * demand does not work either, because whatever filled the disk takes that space too. Two files
 * therefore take turns: a write overwrites the spare, `NAME.new`, and then swaps the names.
 * `NAME.swap` keeps the old file's blocks allocated during the swap.
 *
 * Invariant: a file is never written while it has, or after a crash could have, any other name than
 * the spare's. Readers thus need only `NAME`.
 */
import { syncDirectory, writeAllBytes } from "./durable_file.ts";
import { createFileIfMissing } from "./new_file.ts";

const MODE = 0o600;
const SPACE = 0x20;

/**
 * @param headroom the minimum number of bytes to reserve for a longer text, if the disk has them.
 * They are trailing spaces in the file.
 * @throws the file system's error.
 */
export async function writeReservedFile(
  directory: string,
  name: string,
  text: string,
  headroom: number,
): Promise<void> {
  const path = `${directory}/${name}`;
  const bytes = new TextEncoder().encode(text);
  const size = headroom === 0 ? bytes.length : (Math.ceil(bytes.length / headroom) + 1) * headroom;
  const fill = async (file: Deno.FsFile): Promise<void> => {
    const padded = new Uint8Array(Math.max(bytes.length, Math.min(size, await grow(file, size))));
    padded.fill(SPACE).set(bytes);
    await file.seek(0, Deno.SeekMode.Start);
    await writeAllBytes(file, padded);
    await file.truncate(padded.length);
  };
  await withSpare(directory, path, (file) => fill(file).then(() => file.sync()));
  // If there is no old file to link, the next spare is a new file.
  await Deno.link(path, `${path}.swap`).catch(() => {});
  await Deno.rename(`${path}.new`, path);
  await syncDirectory(directory);
  // The text is saved. The next write repeats these steps, and reports their errors.
  await Deno.rename(`${path}.swap`, `${path}.new`).catch(() => {});
  // The old text may hold a replaced secret or a refused change, so the spare must not keep it.
  await withSpare(directory, path, fill).catch(() => {});
}

async function withSpare(
  directory: string,
  path: string,
  use: (file: Deno.FsFile) => Promise<unknown>,
): Promise<void> {
  const [spare, swap] = [`${path}.new`, `${path}.swap`];
  // A crash has interrupted a swap.
  if (await keepIfUnshared(swap)) {
    await syncDirectory(directory);
    await Deno.rename(swap, spare);
  }
  await keepIfUnshared(spare);
  // Deno 2.4 opens files on the main thread, so a hung disk must stall this call first.
  const exists = await createFileIfMissing(spare, MODE);
  const file = await Deno.open(spare, { write: true, ...!exists && { create: true, mode: MODE } });
  try {
    await Deno.chmod(spare, MODE);
    await use(file);
  } finally {
    file.close();
  }
}

/** Removes `path` if its file has another name, such as a backup's. Returns true if it remains. */
async function keepIfUnshared(path: string): Promise<boolean> {
  const info = await Deno.lstat(path).catch(() => null);
  if (info === null) return false;
  if (info.nlink === 1 && !info.isSymlink) return true;
  await Deno.remove(path);
  return false;
}

/** Extends the file towards `size` as far as the disk allows, and returns its length. */
async function grow(file: Deno.FsFile, size: number): Promise<number> {
  const length = await file.seek(0, Deno.SeekMode.End);
  if (length >= size) return length;
  await writeAllBytes(file, new Uint8Array(size - length).fill(SPACE)).catch(() => {});
  return (await file.stat()).size;
}
