/** A sample of the load `disturbances` that includes each cluster layout and each service. */
import { assertEquals } from "@std/assert";
import { simulateSeed } from "../run/simulate.ts";

for (const seed of [0, 5, 10, 13, 19, 20, 27]) {
  Deno.test(`simulator: the disturbances of seed ${seed} cause no needless stop`, () => {
    const { summary, violation } = simulateSeed(seed, "disturbances");
    assertEquals(violation, null, summary);
  });
}
