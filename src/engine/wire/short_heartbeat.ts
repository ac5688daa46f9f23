/**
 * Compresses heartbeats. If only its counters have changed, a heartbeat is sent as those counters
 * and a reference to the last full heartbeat.
 */
import type { Millis } from "../../model/mod.ts";
import type {
  AbbreviatedHeartbeatMessage,
  DecodedPeerMessage,
  FullHeartbeatMessage,
} from "./message.ts";

/** A heartbeat that was sent in full, to which short heartbeats can refer. */
export interface ShortHeartbeatBaseline {
  /** The sequence number of the first datagram that carried the full heartbeat. */
  readonly seq: number;
  /** The sender's timestamp. */
  readonly at: Millis;
  readonly keepalive: FullHeartbeatMessage;
}

/**
 * The longest interval between two full (uncompressed) heartbeats. A node that missed one and
 * cannot request a retransmission recovers with the next. The sender also keeps each full heartbeat
 * this long for retransmission.
 */
const FULL_HEARTBEAT_INTERVAL: Millis = 5000;

/**
 * Compresses a heartbeat to its counters and a reference to the last full heartbeat. Returns null
 * if the message must be sent in full:
 * - The message is not a heartbeat.
 * - A field other than the counters has changed.
 * - The periodic full heartbeat is due.
 */
export function toShortHeartbeat(
  message: DecodedPeerMessage,
  at: Millis,
  full: ShortHeartbeatBaseline | null,
): AbbreviatedHeartbeatMessage | null {
  const isUnchanged = message.kind === "keepalive" && full !== null &&
    at < full.at + FULL_HEARTBEAT_INTERVAL &&
    equalsIgnoringHeartbeatCounters(message, full.keepalive);
  if (!isUnchanged) return null;
  const { hears, listening, lent } = message;
  return {
    kind: "beat",
    as: full.seq,
    hears: hears.map(({ seq }) => seq),
    listening: Math.floor(listening),
    lent: lent === null ? null : Math.floor(lent),
  };
}

/**
 * Restores a heartbeat from its short form. Null if the short form does not list the same number of
 * peers as the full heartbeat.
 */
export function expandShortHeartbeat(
  { hears, listening, lent }: AbbreviatedHeartbeatMessage,
  full: ShortHeartbeatBaseline,
): FullHeartbeatMessage | null {
  const { keepalive } = full;
  if (hears.length !== keepalive.hears.length) return null;
  const echoes = keepalive.hears.map((each, at) => ({ ...each, seq: hears[at] ?? each.seq }));
  return { ...keepalive, listening, lent, hears: echoes };
}

/** The counters that change in every heartbeat. */
const COUNTER_FIELDS = new Set(["seq", "listening", "lent"]);

/** Returns true if two messages are equal, ignoring the counters that change in every heartbeat. */
export function equalsIgnoringHeartbeatCounters(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (!isObject(one) || !isObject(other)) return false;
  const keys = Object.keys(one);
  return keys.length === Object.keys(other).length &&
    keys.every((key) =>
      COUNTER_FIELDS.has(key)
        ? typeof one[key] === typeof other[key]
        : equalsIgnoringHeartbeatCounters(one[key], other[key])
    );
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null;
