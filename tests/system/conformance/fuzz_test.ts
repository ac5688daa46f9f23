/**
 * Compares hb's decisions with those of crm_simulate on random clusters. The test is skipped if
 * crm_simulate is not installed.
 *
 * No cluster may have a violation (see `violationsOf`). hb does not promise Pacemaker's choices, and
 * the random clusters are full of ties and conflicts, so many plans differ. Those differences are
 * not judged one by one. The floor only detects a change that makes hb agree less often.
 */
import { assert, assertEquals } from "@std/assert";
import { describeMismatch, fuzzAgainstPacemaker } from "../../contracts/conformance/fuzz.ts";
import { HAS_CRM_SIMULATE } from "./installed.ts";

const SEEDS = Array.from({ length: 150 }, (_, at) => at + 1);

/** The number of these clusters in which all decisions must agree. */
const FLOOR = 85;

Deno.test({
  name:
    `on ${SEEDS.length} random clusters, hb fences as crm_simulate does, overlooks no resource and starts none twice`,
  ignore: !HAS_CRM_SIMULATE,
  fn: async () => {
    const { compared, mismatches } = await fuzzAgainstPacemaker(SEEDS, true);
    const violating = mismatches.filter(({ violations }) => violations.length > 0);
    assertEquals(violating.map(describeMismatch).join("\n\n"), "");
    const agreeing = compared - mismatches.length;
    assert(agreeing >= FLOOR, `the decisions agree in only ${agreeing} of ${compared} clusters`);
  },
});
