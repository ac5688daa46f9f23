/**
 * Tests that all members of a healthy group run again after a short network partition, and after a
 * resource cleanup.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asNodeName, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { LossyRig } from "./lossy_rig.ts";

const MEMBERS = ["fs", "server", "ip"];
const NODES = ["n1", "n2", "n3"].map(asNodeName);

/**
 * Starts a three-node cluster whose stops are slow, so that the DC sees each intermediate state.
 */
function cluster(preferred: NodeName, seed: number): LossyRig {
  const groups = [`nfs: ${MEMBERS.join(" ")} prefer ${preferred}`];
  const agents = { slowestStart: 40, slowestStop: 900, startFails: 0 };
  const rig = new LossyRig(clusterConfig({ nodes: 3, groups }), seed, agents);
  for (const name of NODES) rig.start(name);
  return rig;
}

const instanceCounts = (rig: LossyRig): readonly number[] =>
  MEMBERS.map((id) => rig.activeNodesOf(id).length);

const orderedStops = (rig: LossyRig): readonly string[] =>
  NODES.flatMap((name) => rig.reports(name)).flatMap((event) =>
    event.kind === "action" && event.action === "stop" ? `${event.resource} on ${event.node}` : []
  );

Deno.test("if a network partition outlasts the lease but ends before deadtime, every group member runs again afterwards", () => {
  for (const active of NODES) {
    for (const fraction of [0.72, 0.8, 0.88]) {
      const rig = cluster(active, 2);
      rig.run(4000);
      for (const peer of NODES) if (peer !== active) rig.partition(active, peer);
      rig.run(rig.config.deadtime * fraction);
      rig.network.heal();
      rig.run(8000);
      assertEquals(instanceCounts(rig), [1, 1, 1], `${active}, ${fraction} of deadtime`);
    }
  }
});

/**
 * Returns a cluster in which the group's second member has failed to start on every node, and the
 * cause has been fixed since.
 */
function failedEverywhere(preferred: NodeName): LossyRig {
  const rig = cluster(preferred, 1);
  for (const name of NODES) rig.host(name).agentFaults.set("start server", "fails");
  rig.run(12_000);
  assertEquals(instanceCounts(rig), [1, 0, 0]);
  for (const name of NODES) rig.host(name).agentFaults.clear();
  rig.steps.length = 0;
  return rig;
}

const CLEANUP = { kind: "cleanup", resource: null, node: null } as const;

Deno.test("if a group is only partly running, a cleanup starts the remaining members without stopping the running member", () => {
  for (const preferred of NODES) {
    for (const requestedOn of NODES) {
      const rig = failedEverywhere(preferred);
      assertEquals(rig.sendRequest(requestedOn, CLEANUP), null);
      rig.run(1000);
      const context = `prefers ${preferred}, cleanup on ${requestedOn}`;
      assertEquals([orderedStops(rig), instanceCounts(rig)], [[], [1, 1, 1]], context);
    }
  }
});

Deno.test("if the node that runs part of a failed group never receives the cleanup, the whole group starts on another node", () => {
  const rig = NODES.values().map(failedEverywhere)
    .find((each) => each.activeNodesOf("fs")[0] !== each.leader);
  assert(rig !== undefined, "the DC is always the active node");
  const [active] = rig.activeNodesOf("fs");
  rig.loses = (_from, to, message) =>
    to === active && (message === null || message.kind === "report");
  rig.sendRequest(rig.leader, CLEANUP);
  rig.run(rig.config.deadtime + 3000);
  assertEquals(instanceCounts(rig), [1, 1, 1]);
  assert(rig.activeNodesOf("server")[0] !== active);
});

Deno.test("if a failed group is cleaned up just after the DC has sent a stop action, all its members run afterwards", () => {
  const rig = failedEverywhere(asNodeName("n1"));
  rig.sendRequest(rig.leader, { ...CLEANUP, node: asNodeName("n1") });
  assert(rig.until(() => orderedStops(rig).length > 0, 1000) !== null);
  rig.sendRequest(rig.leader, CLEANUP);
  rig.run(4000);
  assertEquals(instanceCounts(rig), [1, 1, 1]);
});
