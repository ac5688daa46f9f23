/** Reads the end of the event history. Files are read on another thread. */
import type { EventHistoryTail } from "../../views/status/mod.ts";

const NEWLINE = 0x0a;

/**
 * Returns the last lines of the event history, up to `bytes` in total. It reads the current file
 * and, if necessary, the rotated `.old` file. A partial first line is dropped.
 */
export async function readEventHistoryTail(path: string, bytes: number): Promise<EventHistoryTail> {
  let lines: readonly string[] = [];
  let remaining = bytes;
  for (const file of [path, `${path}.old`]) {
    let content: Uint8Array;
    try {
      content = await readEnd(file, remaining + 1);
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) continue;
      return { lines, truncated: true };
    }
    const truncated = content.length > remaining;
    const start = truncated ? content.indexOf(NEWLINE) + 1 || content.length : 0;
    lines = [...new TextDecoder().decode(content.subarray(start)).split("\n"), ...lines];
    if (truncated) return { lines, truncated };
    remaining -= content.length;
  }
  return { lines, truncated: false };
}

/**
 * Reads at most the last `bytes` of a file. A buffer for the whole file would cost far more memory,
 * because malloc keeps freed buffers for each thread that has read the file.
 */
async function readEnd(path: string, bytes: number): Promise<Uint8Array> {
  using file = await Deno.open(path);
  const { size } = await file.stat();
  const content = new Uint8Array(Math.min(size, bytes));
  await file.seek(size - content.length, Deno.SeekMode.Start);
  let length = 0;
  while (length < content.length) {
    const read = await file.read(content.subarray(length));
    if (read === null) break;
    length += read;
  }
  return content.subarray(0, length);
}

/** Drops the oldest lines until the others fit into `bytes`. */
export function limitEventHistoryTail(
  { lines, truncated }: EventHistoryTail,
  bytes: number,
): EventHistoryTail {
  let remaining = bytes;
  const dropped = lines.findLastIndex((line) => (remaining -= line.length + 1) < 0) + 1;
  return { lines: lines.slice(dropped), truncated: truncated || dropped > 0 };
}
