/** Tests cold starts: the report traffic of many nodes, and the status of a lone node. */
import "../../../support/pure.ts";
import { assertEquals, assertLess, assertMatch } from "@std/assert";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";
import { n1, ServiceRig } from "./service_rig.ts";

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

Deno.test("a lone node of three is a warning until initdead, and critical afterwards", () => {
  for (const more of [[], ['[[fence]]\nname = "power"\nagent = "fence_first"\nmonitor = "off"']]) {
    const rig = new ServiceRig({ nodes: 3, groups: ["web: vip nginx"], more });
    rig.start(n1);
    rig.run(rig.config.initdead / 2);
    assertMatch(rig.nagios(), /^CLUSTER WARN/);
    rig.run(rig.config.initdead);
    assertMatch(rig.nagios(), /^CLUSTER CRIT/);
  }
});
