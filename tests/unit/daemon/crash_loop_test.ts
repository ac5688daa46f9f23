/** Tests the crash-loop backoff, which delays a start depending on how the previous runs ended. */
import { assertEquals } from "@std/assert";
import { asInstant } from "../../../src/model/mod.ts";
import {
  computeCrashLoopStartDelay,
  type PreviousDaemonRunRecord,
} from "../../../src/daemon/state/crash_loop.ts";

/**
 * Simulates `runCount` daemon runs, and returns the start delay of each in seconds. Every run lasts
 * `duration` ms and ends with the reason `why`.
 */
function waits(runCount: number, duration: number, why: string | null): readonly number[] {
  const waited: number[] = [];
  let last: PreviousDaemonRunRecord | null = null;
  let now = 1_000_000;
  for (let run = 0; run < runCount; run++) {
    const { count, wait } = computeCrashLoopStartDelay(last, asInstant(now));
    waited.push(wait / 1000);
    last = { begun: asInstant(now + wait), count, why };
    now += wait + duration;
  }
  return waited;
}

Deno.test("if the daemon keeps failing to start, it retries immediately at first, then with exponential backoff up to 30 s", () => {
  assertEquals(waits(14, 200, "Cannot start"), [0, 0, 0, 0, 0, 0, 1, 2, 4, 8, 16, 30, 30, 30]);
});

Deno.test("if the daemon runs for several seconds before each crash or kill, it always restarts without a backoff delay", () => {
  assertEquals(new Set(waits(30, 10_000, "hb has a bug")), new Set([0]));
  assertEquals(new Set(waits(30, 2500, null)), new Set([0]));
});

Deno.test("if the daemon is repeatedly killed just after it starts, its restarts are delayed with exponential backoff", () => {
  assertEquals(waits(8, 300, null), [0, 0, 0, 0, 0, 0, 1, 2]);
});

Deno.test("killing the daemon during its restart backoff lengthens the next delay, unless the host has rebooted since", () => {
  const killed = { begun: asInstant(20_000), count: 9, why: null };
  assertEquals(computeCrashLoopStartDelay(killed, asInstant(10_000)), { count: 10, wait: 16_000 });
  assertEquals(
    computeCrashLoopStartDelay({ ...killed, begun: asInstant(99_000) }, asInstant(10_000)).wait,
    0,
  );
});
