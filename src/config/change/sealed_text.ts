/**
 * The text of cluster.toml on its way to the other nodes. It holds passwords, and everyone who listens on
 * the links reads what nodes say, so only who has one of the cluster's keys can open it.
 *
 *     text ─ deflate ─ AES-256-GCM (NIST SP 800-38D) ─ base64url ─►
 *
 * The nonce is made of the text: one text gives one result, and no two texts share a nonce (as in RFC 5297).
 */
import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv, createHash, createHmac } from "node:crypto";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { Key, Keys } from "../../model/mod.ts";

/** Characters of a cluster.toml that can be given to all nodes. */
export const MAX_FILE = 1024 * 1024;

const CIPHER = "aes-256-gcm";
const NONCE_LENGTH = 12;
const TAG_LENGTH = 16;

const purposeKey = ({ secret }: Key, purpose: string): Buffer =>
  createHmac("sha256", Buffer.from(secret)).update(`hb: ${purpose} of cluster.toml`).digest();

export function sealText(text: string, [key]: Keys): string {
  const packed = deflateRawSync(Buffer.from(text));
  const nonce = createHmac("sha256", purposeKey(key, "nonce")).update(packed).digest()
    .subarray(0, NONCE_LENGTH);
  const cipher = createCipheriv(CIPHER, purposeKey(key, "text"), nonce);
  const sealed = [cipher.update(packed), cipher.final()];
  return Buffer.concat([nonce, ...sealed, cipher.getAuthTag()]).toString("base64url");
}

/** The problem completes "Cannot read the file that was given to all nodes: …". */
export function openText(sealed: string, keys: Keys): Result<string, string> {
  const bytes = Buffer.from(sealed, "base64url");
  for (const key of keys) {
    const packed = unseal(bytes, key);
    if (packed !== null) return unpack(packed);
  }
  return refuse("it is encrypted with a key that is not in this node's keys file");
}

/** Null: it was sealed with another key, or is damaged. */
function unseal(bytes: Buffer, key: Key): Buffer | null {
  if (bytes.length < NONCE_LENGTH + TAG_LENGTH) return null;
  const cipher = createDecipheriv(
    CIPHER,
    purposeKey(key, "text"),
    bytes.subarray(0, NONCE_LENGTH),
  );
  cipher.setAuthTag(bytes.subarray(-TAG_LENGTH));
  try {
    return Buffer.concat([
      cipher.update(bytes.subarray(NONCE_LENGTH, -TAG_LENGTH)),
      cipher.final(),
    ]);
  } catch {
    return null;
  }
}

/** Who could seal it holds the cluster's keys, and may run commands by the file itself: no bound is needed. */
function unpack(packed: Buffer): Result<string, string> {
  try {
    return ok(inflateRawSync(packed).toString());
  } catch (error) {
    return refuse(`it is damaged: ${(error as Error).message}`);
  }
}

/** What the nodes call the text by; it tells nothing of what is in it. */
export const digestOfSealed = (sealed: string): string =>
  createHash("sha256").update(sealed).digest("hex").slice(0, 16);

/** Identifies a text across key rotations. It has no key, so it is as secret as the text. */
export const hashOfText = (text: string): string =>
  createHash("sha256").update(text).digest("hex").slice(0, 32);
