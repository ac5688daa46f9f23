/**
 * Tests the engine's actions after a configuration change removes, re-adds, groups or clones
 * resources.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import type { NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape, nodes } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];
const EMPTY: ClusterShape = { nodes: 2 };
const DB: ClusterShape = { nodes: 2, alone: ["db"] };

/**
 * Reloads the configuration on the given nodes.
 * @returns the resulting starts and stops in order, with "done" at each point where one of them
 * finished.
 */
function load(
  rig: Rig,
  shape: ClusterShape,
  names: readonly NodeName[] = rig.names,
): readonly string[] {
  rig.steps.length = 0;
  const config = clusterConfig(shape);
  for (const name of names) rig.reload(name, config);
  rig.run(1000);
  const running = new Set<string>();
  return rig.steps.flatMap(({ name: node, input, effects }) => [
    ...input.kind === "agentFinished" && running.has(`${node} ${input.operation}`) ? ["done"] : [],
    ...effects.flatMap((effect) => {
      if (effect.kind !== "runAgent") return [];
      const { id, action, resource } = effect.operation;
      if (action !== "start" && action !== "stop") return [];
      running.add(`${node} ${id}`);
      return `${action} ${resource.id}`;
    }),
  ]);
}

const on = (
  node: NodeName,
): readonly string[] => ['agent = "ocf:heartbeat:Dummy"', `prefer = ["${node}"]`];

Deno.test("a removed resource stops, and starts when it is added again", () => {
  for (const node of [N1, N2]) {
    const rig = Rig.settled(EMPTY);
    for (let round = 0; round < 2; round++) {
      assertEquals(load(rig, { ...DB, resource: { db: on(node) } }), ["start db", "done"]);
      assertEquals(rig.runsOn(node), ["db"]);
      assertEquals(load(rig, EMPTY), ["stop db", "done"]);
    }
  }
});

Deno.test("removed resources stop in the order of their former group and constraints", () => {
  const rig = Rig.settled({
    nodes: 2,
    groups: ["data: disk db prefer n1"],
    alone: ["app"],
    resource: { app: on(N2) },
    more: ['[[order]]\nfirst = "data"\nthen = "app"'],
  });
  assertEquals(load(rig, EMPTY), ["stop app", "done", "stop db", "done", "stop disk", "done"]);
});

Deno.test("if a resource is removed and added again under the same name, its earlier runtime settings no longer apply", () => {
  for (const online of [[N1, N2], [N1]]) {
    const rig = Rig.settled(DB);
    assertEquals(rig.sendRequest(N1, { kind: "target", name: "db", role: "stopped" }), null);
    const scope = { nodes: [N1, N2], except: false, promoted: false };
    assertEquals(rig.sendRequest(N1, { kind: "ban", name: "db", id: "both", ...scope }), null);
    rig.run(1000);
    if (!online.includes(N2)) rig.kill(N2);
    rig.run(4000);
    assertEquals(rig.sendRequest(N1, { kind: "manage", name: "db", on: false }), null);
    load(rig, EMPTY, online);
    assertEquals(load(rig, DB, online), ["start db", "done"]);
  }
});

Deno.test("hb stop remains in effect if one node temporarily loads a cluster.toml that lacks the stopped resource", () => {
  for (const node of [N1, N2]) {
    const rig = Rig.settled(DB);
    rig.sendRequest(N1, { kind: "target", name: "db", role: "stopped" });
    rig.run(1000);
    assertEquals([...load(rig, EMPTY, [node]), ...load(rig, DB, [node])], []);
  }
});

Deno.test("running resources are not restarted when they are grouped or cloned, or when their group gains a member", () => {
  for (const node of [N1, N2]) {
    for (const names of [[N1, N2], [N2, N1]]) {
      const rig = Rig.settled({
        nodes: 2,
        alone: ["a", "b"],
        resource: { a: on(node), b: on(node) },
      });
      assertEquals(load(rig, { nodes: 2, groups: ["g: a b"] }, names), []);
      assertEquals(load(rig, { nodes: 2, groups: ["g: a b c"] }, names), ["start c", "done"]);
      const group: ClusterShape = { nodes: 2, groups: ["g: a c"] };
      assertEquals(load(rig, group, names), ["stop b", "done"]);
      const cloned: ClusterShape = { ...group, more: ['[[clone]]\nname = "all"\nof = "g"'] };
      assertEquals(load(rig, cloned, names), ["start a", "done", "start c", "done"]);
      assertEquals(load(rig, group, names), ["stop c", "done", "stop a", "done"]);
      const events = names.flatMap((name) => rig.reports(name)).map(({ kind }) => kind);
      assertEquals([events.includes("action"), events.includes("severalHolders")], [true, false]);
      assertEquals(load(rig, { nodes: 2, alone: ["a", "c"] }, names), []);
    }
  }
});

Deno.test("while nodes reload cluster.toml one at a time to add a resource, hb does not stop or restart existing resources", () => {
  const clone = '[[clone]]\nname = "all"\nof = "g"';
  const cases: readonly (readonly [Partial<ClusterShape>, Partial<ClusterShape>])[] = [
    [{}, { groups: ["g: a b c"] }],
    [{}, { alone: ["c"], more: ['[[colocation]]\nresource = "c"\nwith = "g"'] }],
    [{ more: [clone] }, { groups: ["g: a b c"] }],
    [{ more: [clone, "unique = true"] }, { alone: ["c"] }],
  ];
  for (const [initial, change] of cases) {
    for (const names of [[N1, N2], [N2, N1]]) {
      const before: ClusterShape = { nodes: 2, groups: ["g: a b prefer n2"], ...initial };
      const rig = Rig.settled(before);
      const inTurn = (shape: ClusterShape): ReadonlySet<string> =>
        new Set(names.flatMap((name) => load(rig, shape, [name])));
      const context = JSON.stringify([initial, change, names]);
      for (let round = 0; round < 2; round++) {
        assertEquals(inTurn({ ...before, ...change }), new Set(["start c", "done"]), context);
        assertEquals(inTurn(before), new Set(["stop c", "done"]), context);
      }
    }
  }
});
