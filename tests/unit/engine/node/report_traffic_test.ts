/**
 * Tests that nodes avoid needless full reports. A full report of many resources takes hundreds of
 * datagrams, which delay heartbeats.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asNodeName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { LossyRig } from "./lossy_rig.ts";
import { Rig } from "./rig.ts";

const [N1, N2, N3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];
const alone = Array.from({ length: 20 }, (_, index) => `r${index}`);
const config = (nodes: number) => clusterConfig({ nodes, alone, defaults: ['monitor = "off"'] });

const fullReports = (rig: Rig, name = N1) =>
  rig.messagesSentBy(name).filter((message) => message.kind === "report" && message.base === 0)
    .length;

const setAttribute = (rig: Rig, value: number) =>
  rig.sendRequest(N1, {
    kind: "attribute",
    node: N1,
    name: "a",
    value: `${value}`,
    scope: "reboot",
  });

/**
 * Returns a cluster in which n2 has missed one incremental report from n1. Such a report contains
 * only changes. All later messages from n1 arrive `delay` ms late.
 */
function missOneReport(delay: number, isAnswerLost = false): LossyRig {
  const rig = LossyRig.started(config(2), 3000);
  rig.network.deliveryDelays = (from) => [from === N1 ? delay : 1];
  rig.run(1000);
  rig.steps.length = 0;
  rig.network.deliveryDelays = (from) => from === N1 ? [] : [1];
  setAttribute(rig, 0);
  rig.network.deliveryDelays = (from) => {
    const isAnswer = from === N1 && isAnswerLost && fullReports(rig) === 1;
    const isSameStep = rig.steps.at(-1)?.effects.filter(({ kind }) => kind === "send").length! > 2;
    return isAnswer && isSameStep ? [] : [from === N1 ? delay : 1];
  };
  for (let value = 1; value <= 30; value += 1) {
    rig.run(20);
    setAttribute(rig, value);
  }
  rig.run(1000);
  return rig;
}

const attributeOnN2 = (rig: Rig) =>
  rig.daemons.get(N2)!.node.clusterState(rig.now).nodes.find(({ name }) => name === N1)?.attributes
    .a;

Deno.test("if a peer requests a full report again while the report is in transit, the node does not send it twice", () => {
  const rig = missOneReport(250);
  assert(rig.messagesSentBy(N2).filter(({ kind }) => kind === "want").length > 2);
  assertEquals([fullReports(rig), attributeOnN2(rig)], [1, "30"]);
});

Deno.test("a lost full report is sent again", () => {
  const rig = missOneReport(250, true);
  assertEquals([fullReports(rig), attributeOnN2(rig)], [2, "30"]);
});

Deno.test("while a node has no peer online, it sends only heartbeats and no reports", () => {
  const rig = new Rig(config(3));
  rig.start(N1);
  rig.run(3000);
  assertEquals(new Set(rig.messagesSentBy(N1).map(({ kind }) => kind)), new Set(["keepalive"]));
  rig.start(N2);
  rig.start(N3);
  rig.run(3000);
  assertEquals(rig.names.flatMap((name) => rig.runsOn(name)).length, alone.length);
});
