/**
 * A conditional ban is created only if no ban with its id exists: a compare-and-set across the
 * cluster.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../../src/engine/node/mod.ts";
import { engineOf, hb, isolateNode, submitRequest } from "../../cli/simulated_cluster.ts";
import { clusterConfig, type ClusterShape, nodes } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];

const onlyOn = (node: NodeName): AdminOrAgentRequest & { kind: "ban" } => ({
  kind: "ban",
  name: "web",
  id: "fence",
  nodes: [node],
  except: true,
  promoted: false,
  replaces: null,
});

const send = (rig: Rig, node: NodeName): void =>
  void rig.sendInput(node, {
    kind: "request",
    id: 9,
    request: onlyOn(node),
    confirm: true,
    wall: rig.now,
  });

const allowed = (rig: Rig, node: NodeName): readonly NodeName[] | undefined =>
  engineOf(rig, node).snapshot(rig.now).bans?.[0]?.nodes;

Deno.test("if two nodes concurrently create different bans with the same id, only one request succeeds, and all nodes store that ban", () => {
  for (const [first, second] of [[N1, N2], [N2, N1], [N2, N3]] as const) {
    for (const gap of [0, 2]) {
      const rig = Rig.settled({ nodes: 3, ...WEB });
      const winners: NodeName[] = [];
      rig.onEffect = (node, effect) => {
        if (effect.kind === "reply" && effect.problem === null) winners.push(node);
      };
      send(rig, first);
      if (gap > 0) rig.run(gap);
      send(rig, second);
      rig.run(1500);
      for (const node of rig.names) assertEquals(allowed(rig, node), winners, `gap ${gap}`);
    }
  }
});

Deno.test("if an isolated node and the majority create different bans with the same id, the majority's ban remains after the partition heals", () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const winners: NodeName[] = [];
  rig.onEffect = (node, effect) => {
    if (effect.kind === "reply" && effect.problem === null) winners.push(node);
  };
  storeAndIsolate(rig, N3);
  send(rig, N2);
  rig.run(200);
  assertEquals(winners, []);
  rig.run(5000);
  assertEquals(winners, [N2]);
  rig.network.heal();
  rig.run(5000);
  assertEquals(winners, [N2]);
  for (const node of rig.names) assertEquals(allowed(rig, node), [N2]);
});

Deno.test("cibadmin -Q does not show a new ban before the other nodes have agreed to it", async () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  const constraints = () => hb(rig, N3, "tool cibadmin -Ql -o constraints");
  const configured = await constraints();
  assertMatch(configured, /^\[0\] <constraints>/);
  storeAndIsolate(rig, N3);
  assertEquals(await constraints(), configured);
});

Deno.test("if a ban's id must be unique, hb accepts a repeat of the same request, but refuses a different ban with that id", () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  assertEquals(
    [submitRequest(rig, N2, onlyOn(N2)), submitRequest(rig, N2, onlyOn(N2))],
    [null, null],
  );
  assertMatch(submitRequest(rig, N3, onlyOn(N3)) ?? "", /another request/);
});

Deno.test("a ban that exceeds the size limit of a runtime setting is refused, and later commands work", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  const hosts = nodes(31).map((name) => name.padEnd(200, "x") as NodeName);
  assertMatch(submitRequest(rig, N2, { ...onlyOn(N2), nodes: [N2, ...hosts] }) ?? "", /too long/);
  assertEquals(submitRequest(rig, N2, onlyOn(N2)), null);
});

Deno.test("a ban on promoting a DRBD clone remains after the clone is removed from cluster.toml and added again", () => {
  const plain = { nodes: 2, alone: ["drbd"] };
  const cloned = { ...plain, more: ['[[clone]]\nname = "disk"\nof = "drbd"\npromotable = true'] };
  const rig = Rig.settled(cloned);
  const load = (shape: ClusterShape): void => {
    for (const node of rig.names) rig.reload(node, clusterConfig(shape));
    rig.run(1500);
  };
  assertEquals(submitRequest(rig, N2, { ...onlyOn(N2), name: "disk", promoted: true }), null);
  load(plain);
  load(cloned);
  for (const node of rig.names) assertEquals(allowed(rig, node), [N2]);
  load({ nodes: 2, groups: ["disk: other prefer n1"] });
  assertEquals(rig.runsOn(N1), ["other"], "the ban affects only the promoted role");
  load(plain);
  const clear = { kind: "clear", name: "disk", id: "fence", node: null, promoted: false } as const;
  assertEquals([submitRequest(rig, N1, clear), allowed(rig, N2)], [null, undefined]);
});

/**
 * Asks `node` to create a ban unless that ban already exists, and then isolates the node. The node
 * stores the ban, but no peer receives it.
 */
function storeAndIsolate(rig: Rig, node: NodeName): void {
  send(rig, node);
  for (const peer of rig.names) rig.network.cut(node, peer);
  assert(rig.until(() => allowed(rig, node) !== undefined, 200) !== null);
  isolateNode(rig, node);
}
