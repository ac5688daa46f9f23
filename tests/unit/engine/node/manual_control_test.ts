/**
 * Tests resources that hb must leave running, and resources that an administrator starts manually.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asInstant, asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import {
  type AdminOrAgentRequest,
  LeftoverResourceStopper,
} from "../../../../src/engine/node/mod.ts";
import { type ClusterShape, nodes } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

const [n1, n2, n3] = nodes(3) as [NodeName, NodeName, NodeName];
const DB = asResourceId("db");
const ON_N1 = ['agent = "ocf:heartbeat:Dummy"', 'prefer = ["n1"]'];
const LONG = 12_000;

const nodesRunning = (rig: Rig, id: string): readonly NodeName[] =>
  rig.names.filter((name) => rig.runsOn(name).includes(id));

function command(rig: Rig, request: AdminOrAgentRequest, wait = 100, on = n2): void {
  assertEquals(rig.sendRequest(on, request), null);
  rig.run(wait);
}

function isolate(rig: Rig, name: NodeName): void {
  for (const other of rig.names.filter((each) => each !== name)) {
    rig.network.cut(name, other);
    rig.network.cut(other, name);
  }
}

const ordered = (kind: string): Omit<ClusterShape, "nodes"> => ({
  alone: ["fs", "db", "web"],
  resource: { fs: ON_N1, db: ON_N1, web: ON_N1 },
  more: [`[[order]]\nfirst = "fs"\nthen = "db"\nkind = "${kind}"`],
});

const DEPENDENCIES = [
  ["a group", { groups: ["store: fs db web prefer n1"] }, ["db", "fs"]],
  ["a mandatory order", ordered("mandatory"), ["db", "fs"]],
  ["an optional order", ordered("optional"), ["db"]],
] as const;

const STOPS: Readonly<Record<string, (rig: Rig) => void>> = {
  "a shutdown": (rig) => rig.sendInput(n1, { kind: "leave" }),
  "a loss of quorum": (rig) => isolate(rig, n1),
  "a shutdown without a DC": (rig) => {
    isolate(rig, n1);
    rig.sendInput(n1, { kind: "leave" });
  },
};

for (const [dependency, shape, expected] of DEPENDENCIES) {
  for (const [stop, begin] of Object.entries(STOPS)) {
    Deno.test(`if unmanaged resource db depends on fs through ${dependency}, ${stop} leaves ${expected.join(" and ")} running`, () => {
      const rig = Rig.settled({ nodes: 3, ...shape });
      command(rig, { kind: "manage", name: "db", on: false });
      rig.afterStep = () => assert(nodesRunning(rig, "fs").length < 2);
      begin(rig);
      rig.run(LONG);
      assertEquals(rig.runsOn(n1).toSorted(), [...expected]);
      assertEquals(nodesRunning(rig, "fs").length, 1);
      assertEquals(rig.daemons.has(n1), !stop.includes("shutdown"));
    });
  }
}

Deno.test("if a group member fails to stop, the earlier members keep running, even after the node loses quorum", () => {
  const rig = Rig.settled({ nodes: 3, groups: ["store: fs db web prefer n1"] });
  rig.host(n1).agentFaults.set("stop db", "fails");
  command(rig, { kind: "standby", node: n1, on: true }, 1000);
  isolate(rig, n1);
  rig.run(LONG);
  assertEquals(rig.names.map((name) => rig.runsOn(name)), [["fs", "db"], [], []]);
});

Deno.test("when hb stops resources after a daemon crash, unmanaged resources and the resources they depend on keep running", () => {
  const rig = Rig.settled({ nodes: 3, groups: ["store: fs db web prefer n1"] });
  command(rig, { kind: "manage", name: "db", on: false });
  rig.kill(n1);
  const host = rig.host(n1);
  const { saved } = host.runtime;
  assert(saved !== null);
  const stop = new LeftoverResourceStopper(rig.config, n1, saved, saved.boot, asInstant(0));
  stop.takeAgents(new Map(), asInstant(0));
  for (let step = stop.step(asInstant(0)); !step.isDone; step = stop.step(asInstant(0))) {
    for (const effect of step.effects) {
      if (effect.kind !== "runAgent") continue;
      const outcome = host.perform(effect.operation, rig.now);
      stop.finished({ operation: effect.operation.id, outcome, wall: 0, took: 1 }, asInstant(0));
    }
  }
  assertEquals(rig.runsOn(n1), ["fs", "db"]);
});

const maintenance = (node: NodeName, on: boolean): AdminOrAgentRequest => ({
  kind: "maintenance",
  on,
  node,
});

/** Puts the nodes in maintenance, and then moves db manually from n1 to n3. */
function movedManually(inMaintenance: readonly NodeName[]): Rig {
  const rig = Rig.settled({ nodes: 3, groups: ["data: db prefer n1"] });
  for (const node of inMaintenance) command(rig, maintenance(node, true));
  rig.host(n1).running.delete(DB);
  rig.host(n3).running.add(DB);
  rig.afterStep = () => assert(nodesRunning(rig, "db").length < 2, `split brain at ${rig.now}`);
  return rig;
}

