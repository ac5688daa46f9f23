/** Tests the pauses of the lab's waits, on a model of the clock. */
import { assert, assertEquals, assertLess } from "@std/assert";
import { pauseAfter } from "../../../src/cli/demo/lab/until.ts";

/** Returns the start of each check in a wait of one minute. */
function checksOf(cost: number): number[] {
  const starts = [];
  for (let now = 0; now < 60_000; now += cost + pauseAfter(cost, now + cost)) starts.push(now);
  return starts;
}

Deno.test("a long wait spends little of its time in checks", () => {
  for (const [cost, share] of [[3, 0.11], [20, 0.11], [310, 0.26]] as const) {
    assertLess(checksOf(cost).length * cost / 60_000, share);
  }
});

Deno.test("a check of memory keeps its resolution", () => {
  assertEquals([pauseAfter(0.1, 0), pauseAfter(0.1, 60_000)], [10, 10]);
});

Deno.test("a pause prolongs a wait by at most a half, and by at most a second", () => {
  for (const waited of [20, 300, 5000, 60_000]) {
    assert(pauseAfter(400, waited) <= Math.min(waited / 2, 1000));
  }
});
