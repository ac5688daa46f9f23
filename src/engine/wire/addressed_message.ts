/** Encodes a message and its header as JSON, and decodes and validates it. */
import * as v from "valibot";
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  type HbReleaseInfo,
  type Millis,
  PROTOCOL_LEVEL_SCHEMA,
  type SupportedProtocolLevels,
  WHOLE_NUMBER_SCHEMA,
} from "../../model/mod.ts";
import { ADVERTISED_HB_VERSION_SCHEMA, supportsProtocolLevel } from "./levels.ts";
import {
  type DecodedPeerMessage,
  encodePhaseForWire,
  type FullHeartbeatMessage,
  MESSAGE_SCHEMA,
  NODE_GENERATION_SCHEMA,
  type NodeGeneration,
  toCompactEcho,
  type WireMessage,
} from "./message.ts";

/** A message and its header. */
export interface AddressedMessage<Kind extends WireMessage = DecodedPeerMessage> {
  /**
   * The recipient: a node and the generation of its daemon. All other daemons ignore the message.
   * Null for a broadcast.
   */
  readonly to: NodeGeneration | null;
  /**
   * The sender's boot clock in whole milliseconds, from which the receiver estimates the message's
   * age.
   */
  readonly at: Millis;
  readonly message: Kind;
}

/**
 * The reason why a message cannot be decoded. `unknownKind` and `unknownLevel` suggest that the
 * sender runs a newer hb. `malformed` means that the message is invalid.
 */
export type MessageDecodeErrorKind = "malformed" | "unknownKind" | "unknownLevel";

/** A message that this version cannot decode. */
export interface MessageDecodeError {
  readonly why: MessageDecodeErrorKind;
  /** The timestamp in the header. Null if the header is unreadable too. */
  readonly at: Millis | null;
  /**
   * The sender's hb release. It is set only if the message is a heartbeat in a protocol level that
   * this node does not support.
   */
  readonly release: HbReleaseInfo | null;
}

/**
 * The fields of the message header. Their format is the same in every protocol version, as is that
 * of a heartbeat's `release` field.
 */
const HEADER = v.object({
  level: PROTOCOL_LEVEL_SCHEMA,
  kind: v.string(),
  to: v.nullable(NODE_GENERATION_SCHEMA),
  at: WHOLE_NUMBER_SCHEMA,
});

const KINDS: ReadonlySet<string> = new Set(
  MESSAGE_SCHEMA.options.map(({ entries }) => entries.kind.literal),
);
const RELEASE_IN = v.object({
  kind: v.literal("keepalive"),
  release: ADVERTISED_HB_VERSION_SCHEMA,
});

const utf8 = { encode: new TextEncoder(), decode: new TextDecoder("utf-8", { fatal: true }) };

/** Encodes a message in the protocol version `level`, which all recipients must support. */
export function encodeMessage(
  { to, at, message }: AddressedMessage<WireMessage>,
  level: number,
): Uint8Array {
  const changed = message.kind === "keepalive" ? heartbeatOnWire(message, level) : {};
  return utf8.encode.encode(JSON.stringify({ ...message, ...changed, level, to, at }));
}

const heartbeatOnWire = ({ phase, hears }: FullHeartbeatMessage, level: number) => ({
  phase: encodePhaseForWire(phase),
  ...level < 2 ? {} : { hears: hears.map(toCompactEcho) },
});

/**
 * Decodes a message and validates every known field. One missing or invalid field rejects the whole
 * message.
 */
export function decodeMessage(
  bytes: Uint8Array,
  known: SupportedProtocolLevels,
): Result<AddressedMessage<WireMessage>, MessageDecodeError> {
  let json: unknown;
  try {
    json = JSON.parse(utf8.decode.decode(bytes));
  } catch {
    return refuse({ why: "malformed", at: null, release: null });
  }
  const header = v.safeParse(HEADER, json);
  if (!header.success) return refuse({ why: "malformed", at: null, release: null });
  const { level, kind, to, at } = header.output;
  if (!supportsProtocolLevel(known, level)) {
    const releaseInfo = v.safeParse(RELEASE_IN, json);
    return refuse({
      why: "unknownLevel",
      at,
      release: releaseInfo.success ? releaseInfo.output.release : null,
    });
  }
  if (!KINDS.has(kind)) return refuse({ why: "unknownKind", at, release: null });
  const parsed = v.safeParse(MESSAGE_SCHEMA, json);
  if (!parsed.success) return refuse({ why: "malformed", at, release: null });
  return ok({ to, at, message: parsed.output });
}
