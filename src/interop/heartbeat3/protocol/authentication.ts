/**
 * A key that authenticates Heartbeat's messages; see authkeys(5).
 *
 * `crc` is only a checksum, so any host that can reach the port is trusted.
 */
import { Buffer } from "node:buffer";
import { createHmac, timingSafeEqual } from "node:crypto";

export type HeartbeatAuthkeysEntry =
  | { readonly method: "crc" }
  | { readonly method: "md5" | "sha1"; readonly secret: string };

/**
 * The parsed authkeys file. `keys` maps each key number to its key. `signs` is the number of the
 * key that signs outgoing messages.
 */
export interface ParsedAuthkeysFile {
  readonly signs: number;
  readonly keys: ReadonlyMap<number, HeartbeatAuthkeysEntry>;
}

/** Signs the text. Returns the key number and the MAC, such as `1 1ae1a3e4`. */
export function signWithAuthkeys(text: string, { signs, keys }: ParsedAuthkeysFile): string {
  const key = keys.get(signs);
  return `${signs} ${key === undefined ? "" : macOf(text, key)}`;
}

/** The result of a signature check. It never reveals the correct signature. */
export type SignatureCheckResult = "good" | "unknownKey" | "badSignature";

export function verifyWithAuthkeys(
  text: string,
  signature: string,
  { keys }: ParsedAuthkeysFile,
): SignatureCheckResult {
  const [, number, mac = ""] = /^(\d{1,3}) ([0-9a-f]{1,40})$/.exec(signature) ?? [];
  if (number === undefined) return "badSignature";
  const key = keys.get(Number(number));
  if (key === undefined) return "unknownKey";
  const [received, expected] = [Buffer.from(mac), Buffer.from(macOf(text, key))];
  return received.length === expected.length && timingSafeEqual(received, expected)
    ? "good"
    : "badSignature";
}

function macOf(text: string, key: HeartbeatAuthkeysEntry): string {
  const bytes = Buffer.from(text, "latin1");
  if (key.method === "crc") return checksum(bytes).toString(16);
  return createHmac(key.method, Buffer.from(key.secret)).update(bytes).digest("hex");
}

/** Computes the CRC of cksum(1), except that the input's length is not appended to the data. */
function checksum(bytes: Uint8Array): number {
  let sum = 0;
  for (const byte of bytes) sum = (sum << 8) ^ (TABLE[(sum >>> 24) ^ byte] ?? 0);
  return ~sum >>> 0;
}

const POLYNOMIAL = 0x04c11db7;

const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let sum = byte << 24;
  for (let bit = 0; bit < 8; bit++) sum = sum < 0 ? (sum << 1) ^ POLYNOMIAL : sum << 1;
  return sum;
});