for (
  const [begin, end] of [
    [[n1, n2, n3], [n1, n2, n3]],
    [[n1, n2, n3], [n1]],
    [[n1], [n1]],
  ] as const
) {
  for (const n3IsLate of [false, true]) {
    const delay = n3IsLate ? ", even if n3 learns of it late" : "";
    Deno.test(`a resource moved manually during maintenance of ${begin} stays on its new node after maintenance ends on ${end}${delay}`, () => {
      const rig = movedManually(begin);
      if (n3IsLate) rig.names.forEach((name) => rig.network.cut(name, n3));
      for (const node of end) command(rig, maintenance(node, false), 50);
      rig.network.heal();
      rig.run(LONG);
      assertEquals(nodesRunning(rig, "db"), [n3]);
      assertEquals(rig.daemons.get(n1)?.node.snapshot(rig.now).units[0]?.holder, n3);
    });
  }
}

for (const event of ["shuts down", "crashes", "reboots"]) {
  Deno.test(`a resource that was moved by hand off a node in maintenance stays on its new node when the old node ${event}`, () => {
    const rig = movedManually([n1]);
    if (event === "shuts down") rig.sendInput(n1, { kind: "leave" });
    else if (event === "crashes") rig.crash(n1);
    else rig.reset(n1, "the test");
    rig.run(LONG);
    assertEquals(nodesRunning(rig, "db"), [n3]);
  });
}

Deno.test("if a resource is moved manually during maintenance, its new node still stops it after losing quorum", () => {
  const rig = movedManually([n1, n3]);
  isolate(rig, n3);
  rig.run(LONG);
  command(rig, maintenance(n1, false), LONG);
  assertEquals(nodesRunning(rig, "db"), [n1]);
});

Deno.test("if a node in maintenance runs no resources, it does not block a failover between two other nodes", () => {
  const rig = Rig.settled({ nodes: 3, groups: ["data: db prefer n1"] });
  command(rig, maintenance(n3, true));
  rig.crash(n1);
  rig.run(rig.config.deadtime + 500);
  assertEquals(nodesRunning(rig, "db"), [n2]);
});

for (const [from, to] of [[n1, n3], [n3, n1]] as const) {
  for (const end of [[to], [to, from]]) {
    Deno.test(`if a resource is moved manually off ${from} during maintenance, hb records no split brain when maintenance ends on ${end}`, () => {
      const rig = Rig.settled({ nodes: 3, groups: [`data: db prefer ${from}`] });
      for (const node of rig.names) command(rig, maintenance(node, true));
      rig.host(from).running.delete(DB);
      rig.host(to).running.add(DB);
      rig.host(from).slowness = 20;
      rig.afterStep = () => assertEquals(nodesRunning(rig, "db"), [to]);
      for (const node of end) command(rig, maintenance(node, false), 1);
      rig.run(LONG);
      const state = rig.daemons.get(n2)!.node.clusterState(rig.now);
      assertEquals(state.nodes.map(({ resources }) => resources?.[DB]?.failcount), [0, 0, 0]);
      const settings = Object.keys(rig.host(n2).runtime.saved!.settings);
      assertEquals(settings.filter((key) => key.startsWith("splitBrain")), []);
    });
  }
}

Deno.test("if a resource runs on two nodes and one node is in maintenance, hb stops the resource on the other node", () => {
  const rig = Rig.settled({ nodes: 3, groups: ["data: db prefer n1"] });
  for (const node of [n1, n3]) command(rig, maintenance(node, true));
  rig.host(n3).running.add(DB);
  command(rig, maintenance(n3, false), LONG);
  assertEquals(nodesRunning(rig, "db"), [n1]);
});

Deno.test("if an administrator manually stops a resource on a node in maintenance, hb does not start it on another node", () => {
  const rig = Rig.settled({ nodes: 3, groups: ["data: db prefer n1"] });
  for (const node of [n1, n3]) command(rig, maintenance(node, true));
  rig.host(n1).running.delete(DB);
  command(rig, maintenance(n3, false), LONG);
  assertEquals(nodesRunning(rig, "db"), []);
});
