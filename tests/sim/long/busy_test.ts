/**
 * Tests that a busy host is not declared dead, as long as each of its stalls is shorter than its
 * lease.
 */
import { assertEquals } from "@std/assert";
import { generateFocusedRun } from "../generate/focused.ts";
import { executeRun } from "../run/execute.ts";

for (let seed = 1; seed <= 8; seed += 1) {
  Deno.test(`simulator: busy hosts cause no false node death and no resource stop (seed ${seed})`, () => {
    const { summary, violation, log } = executeRun(generateFocusedRun(seed, "busy"), {
      logging: true,
    });
    assertEquals(violation, null, summary);
    assertEquals(
      log.filter((line) =>
        /Node declared dead: \S+ \(no heartbeat for|Stopping resources|Node stalled/.test(line)
      ),
      [],
    );
  });
}
