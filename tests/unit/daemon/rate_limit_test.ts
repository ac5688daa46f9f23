import { assertEquals } from "@std/assert";
import { RateLimit } from "../../../src/daemon/checks/probe/rate_limit.ts";
import type { Instant } from "../../../src/model/mod.ts";

const PASSED = { verdict: "passed", cause: null, detail: "" } as const;

/** Checks twice a second for two minutes, and returns the seconds in which hb warns. */
function warnings(rejects: (requests: readonly number[], now: number) => boolean): number[] {
  const [limit, requests] = [new RateLimit(), [] as number[]];
  const request = (now: Instant) => {
    requests.push(now);
    return limit.note({ ...PASSED, ...rejects(requests, now) && { isLimited: true } }, now);
  };
  return Array.from({ length: 240 }, (_, at) => at * 500 as Instant)
    .filter((now) => (limit.resultAt(now) ?? request(now)).verdict !== "passed")
    .map((now) => now / 1000);
}

Deno.test("a rate limit that only hb's own requests exceed raises no warning", () => {
  assertEquals(warnings((all, now) => all.filter((at) => at > now - 10_000).length > 10), []);
});

Deno.test("a server that rejects every request raises a warning, which ends after its recovery", () => {
  const seconds = warnings((_, now) => now < 60_000);
  assertEquals([seconds[0], seconds.at(-1), seconds.length], [22, 66.5, 90]);
});
