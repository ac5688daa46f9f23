/**
 * Text files that are read whole, up to a limit. FIFOs and devices are refused: they may not end.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { isBzip2, unpackBzip2 } from "./bzip2.ts";
import type { Bytes } from "../system/libc.ts";

const MIB = 1024 * 1024;
const STDIN = "/dev/stdin";
const CHUNK = 64 * 1024;

/**
 * Reads at most `largest` MiB of UTF-8. The problem completes "Cannot read FILE: …". `/dev/stdin`
 * may be anything that the user has put there.
 */
export async function readText(path: string, largest = 4): Promise<Result<string, string>> {
  const bytes = await readBytes(path, largest);
  return bytes.ok ? decode(bytes.value) : bytes;
}

/** As `readText`. A file packed by bzip2 is unpacked, up to `largest` MiB. */
export async function readPackedText(path: string, largest = 4): Promise<Result<string, string>> {
  const bytes = await readUnpacked(path, largest);
  return bytes.ok ? decode(bytes.value) : bytes;
}

/**
 * As `readPackedText`, for files that may be older than UTF-8. Bytes that are not UTF-8, mostly in
 * comments, become U+FFFD. No name and no value may have that.
 */
export async function readOldText(path: string, largest = 4): Promise<Result<string, string>> {
  const bytes = await readUnpacked(path, largest);
  return bytes.ok
    ? ok(new TextDecoder(utf16Of(bytes.value) ?? "utf-8").decode(bytes.value))
    : bytes;
}

/** The encoding by the byte order mark; null: there is none. */
const utf16Of = ([first, second]: Bytes): string | null =>
  first === 0xff && second === 0xfe
    ? "utf-16le"
    : first === 0xfe && second === 0xff
    ? "utf-16be"
    : null;

async function readUnpacked(path: string, largest: number): Promise<Result<Bytes, string>> {
  const bytes = await readBytes(path, largest);
  return bytes.ok && isBzip2(bytes.value) ? unpackBzip2(bytes.value, largest * MIB) : bytes;
}

async function readBytes(path: string, largest: number): Promise<Result<Bytes, string>> {
  try {
    const unfit = path === STDIN ? null : explainUnfit(await Deno.stat(path), largest);
    if (unfit !== null) return refuse(unfit);
    return await readWhole(path === STDIN ? Deno.stdin : await Deno.open(path), largest);
  } catch (error) {
    return refuse(whyUnread(error));
  }
}

/** As `readText`, without waiting for anything but the file system. For small files on /run. */
export function readTextSync(path: string, largest = 1): Result<string, string> {
  try {
    const unfit = explainUnfit(Deno.statSync(path), largest);
    return unfit === null ? decode(Deno.readFileSync(path)) : refuse(unfit);
  } catch (error) {
    return refuse(whyUnread(error));
  }
}

function explainUnfit(found: Deno.FileInfo, largest: number): string | null {
  if (found.isDirectory) return "it is a directory";
  if (!found.isFile) return `it is ${kindOf(found)}, not a regular file`;
  return found.size > largest * MIB ? tooLarge(largest) : null;
}

const kindOf = ({ isFifo, isSocket }: Deno.FileInfo): string =>
  isFifo ? "a FIFO" : isSocket ? "a socket" : "a device";

const tooLarge = (largest: number): string => `it is larger than ${largest} MiB`;

/** A file may grow while it is read, and standard input does not say how long it is. */
async function readWhole(file: Source, largest: number): Promise<Result<Bytes, string>> {
  const chunks: Bytes[] = [];
  let length = 0;
  try {
    for (;;) {
      const chunk = new Uint8Array(CHUNK);
      const count = await file.read(chunk);
      if (count === null) break;
      length += count;
      if (length > largest * MIB) return refuse(tooLarge(largest));
      chunks.push(chunk.subarray(0, count));
    }
    return ok(new Uint8Array(await new Blob(chunks).arrayBuffer()));
  } catch (error) {
    return refuse(whyUnread(error));
  } finally {
    file.close();
  }
}

type Source = Pick<Deno.FsFile, "read" | "close">;

function decode(bytes: Uint8Array): Result<string, string> {
  try {
    return ok(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes));
  } catch {
    return refuse("it is not UTF-8 text");
  }
}

export const NO_SUCH_FILE = "there is no such file";

/** The rest of "Cannot read FILE: …". */
export function whyUnread(error: unknown): string {
  if (error instanceof Deno.errors.NotFound) return NO_SUCH_FILE;
  if (error instanceof Deno.errors.PermissionDenied) return "permission denied";
  return (error as Error).message;
}

/** Names of what is in a directory. The problem is the rest of "Cannot read DIRECTORY: …". */
export async function namesIn(directory: string): Promise<Result<readonly string[], string>> {
  try {
    return ok((await Array.fromAsync(Deno.readDir(directory))).map(({ name }) => name));
  } catch (error) {
    return refuse(whyUnread(error));
  }
}
