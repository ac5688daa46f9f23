/** Encodes a message and its header as JSON, and decodes and validates it. */
import * as v from "valibot";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { LEVEL, type Levels, type Millis, type Release, WHOLE } from "../../model/mod.ts";
import { reads, RELEASE_SAID } from "./levels.ts";
import {
  type Heartbeat,
  LIFE,
  MESSAGE,
  type Message,
  type NodeGeneration,
  phaseOnWire,
  type SentMessage,
  shortHeard,
} from "./message.ts";

/** A message and its header. */
export interface AddressedMessage<Kind extends SentMessage = Message> {
  /** The recipient's generation, which alone acts on the message. Null for a broadcast. */
  readonly to: NodeGeneration | null;
  /**
   * The sender's boot clock in whole milliseconds, from which the receiver estimates the message's
   * age.
   */
  readonly at: Millis;
  readonly message: Kind;
}

/**
 * Why a message cannot be decoded. The `unknown…` values indicate a newer hb, and `malformed` an
 * invalid message.
 */
export type Refusal = "malformed" | "unknownKind" | "unknownLevel";

/** A message that this version cannot decode. */
export interface Refused {
  readonly why: Refusal;
  /** The timestamp in the header. Null if the header is unreadable too. */
  readonly at: Millis | null;
  /**
   * The sender's version, if the message is a heartbeat of an unknown protocol level. Otherwise
   * null.
   */
  readonly release: Release | null;
}

/** The header fields. Like `release`, they have the same format in every protocol level. */
const HEADER = v.object({
  level: LEVEL,
  kind: v.string(),
  to: v.nullable(LIFE),
  at: WHOLE,
});

const KINDS: ReadonlySet<string> = new Set(
  MESSAGE.options.map(({ entries }) => entries.kind.literal),
);
const RELEASE_IN = v.object({ kind: v.literal("keepalive"), release: RELEASE_SAID });

const utf8 = { encode: new TextEncoder(), decode: new TextDecoder("utf-8", { fatal: true }) };

/** Encodes a message. `level` must be a protocol level that all recipients can read. */
export function encodeMessage(
  { to, at, message }: AddressedMessage<SentMessage>,
  level: number,
): Uint8Array {
  const changed = message.kind === "keepalive" ? keepaliveOnWire(message, level) : {};
  return utf8.encode.encode(JSON.stringify({ ...message, ...changed, level, to, at }));
}

const keepaliveOnWire = ({ phase, hears }: Heartbeat, level: number) => ({
  phase: phaseOnWire(phase),
  ...level < 2 ? {} : { hears: hears.map(shortHeard) },
});

/**
 * Decodes a message and validates every known field. One missing or invalid field rejects the whole
 * message.
 */
export function decodeMessage(
  bytes: Uint8Array,
  known: Levels,
): Result<AddressedMessage<SentMessage>, Refused> {
  let json: unknown;
  try {
    json = JSON.parse(utf8.decode.decode(bytes));
  } catch {
    return refuse({ why: "malformed", at: null, release: null });
  }
  const header = v.safeParse(HEADER, json);
  if (!header.success) return refuse({ why: "malformed", at: null, release: null });
  const { level, kind, to, at } = header.output;
  if (!reads(known, level)) {
    const told = v.safeParse(RELEASE_IN, json);
    return refuse({ why: "unknownLevel", at, release: told.success ? told.output.release : null });
  }
  if (!KINDS.has(kind)) return refuse({ why: "unknownKind", at, release: null });
  const parsed = v.safeParse(MESSAGE, json);
  if (!parsed.success) return refuse({ why: "malformed", at, release: null });
  return ok({ to, at, message: parsed.output });
}
