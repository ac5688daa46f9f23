/**
 * A node that resumes after a stall stops its resources, and then waits for heartbeats before it
 * starts any.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { Random } from "../../../../src/base/mod.ts";
import type { NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "../../../unit/engine/node/rig.ts";

const SLOW = { slowestStart: 50, slowestStop: 9000, startFails: 0 };

function settled(nodes: number, seed: number, temper?: typeof SLOW): Rig {
  const rig = new Rig(clusterConfig({ nodes, ...WEB }), seed, temper);
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  return rig;
}

const activeNodeOf = (rig: Rig): NodeName => rig.names.find((name) => rig.runsOn(name).length > 0)!;

/**
 * Runs `play` and returns every start of a resource that was already active on another node. A
 * start is not counted if that other node was paused or was stopping its resources.
 */
function duplicateStartsDuring(rig: Rig, play: () => void): readonly string[] {
  const found: string[] = [];
  const keeps = (name: NodeName) => {
    const daemon = rig.daemons.get(name);
    return daemon?.paused === false && daemon.node.snapshot(rig.now).phase !== "releasing";
  };
  rig.onAgent = (name, { action, resource: { id } }, outcome) => {
    if (action !== "start" || outcome === null) return;
    const others = rig.names.filter((other) =>
      other !== name && rig.host(other).running.has(id) && keeps(other)
    );
    if (others.length > 0) found.push(`${id} on ${name} beside ${others.join()} at ${rig.now}`);
  };
  play();
  return found;
}

Deno.test("after a long pause in a two-node cluster, a node starts no resource that its peer runs, even if stops are slow", () => {
  for (let seed = 1; seed <= 10; seed += 1) {
    const rig = settled(2, seed, SLOW);
    const pausedNode = activeNodeOf(rig);
    rig.pause(pausedNode);
    rig.run(10_000);
    const found = duplicateStartsDuring(rig, () => {
      rig.resume(pausedNode);
      assert(
        rig.until(() => rig.runsOn(pausedNode).length === 0, 20_000) !== null,
        "the node has not stopped its resources",
      );
      rig.run(10_000);
    });
    assertEquals(found, [], `seed ${seed}`);
  }
});

Deno.test("if a daemon is paused for almost initdead while its only peer is offline, it stops its resources when it resumes", () => {
  const rig = settled(2, 1);
  const pausedNode = activeNodeOf(rig);
  const other = rig.names.find((name) => name !== pausedNode)!;
  rig.crash(other);
  rig.run(5000);
  rig.pause(pausedNode);
  rig.run(50);
  rig.start(other);
  // The restarted peer receives no heartbeat from the paused node, so it takes over after initdead
  // (5 s). Resume the paused node shortly before that.
  rig.run(4500);
  rig.steps.length = 0;
  rig.resume(pausedNode);
  assert(
    rig.reports(pausedNode).some(({ kind }) => kind === "releasing"),
    "the node keeps its resources",
  );
});

Deno.test("in a two-node cluster with the peer offline, a node keeps its resources after a short pause", () => {
  const rig = settled(2, 1);
  const pausedNode = activeNodeOf(rig);
  rig.crash(rig.names.find((name) => name !== pausedNode)!);
  rig.run(5000);
  rig.pause(pausedNode);
  rig.run(2500);
  rig.steps.length = 0;
  rig.resume(pausedNode);
  rig.run(1000);
  assertEquals(rig.reports(pausedNode).filter(({ kind }) => kind === "releasing"), []);
});

/** Pauses nodes and breaks and restores links at random, several times within one deadtime. */
function randomPausesAndLinkFailures(seed: number): readonly string[] {
  const random = new Random(seed);
  const rig = settled(random.pick([3, 3, 4, 5]), seed);
  return duplicateStartsDuring(rig, () => {
    for (let change = 0; change < 15; change += 1) {
      for (const name of rig.names) {
        if (random.chance(0.25)) rig.pause(name);
        else if (random.chance(0.6)) rig.resume(name);
      }
      if (random.chance(0.4)) rig.network.heal();
      for (const from of rig.names) {
        for (const to of rig.names) if (random.chance(0.12)) rig.network.cut(from, to);
      }
      rig.run(random.between(50, 2500));
    }
  });
}

Deno.test("with three or more nodes, random pauses and link failures never start a resource that an unpaused node already runs", () => {
  for (let seed = 1; seed <= 60; seed += 1) {
    assertEquals(randomPausesAndLinkFailures(seed), [], `seed ${seed}`);
  }
});
