/** Tests cold starts: the report traffic of many nodes, and the status until the first start. */
import "../../../support/pure.ts";
import { assertEquals, assertLess, assertMatch } from "@std/assert";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";
import { n1, n2, ServiceRig } from "./service_rig.ts";
import type { NodeName } from "../../../../src/model/mod.ts";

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

const WEB = { groups: ["web: vip nginx prefer n1"] };
const STATELESS = { nginx: ['agent = "ocf:heartbeat:Dummy"', "stateless = true"] };

/** Whether the status of `nodes` was critical, in each millisecond until `isDone`. */
function criticalUntil(
  rig: ServiceRig,
  nodes: readonly NodeName[],
  isDone: () => boolean,
): readonly boolean[] {
  const seen = new Set<boolean>();
  const waited = rig.until(() => {
    if (isDone()) return true;
    for (const node of nodes) seen.add(rig.nagios(node).startsWith("CLUSTER CRIT"));
    return false;
  }, 5000);
  assertLess(waited ?? Infinity, Infinity);
  return [...seen];
}

Deno.test("a lone node of three is critical before and after initdead", () => {
  for (const more of [[], ['[[fence]]\nname = "power"\nagent = "fence_first"\nmonitor = "off"']]) {
    const rig = new ServiceRig({ nodes: 3, ...WEB, more });
    rig.start(n1);
    for (const millis of [0, rig.config.initdead / 2, rig.config.initdead]) {
      rig.run(millis);
      assertMatch(rig.nagios(), /^CLUSTER CRIT/);
    }
  }
});

Deno.test("after a power cut or a stop of all nodes, the status is critical until the service runs", () => {
  for (const [nodes, resource] of [[2, {}], [2, STATELESS], [3, {}]] as const) {
    for (const isClean of [false, true]) {
      const rig = new ServiceRig({ nodes, ...WEB, resource }).boot();
      for (const name of rig.names) {
        if (isClean) rig.sendInput(name, { kind: "leave" });
        else rig.cutPower(name, "the test");
      }
      rig.run(5000);
      for (const name of rig.names) rig.host(name).powered = true;
      rig.start(n1);
      const end = rig.now + 300;
      assertEquals(criticalUntil(rig, [n1], () => rig.now >= end), [true]);
      rig.kill(n1);
      rig.start(n1);
      rig.run(300);
      assertMatch(rig.nagios(), /^CLUSTER CRIT/, "a daemon restart does not end the cold start");
      rig.start(n2);
      assertEquals(criticalUntil(rig, [n1, n2], () => rig.nodesRunning("vip").length > 0), [true]);
    }
  }
});

Deno.test("a daemon restart in a serving cluster is critical on no node", () => {
  for (const [nodes, restarted] of [[1, n1], [2, n1], [2, n2], [3, n1], [3, n2]] as const) {
    const rig = new ServiceRig({ nodes, ...WEB }).boot();
    rig.kill(restarted);
    rig.start(restarted);
    const isOk = () => rig.names.every((name) => rig.nagios(name).startsWith("CLUSTER OK"));
    assertEquals(criticalUntil(rig, rig.names, isOk), [false], `${restarted} of ${nodes}`);
  }
});
