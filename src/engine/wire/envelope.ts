/**
 * The signed datagram format.
 *
 *     "HB" form | key id | HMAC-SHA256 (32 bytes) | cluster | sender
 *               | generation u64 | seq u64 | part u16 | parts u16 | body
 *
 * Strings are prefixed with a length byte. The HMAC (RFC 2104) covers everything but itself. It is
 * verified before any field is trusted; the names are read first only to tell another cluster's
 * traffic from a forgery.
 *
 * `form` is 1, or 2 if the body is encrypted (`secret_body.ts`). Every node reads both, so
 * encryption can be enabled one node at a time.
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import { assert, ok, refuse, type Result } from "../../base/mod.ts";
import {
  type ClusterKey,
  type ClusterKeys,
  MAX_GENERATION,
  type NodeName,
} from "../../model/mod.ts";
import type { MessageDecodeErrorKind } from "./addressed_message.ts";
import {
  decryptDatagramBody,
  encryptDatagramBody,
  ENCRYPTION_OVERHEAD_BYTES,
} from "./secret_body.ts";
import { RELAY_HEADER_LENGTH } from "./relayed.ts";

export interface AuthenticatedDatagramEnvelope extends DatagramEnvelope {
  /**
   * The first 32 bits of the datagram's signature. They tell apart two different datagrams that
   * have the same sequence number.
   */
  readonly mark: number;
}

export interface DatagramEnvelope {
  readonly cluster: string;
  readonly from: NodeName;
  readonly generation: number;
  readonly seq: number;
  /** The zero-based index of this fragment among the message's `parts`. */
  readonly part: number;
  readonly parts: number;
  readonly body: Uint8Array;
}

/** Why a datagram was discarded. Each reason has its own counter. */
export type DatagramRejectionReason =
  | "foreignProtocol"
  | "truncated"
  | "oversized"
  | "foreignCluster"
  | "unknownKey"
  | "badSignature"
  | "unknownNode"
  | "replayed"
  | "unproven"
  | MessageDecodeErrorKind;

/**
 * The largest IP packet that hb sends: the minimum MTU of IPv6 (RFC 8200), which tunnels also
 * carry.
 */
export const MAX_PACKET_BYTES = 1280;
const IPV6_AND_UDP_HEADERS = 40 + 8;

/**
 * The largest datagram body that hb accepts, in bytes. Older hb versions send bodies of this size.
 */
const BODY_LIMIT = 1200;

/** The largest valid datagram: a full body with the longest names and key ID. */
export const MAX_DATAGRAM_BYTES = RELAY_HEADER_LENGTH + 3 + 1 + 255 + 32 + 1 + 255 + 1 + 255 + 20 +
  ENCRYPTION_OVERHEAD_BYTES +
  BODY_LIMIT;

const MAGIC = [0x48, 0x42] as const;
const PLAIN = 1;
const SECRET = 2;
const MAC_LENGTH = 32;
const FIXED_LENGTH = 8 + 8 + 2 + 2;

const text = { encode: new TextEncoder(), decode: new TextDecoder("utf-8", { fatal: true }) };

/**
 * The largest body whose packet fits `MAX_PACKET_BYTES` even if it is encrypted, relayed and sent
 * over IPv6.
 */
export function datagramBodyCapacity(cluster: string, from: NodeName, key: ClusterKey): number {
  const texts = 3 + text.encode.encode(key.id + cluster + from).length;
  const header = MAGIC.length + 1 + texts + MAC_LENGTH + FIXED_LENGTH;
  return MAX_PACKET_BYTES - IPV6_AND_UDP_HEADERS - RELAY_HEADER_LENGTH - header -
    ENCRYPTION_OVERHEAD_BYTES;
}

/** Serializes and signs an envelope, and encrypts its body if `isSecret` is set. */
export function encodeAndSignDatagram(
  envelope: DatagramEnvelope,
  key: ClusterKey,
  isSecret = false,
): Uint8Array {
  const keyId = text.encode.encode(key.id);
  const cluster = text.encode.encode(envelope.cluster);
  const from = text.encode.encode(envelope.from);
  const isShort = [keyId, cluster, from].every(({ length }) => length <= 255);
  assert(isShort, "a name or key id that was read from a file fits its length byte");
  const formAt = MAGIC.length;
  const signedAt = formAt + 2 + keyId.length + MAC_LENGTH;
  const fixedAt = signedAt + 1 + cluster.length + 1 + from.length;
  const bodyAt = fixedAt + FIXED_LENGTH;
  const overhead = isSecret ? ENCRYPTION_OVERHEAD_BYTES : 0;
  const bytes = new Uint8Array(bodyAt + overhead + envelope.body.length);
  bytes.set(MAGIC);
  bytes.set([isSecret ? SECRET : PLAIN, keyId.length, ...keyId], formAt);
  bytes.set([cluster.length, ...cluster, from.length, ...from], signedAt);
  const view = new DataView(bytes.buffer);
  view.setBigUint64(fixedAt, BigInt(envelope.generation));
  view.setBigUint64(fixedAt + 8, BigInt(envelope.seq));
  view.setUint16(fixedAt + 16, envelope.part);
  view.setUint16(fixedAt + 18, envelope.parts);
  const { body } = envelope;
  bytes.set(
    isSecret ? encryptDatagramBody(bytes.subarray(signedAt, bodyAt), body, key) : body,
    bodyAt,
  );
  bytes.set(macOf(bytes, signedAt, key), signedAt - MAC_LENGTH);
  return bytes;
}

