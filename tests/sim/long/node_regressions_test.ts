/** Brings back each past bug in membership, elections, messaging and daemon restarts. */
import { NODE_REGRESSIONS } from "../regressions/node.ts";
import { assertDetected } from "../regressions/regression.ts";

for (const regression of NODE_REGRESSIONS) {
  Deno.test(`a test detects the past bug that ${regression.bug}`, () => assertDetected(regression));
}
