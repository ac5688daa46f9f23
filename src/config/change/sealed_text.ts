/**
 * Encrypts cluster.toml for distribution to the other nodes. The file contains passwords and
 * traffic on the links can be captured, so decryption requires one of the cluster's keys.
 *
 * The text is compressed with deflate, encrypted with AES-256-GCM (NIST SP 800-38D) and encoded as
 * base64url.
 *
 * The nonce is derived from the text (a synthetic IV, as in RFC 5297). Encryption is therefore
 * deterministic, and different texts get different nonces.
 */
import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv, createHash, createHmac } from "node:crypto";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { ok, refuse, type Result } from "../../base/mod.ts";
import type { ClusterKey, ClusterKeys } from "../../model/mod.ts";

/** The maximum length, in characters, of a cluster.toml that can be distributed to the nodes. */
export const MAX_DISTRIBUTED_CONFIG_CHARS = 1024 * 1024;

const CIPHER = "aes-256-gcm";
const NONCE_LENGTH = 12;
const TAG_LENGTH = 16;

const purposeKey = ({ secret }: ClusterKey, purpose: string): Buffer =>
  createHmac("sha256", Buffer.from(secret)).update(`hb: ${purpose} of cluster.toml`).digest();

export function encryptConfigText(text: string, [key]: ClusterKeys): string {
  const packed = deflateRawSync(Buffer.from(text));
  const nonce = createHmac("sha256", purposeKey(key, "nonce")).update(packed).digest()
    .subarray(0, NONCE_LENGTH);
  const cipher = createCipheriv(CIPHER, purposeKey(key, "text"), nonce);
  const sealed = [cipher.update(packed), cipher.final()];
  return Buffer.concat([nonce, ...sealed, cipher.getAuthTag()]).toString("base64url");
}

/**
 * Decrypts a cluster.toml, trying each key in turn. On failure it returns the reason, worded to be
 * appended to the caller's error message.
 */
export function decryptConfigText(sealed: string, keys: ClusterKeys): Result<string, string> {
  const bytes = Buffer.from(sealed, "base64url");
  for (const key of keys) {
    const packed = unseal(bytes, key);
    if (packed !== null) return unpack(packed);
  }
  return refuse("it is encrypted with a key that is not in this node's keys file");
}

/** Returns null if the data is corrupt or was encrypted with another key. */
function unseal(bytes: Buffer, key: ClusterKey): Buffer | null {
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

/**
 * Decompresses a decrypted cluster.toml. The output size is not limited, because the sender is
 * trusted: it has a cluster key, so it could already run any command by putting it in cluster.toml.
 */
function unpack(packed: Buffer): Result<string, string> {
  try {
    return ok(inflateRawSync(packed).toString());
  } catch (error) {
    return refuse(`it is damaged: ${(error as Error).message}`);
  }
}

/**
 * Returns the ID by which nodes refer to an encrypted text. It reveals nothing about the contents.
 */
export const digestOfEncryptedText = (sealed: string): string =>
  createHash("sha256").update(sealed).digest("hex").slice(0, 16);

/**
 * Returns a hash of a configuration's text. The hash uses no key, so it stays the same when the
 * cluster's keys are rotated. For the same reason, it must be kept as secret as the text.
 */
export const hashOfConfigText = (text: string): string =>
  createHash("sha256").update(text).digest("hex").slice(0, 32);
