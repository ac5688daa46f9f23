/**
 * Reads whole text files, up to a size limit. FIFOs and devices are rejected, because they may
 * never end.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { isBzip2, unpackBzip2 } from "./bzip2.ts";
import type { FfiByteBuffer } from "../system/libc.ts";

const MIB = 1024 * 1024;
const STDIN = "/dev/stdin";
const CHUNK = 64 * 1024;

/**
 * Reads a UTF-8 file of at most `maxMib` MiB. On failure, returns the reason. The path must be a
 * regular file or `/dev/stdin`.
 */
export async function readText(path: string, maxMib = 4): Promise<Result<string, string>> {
  const bytes = await readBytes(path, maxMib);
  return bytes.ok ? decode(bytes.value) : bytes;
}

/** Like `readText`, but also decompresses a bzip2 file, up to `maxMib` MiB. */
export async function readTextOrBzip2(path: string, maxMib = 4): Promise<Result<string, string>> {
  const bytes = await readUnpacked(path, maxMib);
  return bytes.ok ? decode(bytes.value) : bytes;
}

/**
 * Like `readTextOrBzip2`, for files in legacy encodings. Invalid UTF-8, which mostly occurs in
 * comments, becomes U+FFFD. Callers must not accept that character in a name or value. A byte order
 * mark is dropped.
 */
export async function readTextFileWithLossyDecoding(
  path: string,
  maxMib = 4,
): Promise<Result<string, string>> {
  const bytes = await readUnpacked(path, maxMib);
  return bytes.ok ? ok(new TextDecoder().decode(bytes.value)) : bytes;
}

async function readUnpacked(path: string, maxMib: number): Promise<Result<FfiByteBuffer, string>> {
  const bytes = await readBytes(path, maxMib);
  return bytes.ok && isBzip2(bytes.value) ? unpackBzip2(bytes.value, maxMib * MIB) : bytes;
}

async function readBytes(path: string, maxMib: number): Promise<Result<FfiByteBuffer, string>> {
  try {
    const unfit = path === STDIN ? null : explainUnfit(await Deno.stat(path), maxMib);
    if (unfit !== null) return refuse(unfit);
    return await readWhole(path === STDIN ? Deno.stdin : await Deno.open(path), maxMib);
  } catch (error) {
    return refuse(describeReadError(error));
  }
}

/** A synchronous `readText`, for small files in /run. */
export function readTextSync(path: string, maxMib = 1): Result<string, string> {
  try {
    const unfit = explainUnfit(Deno.statSync(path), maxMib);
    return unfit === null ? decode(Deno.readFileSync(path)) : refuse(unfit);
  } catch (error) {
    return refuse(describeReadError(error));
  }
}

function explainUnfit(found: Deno.FileInfo, maxMib: number): string | null {
  if (found.isDirectory) return "it is a directory";
  if (!found.isFile) return `it is ${kindOf(found)}, not a regular file`;
  return found.size > maxMib * MIB ? tooLarge(maxMib) : null;
}

const kindOf = ({ isFifo, isSocket }: Deno.FileInfo): string =>
  isFifo ? "a FIFO" : isSocket ? "a socket" : "a device";

const tooLarge = (maxMib: number): string => `it is larger than ${maxMib} MiB`;

/**
 * Reads the whole file, and fails once more than `maxMib` MiB have been read. A size check in
 * advance is not enough: a file may grow, and standard input has no known size.
 */
async function readWhole(file: Source, maxMib: number): Promise<Result<FfiByteBuffer, string>> {
  const chunks: FfiByteBuffer[] = [];
  let length = 0;
  try {
    for (;;) {
      const chunk = new Uint8Array(CHUNK);
      const count = await file.read(chunk);
      if (count === null) break;
      length += count;
      if (length > maxMib * MIB) return refuse(tooLarge(maxMib));
      chunks.push(chunk.subarray(0, count));
    }
    return ok(new Uint8Array(await new Blob(chunks).arrayBuffer()));
  } catch (error) {
    return refuse(describeReadError(error));
  } finally {
    file.close();
  }
}

type Source = Pick<Deno.FsFile, "read" | "close">;

/** Keeps a byte order mark, because hb compares these texts with files and writes them back. */
function decode(bytes: Uint8Array): Result<string, string> {
  try {
    return ok(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes));
  } catch {
    return refuse("it is not UTF-8 text");
  }
}

export const NO_SUCH_FILE_MESSAGE = "there is no such file";
export const PERMISSION_DENIED_MESSAGE = "permission denied";

/** Describes a read error, to complete the message "Cannot read FILE: …". */
export function describeReadError(error: unknown): string {
  if (error instanceof Deno.errors.NotFound) return NO_SUCH_FILE_MESSAGE;
  if (error instanceof Deno.errors.PermissionDenied) return PERMISSION_DENIED_MESSAGE;
  return (error as Error).message;
}

/** Lists the names in a directory. On failure, returns the reason. */
export async function listDirectoryNames(
  directory: string,
): Promise<Result<readonly string[], string>> {
  try {
    return ok((await Array.fromAsync(Deno.readDir(directory))).map(({ name }) => name));
  } catch (error) {
    return refuse(describeReadError(error));
  }
}
