/**
 * How old a message is when it arrives. Messages may be delayed on their way, or kept back by an
 * attacker. An old one is no sign of life.
 *
 *     offset = this clock − the sender's clock in the message = clock difference + time on the way
 *     age    = offset − the least offset of late
 *
 * The least offset may rise slowly, because clocks differ in pace. It rises at once where an echo
 * shows that the message is younger, as after a pause in which the sender's clock stood still.
 */
import { type Instant, type Millis, since } from "../../model/mod.ts";
import type { Received } from "../wire/mod.ts";

export interface ClockOffset {
  readonly least: Millis;
  readonly notedAt: Instant;
}

/** How fast two clocks may drift apart: each is wrong by a twentieth at most. */
const DRIFT = 0.12;

export interface MessageAge {
  readonly age: Millis;
  readonly offset: ClockOffset | null;
}

/**
 * @param before null: this is the first message of that life.
 * @param at the sender's clock in the message.
 * @param youngerThan when this node sent the message that this one echoes; null: it echoes none.
 */
export function ageOf(
  before: ClockOffset | null,
  at: Millis,
  youngerThan: Instant | null,
  now: Instant,
): MessageAge {
  const offset = now - at;
  const grown = before === null ? offset : before.least + DRIFT * since(before.notedAt, now);
  const byClock = offset - Math.min(offset, grown);
  const age = youngerThan === null ? byClock : Math.min(byClock, since(youngerThan, now));
  return { age, offset: { least: offset - age, notedAt: now } };
}

/** Copies, and parts of a long message that is not complete, are no sign of life. */
export const isSignOfLife = ({ first, refused, at }: Received): boolean =>
  first && (at !== null || refused !== null);
