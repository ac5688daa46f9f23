/** Tests the estimate of a message's age from its sender's timestamp. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { asInstant, type Instant } from "../../../../src/model/mod.ts";
import {
  estimateMessageAge,
  type MinObservedPeerClockOffset,
} from "../../../../src/engine/membership/message_age.ts";

const rate = fc.double({ min: 0.95, max: 1.05, noNaN: true });
const gaps = fc.array(fc.double({ min: 1, max: 400, noNaN: true }), {
  minLength: 1,
  maxLength: 60,
});

/**
 * Simulates a series of messages, and returns the age that the receiver estimates for each. `gaps`
 * are the intervals between the messages, and `delayOf` gives each one's network delay.
 */
function ages(
  gaps: readonly number[],
  sender: number,
  receiver: number,
  delayOf: (index: number) => number,
): readonly number[] {
  let time = 0;
  let apart: MinObservedPeerClockOffset | null = null;
  return gaps.map((gap, index) => {
    time += gap;
    const now = asInstant((time + delayOf(index)) * receiver);
    const aged = estimateMessageAge(apart, 1_000_000 + time * sender, null, now);
    apart = aged.offset;
    return aged.age;
  });
}

Deno.test("a constant network delay adds nothing to a message's estimated age, even with a 5% clock rate error", async () => {
  await fc.assert(fc.property(gaps, rate, rate, (gaps, sender, receiver) => {
    const most = Math.max(...ages(gaps, sender, receiver, () => 5));
    assert(most < 0.001, `${most}`);
  }));
});

Deno.test("a delayed message's estimated age matches its delay, within the clock drift", async () => {
  await fc.assert(
    fc.property(gaps, rate, rate, fc.nat({ max: 5000 }), (gaps, sender, receiver, held) => {
      const all = ages(gaps, sender, receiver, (at) => at === gaps.length - 1 ? held : 0);
      const age = all.at(-1) ?? 0;
      if (gaps.length === 1) return assertEquals(age, 0, "the first cannot be dated");
      const last = gaps.at(-1) ?? 0;
      assert(age <= held * 1.06 + 0.001, `${age} of ${held}`);
      assert(age >= held * 0.75 - 0.25 * (last + held) - 0.001, `${age} of ${held} after ${last}`);
    }),
  );
});

Deno.test("estimateMessageAge keeps detecting a 2 s delay if several consecutive messages have that delay", () => {
  const late = ages(Array(60).fill(100), 1, 1, (at) => at < 10 ? 0 : 2000);
  assertEquals(late.slice(10, 15).every((age) => age > 1500), true);
});

Deno.test("if the sender's clock was paused, estimateMessageAge uses the acknowledgement in the message to correct its estimate", () => {
  const now = asInstant(10_000);
  const { offset } = estimateMessageAge(null, 5000, null, now);
  // The sender's clock was paused for 3 s.
  const later = asInstant(14_000);
  assertEquals(Math.round(estimateMessageAge(offset, 6000, null, later).age / 100), 25);
  const echoed = estimateMessageAge(offset, 6000, asInstant(13_950), later);
  assertEquals(echoed.age, 50);
  assertEquals(
    estimateMessageAge(echoed.offset, 6100, null, asInstant(14_100) as Instant).age <= 50,
    true,
  );
});
