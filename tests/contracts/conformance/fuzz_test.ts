/**
 * hb must plan random clusters as crm_simulate does. The test is skipped if crm_simulate is not
 * installed.
 */
import { assertEquals } from "@std/assert";
import { fuzz } from "./fuzz.ts";
import { HAS_CRM_SIMULATE } from "./installed.ts";

const SEEDS = Array.from({ length: 150 }, (_, at) => at + 1);

Deno.test({
  name: `hb matches crm_simulate 2.1.5 (pacemaker-cli-utils) on ${SEEDS.length} random clusters`,
  ignore: !HAS_CRM_SIMULATE,
  fn: async () => {
    const told: string[] = [];
    const { compared } = await fuzz(SEEDS, true, (text) => told.push(text));
    assertEquals(told.join("\n\n"), "");
    assertEquals(compared > SEEDS.length / 2, true);
  },
});
