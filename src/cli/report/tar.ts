/**
 * Writes text files to a gzipped ustar archive, as specified in POSIX.1-2017, pax, "ustar
 * Interchange Format".
 */
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";

const BLOCK = 512;

/**
 * Returns the files as a .tar.gz archive.
 * @param files the contents, keyed by ASCII paths of at most 100 characters.
 * @param seconds the modification time of every file, in seconds since 1970.
 */
export function createTarGz(files: ReadonlyMap<string, string>, seconds: number): Uint8Array {
  const parts = [...files].flatMap(([path, text]) => {
    const content = new TextEncoder().encode(text);
    const padding = new Uint8Array((BLOCK - content.length % BLOCK) % BLOCK);
    return [headerOf(path, content.length, seconds), content, padding];
  });
  return new Uint8Array(gzipSync(Buffer.concat([...parts, new Uint8Array(2 * BLOCK)])));
}

function headerOf(path: string, size: number, seconds: number): Uint8Array {
  const octal = (value: number, width: number) => `${value.toString(8).padStart(width - 1, "0")}\0`;
  const fields: readonly (readonly [at: number, text: string])[] = [
    [0, path],
    [100, octal(0o600, 8)],
    [108, octal(0, 8)],
    [116, octal(0, 8)],
    [124, octal(size, 12)],
    [136, octal(seconds, 12)],
    // The checksum is computed with its own field set to spaces.
    [148, " ".repeat(8)],
    [156, "0"],
    [257, "ustar\x0000"],
  ];
  const header = new Uint8Array(BLOCK);
  const put = (at: number, text: string) => header.set(new TextEncoder().encode(text), at);
  for (const [at, text] of fields) put(at, text);
  put(148, `${header.reduce((sum, byte) => sum + byte, 0).toString(8).padStart(6, "0")}\0 `);
  return header;
}
