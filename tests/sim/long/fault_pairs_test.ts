/** Checks where the resource runs after a permanent network fault and one further event. */
import { assert, assertEquals } from "@std/assert";
import { describePairCase, GUARANTEE_COLUMNS, samplePairCases } from "../generate/pair_cases.ts";
import { runFaultPair } from "../run/fault_pair.ts";

/**
 * The number of fault combinations that this test samples for each cluster type. To run all
 * combinations, use `deno task sim pairs`.
 */
const SAMPLED = 35;

for (const column of GUARANTEE_COLUMNS) {
  Deno.test(`simulator: hb's failover guarantees hold if a permanent network fault is followed by one more event (${column})`, () => {
    const cases = samplePairCases(column, SAMPLED);
    const runs = cases.map((one) => ({ ...runFaultPair(one), what: describePairCase(one) }));
    const wrong = runs.filter(({ violation }) => violation !== null);
    assertEquals(wrong.map(({ what, violation }) => `${what}: ${violation}`), []);
    assert(
      runs.filter(({ placed }) => placed).length > cases.length / 2,
      "too few cases could be set up",
    );
  });
}
