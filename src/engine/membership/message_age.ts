/**
 * Estimates how old a message is on arrival, without synchronized clocks. The network or an
 * attacker can delay a message, and an old message does not prove that its sender is still alive.
 *
 *     offset = local clock − sender's timestamp = clock difference + transit time
 *     age    = offset − smallest recent offset
 *
 * The smallest offset may rise slowly, to allow for clock drift. It can also jump. A message cannot
 * be older than the message from this node that it acknowledges. If the estimate contradicts this,
 * the smallest offset is corrected immediately. This happens, for example, after the sender's clock
 * was paused.
 */
import { type Instant, type Millis, millisBetween } from "../../model/mod.ts";
import type { ReceivedDatagram } from "../wire/mod.ts";

export interface MinObservedPeerClockOffset {
  readonly least: Millis;
  readonly notedAt: Instant;
}

/** The maximum relative drift of two clocks that each run within 5% of real time. */
const MAX_DRIFT = 0.12;

export interface MessageAgeEstimate {
  readonly age: Millis;
  readonly offset: MinObservedPeerClockOffset | null;
}

/**
 * Returns the message's age, and a new estimate of the offset between the sender's clock and the
 * local clock.
 * @param before the previous estimate, or null for the first message of the sender's generation.
 * @param at the sender's timestamp in the message.
 * @param echoedSentAt the local time at which this node sent the message that is being
 * acknowledged. Null if the received message acknowledges nothing.
 */
export function estimateMessageAge(
  before: MinObservedPeerClockOffset | null,
  at: Millis,
  echoedSentAt: Instant | null,
  now: Instant,
): MessageAgeEstimate {
  const offset = now - at;
  const grown = before === null
    ? offset
    : before.least + MAX_DRIFT * millisBetween(before.notedAt, now);
  const byClock = offset - Math.min(offset, grown);
  const age = echoedSentAt === null ? byClock : Math.min(byClock, millisBetween(echoedSentAt, now));
  return { age, offset: { least: offset - age, notedAt: now } };
}

/**
 * Returns true if the datagram proves that its sender is alive. Duplicates and fragments of an
 * incomplete message do not count.
 */
export const provesSenderAlive = ({ first, refused, at }: ReceivedDatagram): boolean =>
  first && (at !== null || refused !== null);
