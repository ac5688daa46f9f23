/** The manual's screenshots show hb's version, which each also names in a PNG text chunk. */
import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import project from "../../../deno.json" with { type: "json" };

export const VERSION_TEXT = `Software\0hb ${project.version}`;

export const screenshotFile = (day: "good" | "bad"): URL =>
  new URL(`../../../docs/status-${day}-day.png`, import.meta.url);

/** The signature and the header chunk. */
const HEADER_LENGTH = 33;

export function withVersion(png: Uint8Array): Uint8Array {
  const body = Buffer.from(`tEXt${VERSION_TEXT}`);
  const [length, checksum] = [Buffer.alloc(4), Buffer.alloc(4)];
  length.writeUInt32BE(VERSION_TEXT.length);
  checksum.writeUInt32BE(crc32(body));
  const [header, rest] = [png.subarray(0, HEADER_LENGTH), png.subarray(HEADER_LENGTH)];
  return Buffer.concat([header, length, body, checksum, rest]);
}
