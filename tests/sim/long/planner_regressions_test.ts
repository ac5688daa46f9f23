/** Brings back each past bug in the planner. */
import { PLANNER_REGRESSIONS } from "../regressions/planner.ts";
import { assertDetected } from "../regressions/regression.ts";

for (const regression of PLANNER_REGRESSIONS) {
  Deno.test(`a test detects the past bug that ${regression.bug}`, () => assertDetected(regression));
}
