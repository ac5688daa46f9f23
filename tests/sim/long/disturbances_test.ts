/** A sample of the load `disturbances` that includes each service and each safeguard. */
import { assertEquals } from "@std/assert";
import { simulateSeed } from "../run/simulate.ts";

for (const seed of [0, 4, 7, 10, 17, 20]) {
  Deno.test(`simulator: the disturbances of seed ${seed} cause no needless stop`, () => {
    const { summary, violation } = simulateSeed(seed, "disturbances");
    assertEquals(violation, null, summary);
  });
}
