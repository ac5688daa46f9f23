/**
 * What a datagram says, for those alone who have the key (`encrypt` of [cluster]).
 *
 *     the first 16 bytes of HMAC-SHA256(all that comes before the body, the body) | AES-256-CTR of the body
 *
 * The beginning is made of what is said, as in RFC 5297. So it never comes twice with another body, also not
 * from a machine that was put back to a snapshot, and nobody has to count it over a restart. The envelope's
 * own signature covers the whole.
 */
import { Buffer } from "node:buffer";
import { createCipheriv, createDecipheriv } from "node:crypto";
import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import type { Key } from "../../model/mod.ts";

const CIPHER = "aes-256-ctr";
const START_LENGTH = 16;

interface Derived {
  /** It has taken in its key already. */
  readonly start: ReturnType<typeof hmac.create>;
  readonly body: Uint8Array;
}

const KNOWN = new WeakMap<Key, Derived>();

/** Keys for this alone, so that no signature is ever a key's stream. */
function derived(key: Key): Derived {
  const known = KNOWN.get(key);
  if (known !== undefined) return known;
  const of = (purpose: string) =>
    hmac(sha256, key.secret, Buffer.from(`hb: ${purpose} of a datagram`));
  const made = { start: hmac.create(sha256, of("start")), body: of("body") };
  KNOWN.set(key, made);
  return made;
}

/** By so much a body grows. */
export const SECRET_OVERHEAD = START_LENGTH;

/** @param header what comes before the body; no two datagrams have the same. */
export function encryptBody(header: Uint8Array, body: Uint8Array, key: Key): Uint8Array {
  const { start: begun, body: secret } = derived(key);
  const start = begun.clone().update(header).update(body).digest().subarray(0, START_LENGTH);
  return Buffer.concat([start, ended(createCipheriv(CIPHER, secret, start), body)]);
}

/** The inverse; a body whose signature was good. */
export const decryptBody = (body: Uint8Array, key: Key): Uint8Array =>
  ended(
    createDecipheriv(CIPHER, derived(key).body, body.subarray(0, START_LENGTH)),
    body.subarray(START_LENGTH),
  );

/** `final` brings no byte more in this mode; without it Deno keeps the cipher for ever. */
function ended(cipher: ReturnType<typeof createCipheriv>, bytes: Uint8Array): Uint8Array {
  const result = cipher.update(bytes);
  cipher.final();
  return result;
}
