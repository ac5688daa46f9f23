/** Keepalives that refer to an earlier one, and whether two say the same. */
import type { Millis } from "../../model/mod.ts";
import type { Heartbeat, Message, ShortHeartbeat } from "./message.ts";

/** A keepalive that was sent with all that it says. */
export interface Whole {
  /** The sequence number of its first datagram. */
  readonly seq: number;
  /** The sender's clock. */
  readonly at: Millis;
  readonly keepalive: Heartbeat;
}

/**
 * After this time all is said anew, for nodes that have missed it and cannot ask. Until then the datagrams
 * of the whole one are kept (`long_messages.ts`).
 */
const REFERRED_FOR: Millis = 5000;

/** What `message` says by referring to `whole`. Null: it says something else, or must be said with all. */
export function beatOf(message: Message, at: Millis, whole: Whole | null): ShortHeartbeat | null {
  const isRest = message.kind === "keepalive" && whole !== null &&
    at < whole.at + REFERRED_FOR && saysTheSame(message, whole.keepalive);
  if (!isRest) return null;
  const { hears, listening, lent } = message;
  return {
    kind: "beat",
    as: whole.seq,
    hears: hears.map(({ seq }) => seq),
    listening: Math.floor(listening),
    lent: lent === null ? null : Math.floor(lent),
  };
}

/** The inverse. Null: no hb says that. */
export function keepaliveOf(
  { hears, listening, lent }: ShortHeartbeat,
  whole: Whole,
): Heartbeat | null {
  const { keepalive } = whole;
  if (hears.length !== keepalive.hears.length) return null;
  const heard = keepalive.hears.map((each, at) => ({ ...each, seq: hears[at] ?? each.seq }));
  return { ...keepalive, listening, lent, hears: heard };
}

/** Numbers that differ in every keepalive. */
const COUNTING = new Set(["seq", "listening", "lent"]);

/** Whether two messages differ in such numbers only. */
export function saysTheSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (!isObject(one) || !isObject(other)) return false;
  const keys = Object.keys(one);
  return keys.length === Object.keys(other).length &&
    keys.every((key) =>
      COUNTING.has(key) ? typeof one[key] === typeof other[key] : saysTheSame(one[key], other[key])
    );
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null;