/**
 * Verifies and parses a datagram for `cluster` that is signed with one of `keys`, or returns why it
 * is rejected.
 */
export function verifyAndParseDatagram(
  bytes: Uint8Array,
  cluster: string,
  keys: ClusterKeys,
): Result<AuthenticatedDatagramEnvelope, DatagramRejectionReason> {
  if (bytes.length > MAX_DATAGRAM_BYTES) return refuse("oversized");
  if (MAGIC.some((byte, index) => bytes[index] !== byte)) return refuse("foreignProtocol");
  const form = bytes[MAGIC.length];
  if (form !== PLAIN && form !== SECRET) return refuse("foreignProtocol");
  const reader = new Reader(bytes, MAGIC.length + 1);
  const keyId = reader.text();
  const signature = reader.take(MAC_LENGTH);
  const signedAt = reader.at;
  const sentTo = reader.text();
  const from = reader.text();
  const fixed = reader.take(FIXED_LENGTH);
  if (keyId === null || signature === null || sentTo === null || from === null || fixed === null) {
    return refuse("truncated");
  }
  if (sentTo !== cluster) return refuse("foreignCluster");
  // During a key rotation, two keys may have the same ID.
  const named = keys.filter((known) => known.id === keyId);
  if (named.length === 0) return refuse("unknownKey");
  const key = named.find((each) => timingSafeEqual(signature, macOf(bytes, signedAt, each)));
  if (key === undefined) return refuse("badSignature");
  const view = new DataView(fixed.buffer, fixed.byteOffset);
  const [generation, seq] = [Number(view.getBigUint64(0)), Number(view.getBigUint64(8))];
  const body = bytes.subarray(reader.at);
  // Reject a generation or sequence number that is too large. This node copies both numbers into
  // its own heartbeats as an acknowledgement, so they would make its heartbeats invalid.
  const isGood = generation <= MAX_GENERATION && Number.isSafeInteger(seq) &&
    (form === PLAIN || body.length >= ENCRYPTION_OVERHEAD_BYTES);
  if (!isGood) return refuse("malformed");
  return ok({
    cluster,
    from: from as NodeName,
    generation,
    seq,
    part: view.getUint16(16),
    parts: view.getUint16(18),
    body: form === SECRET ? decryptDatagramBody(body, key) : body,
    mark: new DataView(signature.buffer, signature.byteOffset).getUint32(0),
  });
}

/**
 * Caches the initialized HMAC state of each key. Initialization is half the work of signing a short
 * datagram.
 */
const HMAC_STATES = new WeakMap<ClusterKey, ReturnType<typeof hmac.create>>();

/**
 * Datagrams of at least this many bytes use the native HMAC. It is slower to set up, but signs a
 * full datagram three times as fast.
 */
const MIN_NATIVE_HMAC_BYTES = 1000;

/** The HMAC of the whole datagram except the signature field. */
function macOf(bytes: Uint8Array, signedAt: number, key: ClusterKey): Uint8Array {
  let initialized = HMAC_STATES.get(key);
  if (initialized === undefined) {
    HMAC_STATES.set(key, initialized = hmac.create(sha256, key.secret));
  }
  const mac = bytes.length < MIN_NATIVE_HMAC_BYTES
    ? initialized.clone()
    : createHmac("sha256", key.secret);
  return mac
    .update(bytes.subarray(0, signedAt - MAC_LENGTH))
    .update(bytes.subarray(signedAt))
    .digest();
}

class Reader {
  constructor(readonly bytes: Uint8Array, public at: number) {}

  take(length: number): Uint8Array | null {
    if (this.at + length > this.bytes.length) return null;
    this.at += length;
    return this.bytes.subarray(this.at - length, this.at);
  }

  text(): string | null {
    const length = this.take(1)?.[0];
    const bytes = length === undefined ? null : this.take(length);
    if (bytes === null) return null;
    try {
      return text.decode.decode(bytes);
    } catch {
      return null;
    }
  }
}
