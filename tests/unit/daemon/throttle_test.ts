/** Tests the rate limiter, which delays requests that exceed the rate. */
import { assertEquals } from "@std/assert";
import { asInstant } from "../../../src/model/mod.ts";
import { BlockingRateLimiter } from "../../../src/daemon/http/throttle.ts";

Deno.test("the rate limiter lets a burst of requests through, delays further ones, and allows a new burst after an idle period", () => {
  const throttle = new BlockingRateLimiter(10, 3);
  const take = (...times: readonly number[]) => times.map((now) => throttle.take(asInstant(now)));
  assertEquals(take(0, 0, 0, 0, 0, 50), [0, 0, 0, 100, 200, 250]);
  assertEquals(take(10_000, 10_000, 10_000, 10_000), [0, 0, 0, 100]);
  assertEquals(take(10_200, 10_300, 10_400), [0, 0, 0]);
});
