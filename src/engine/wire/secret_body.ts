/**
 * Encrypts a datagram's body if `encrypt` is set in `[cluster]`. The encrypted body has two parts:
 * 1. The IV: the first 16 bytes of HMAC-SHA256(header, body).
 * 2. The body, encrypted with AES-256-CTR.
 *
 * Because the IV is derived from the data (a synthetic IV, RFC 5297), different bodies never share
 * an IV. This holds even after a snapshot rollback, and no counter has to survive a restart. The
 * datagram's signature authenticates the encrypted body.
 */
import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv } from "node:crypto";
import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import type { ClusterKey } from "../../model/mod.ts";

const CIPHER = "aes-256-ctr";
const IV_LENGTH = 16;

interface DerivedKeys {
  /** The HMAC that computes the IV, already initialized with its key. */
  readonly start: ReturnType<typeof hmac.create>;
  readonly body: Uint8Array;
}

const DERIVED_KEYS = new WeakMap<ClusterKey, DerivedKeys>();

/** Derives separate keys for the IV and the cipher, so that neither reuses the signing key. */
function deriveKeys(key: ClusterKey): DerivedKeys {
  const known = DERIVED_KEYS.get(key);
  if (known !== undefined) return known;
  const of = (purpose: string) =>
    hmac(sha256, key.secret, Buffer.from(`hb: ${purpose} of a datagram`));
  const made = { start: hmac.create(sha256, of("start")), body: of("body") };
  DERIVED_KEYS.set(key, made);
  return made;
}

/** The number of bytes that encryption adds to a body. */
export const ENCRYPTION_OVERHEAD_BYTES = IV_LENGTH;

/**
 * Encrypts a datagram's body. The IV is derived from `body` and `header`. Each header is unique,
 * because it contains the sender, its generation and a sequence number.
 */
export function encryptDatagramBody(
  header: Uint8Array,
  body: Uint8Array,
  key: ClusterKey,
): Uint8Array {
  const { start: ivHmac, body: secret } = deriveKeys(key);
  const iv = ivHmac.clone().update(header).update(body).digest().subarray(0, IV_LENGTH);
  return Buffer.concat([iv, runCipher(createCipheriv(CIPHER, secret, iv), body)]);
}

/** Decrypts a body. The caller must have verified the datagram's signature. */
export const decryptDatagramBody = (body: Uint8Array, key: ClusterKey): Uint8Array =>
  runCipher(
    createDecipheriv(CIPHER, deriveKeys(key).body, body.subarray(0, IV_LENGTH)),
    body.subarray(IV_LENGTH),
  );

/**
 * Encrypts or decrypts `bytes`. `final()` returns no data in CTR mode, but must be called because
 * Deno otherwise never frees the cipher.
 */
function runCipher(cipher: ReturnType<typeof createCipheriv>, bytes: Uint8Array): Uint8Array {
  const result = cipher.update(bytes);
  cipher.final();
  return result;
}
