/** Writes text files to a gzipped tar archive. */
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { createTar } from "nanotar";

/** An archive must end with two empty blocks, but nanotar only pads its last record. */
const END: Uint8Array = new Uint8Array(1024);

/**
 * Returns the files as a .tar.gz archive.
 * @param files the contents, keyed by ASCII paths of at most 100 characters.
 * @param seconds the modification time of every file, in seconds since 1970.
 */
export function createTarGz(files: ReadonlyMap<string, string>, seconds: number): Uint8Array {
  const attrs = { mode: "600", uid: 0, gid: 0, mtime: seconds * 1000 };
  const tar = createTar([...files].map(([name, data]) => ({ name, data })), { attrs });
  return new Uint8Array(gzipSync(Buffer.concat([tar, END])));
}
