/**
 * Short heartbeats. An unchanged heartbeat is sent as a reference to the last full one, plus its
 * counters.
 */
import type { Millis } from "../../model/mod.ts";
import type { Heartbeat, Message, ShortHeartbeat } from "./message.ts";

/** A heartbeat that was sent in full, to which short heartbeats can refer. */
export interface Whole {
  /** The sequence number of its first datagram. */
  readonly seq: number;
  /** The sender's timestamp. */
  readonly at: Millis;
  readonly keepalive: Heartbeat;
}

/**
 * A full heartbeat is sent at least this often, for nodes that missed it and cannot request it. Its
 * datagrams stay available for retransmission that long.
 */
const REFERRED_FOR: Millis = 5000;

/**
 * Shortens `message` to a reference to `full`. Null if it is not an unchanged heartbeat, or a full
 * one is due.
 */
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

/**
 * Restores a heartbeat from its short form. Null if the number of echoes does not match the full
 * one.
 */
export function keepaliveOf(
  { hears, listening, lent }: ShortHeartbeat,
  whole: Whole,
): Heartbeat | null {
  const { keepalive } = whole;
  if (hears.length !== keepalive.hears.length) return null;
  const heard = keepalive.hears.map((each, at) => ({ ...each, seq: hears[at] ?? each.seq }));
  return { ...keepalive, listening, lent, hears: heard };
}

/** The counters that change in every heartbeat. */
const COUNTING = new Set(["seq", "listening", "lent"]);

/** Whether two messages are equal except for their counters. */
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
