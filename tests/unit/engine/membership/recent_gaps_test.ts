import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { RecentHeartbeatGaps } from "../../../../src/engine/membership/recent_gaps.ts";
import { asInstant } from "../../../../src/model/mod.ts";

const MINUTE = 60_000;
const at = (minutes: number) => asInstant(minutes * MINUTE);

/** The gaps of the last `count` minutes at minute `now`. */
const last = (gaps: RecentHeartbeatGaps, count: number, now: number) =>
  gaps.list(at(now)).slice(-count);

Deno.test("hb records the longest gap between heartbeats for each minute, and keeps the records for an hour", () => {
  const gaps = new RecentHeartbeatGaps();
  gaps.note(asInstant(1000), asInstant(2000));
  gaps.note(asInstant(2000), asInstant(4500));
  gaps.note(asInstant(4500), asInstant(5500));
  gaps.note(at(2.1), at(2.2));
  assertEquals(gaps.list(at(2.2)).length, 60);
  assertEquals(last(gaps, 4, 2.2), [0, 2500, 0, 6000]);
  assertEquals(last(gaps, 4, 3.5), [2500, 0, 6000, 0]);
  assertEquals(new Set(gaps.list(at(70))), new Set([0]));
});

Deno.test("if a heartbeat gap spans several minutes, each minute records how long the gap has lasted so far", () => {
  const gaps = new RecentHeartbeatGaps();
  gaps.note(at(10.5), at(12.25));
  assertEquals(last(gaps, 4, 12.25), [0, 30_000, 90_000, 105_000]);
  gaps.note(at(12.5), at(1000));
  assertEquals(gaps.list(at(1000)).map((gap) => gap > 0).includes(false), false);
});
