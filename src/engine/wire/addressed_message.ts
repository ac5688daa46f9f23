/** A message and its header, as bytes and back; and why a message is not understood. */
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
  /** The life that it is for, which alone acts on it; null: every node. */
  readonly to: NodeGeneration | null;
  /** The sender's boot clock, in whole milliseconds: words grow old by it. */
  readonly at: Millis;
  readonly message: Kind;
}

/** `unknown…`: a newer hb has written it. `malformed`: no hb should have. */
export type Refusal = "malformed" | "unknownKind" | "unknownLevel";

/** A message that is not understood. */
export interface Refused {
  readonly why: Refusal;
  /** From its header; null: not even that is understood. */
  readonly at: Millis | null;
  /** From a keepalive of a level that is not known; null: it is no such keepalive. */
  readonly release: Release | null;
}

/** Beside the message's own fields; of the same form in every level, as `release` is. */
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

/** @param level one that all its readers know. */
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

/** Checks every field that it knows. A message that lacks one is refused as a whole. */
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
