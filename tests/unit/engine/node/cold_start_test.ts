/**
 * A cold start of many nodes, in which each node needs the reports of all the others at the same
 * time.
 */
import "../../../support/pure.ts";
import { assertEquals, assertLess } from "@std/assert";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

Deno.test("if 16 nodes start simultaneously, they send on average fewer than 8 report requests and 20 reports each", () => {
  const nodes = 16;
  const rig = new Rig(clusterConfig({ nodes, groups: ["web: vip nginx"] }));
  for (const name of rig.names) rig.start(name);
  rig.run(2000);
  assertEquals(rig.names.flatMap((name) => rig.runsOn(name)).sort(), ["nginx", "vip"]);
  const sent = (messageKind: string) =>
    rig.steps.flatMap(({ effects }) => effects)
      .filter((effect) => effect.kind === "send" && effect.messageKind === messageKind).length;
  assertLess(sent("want"), nodes * 8);
  assertLess(sent("report"), nodes * 20);
});
