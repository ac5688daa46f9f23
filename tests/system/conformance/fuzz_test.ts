/**
 * hb must plan random clusters as crm_simulate does. The test is skipped if crm_simulate is not
 * installed.
 */
import { assertEquals } from "@std/assert";
import { fuzzAgainstPacemaker } from "../../contracts/conformance/fuzz.ts";
import { HAS_CRM_SIMULATE } from "./installed.ts";

const SEEDS = Array.from({ length: 150 }, (_, at) => at + 1);

Deno.test({
  name: `hb matches crm_simulate 2.1.5 (pacemaker-cli-utils) on ${SEEDS.length} random clusters`,
  ignore: !HAS_CRM_SIMULATE,
  fn: async () => {
    const printed: string[] = [];
    const { compared } = await fuzzAgainstPacemaker(SEEDS, true, (text) => printed.push(text));
    assertEquals(printed.join("\n\n"), "");
    assertEquals(compared > SEEDS.length / 2, true);
  },
});
