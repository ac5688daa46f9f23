/** hb must decide on random clusters as crm_simulate does, if that is installed. */
import { assertEquals } from "@std/assert";
import { fuzz } from "./fuzz.ts";
import { HAS_CRM_SIMULATE } from "./installed.ts";

const SEEDS = Array.from({ length: 150 }, (_, at) => at + 1);

Deno.test({
  name: `${SEEDS.length} random clusters, as crm_simulate 2.1.5 (pacemaker-cli-utils) has them`,
  ignore: !HAS_CRM_SIMULATE,
  fn: async () => {
    const told: string[] = [];
    const { compared } = await fuzz(SEEDS, true, (text) => told.push(text));
    assertEquals(told.join("\n\n"), "");
    assertEquals(compared > SEEDS.length / 2, true);
  },
});
