/** Plants a bug in each rule of the safety argument. */
import { assertDetected } from "../regressions/regression.ts";
import { RULE_BUGS } from "../regressions/safety.ts";

for (const one of RULE_BUGS) {
  Deno.test(`${one.rule}: a test detects that ${one.bug}`, () => assertDetected(one));
}
