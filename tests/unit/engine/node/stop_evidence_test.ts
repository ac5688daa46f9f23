/**
 * Tests that hb considers a resource stopped on a node only if it has evidence of the stop. The
 * tests check what actually runs on the simulated hosts.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../../src/engine/node/mod.ts";
import { clusterConfig, type ClusterShape, nodes } from "../../../support/cluster_config.ts";
import { Rig } from "./rig.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];
const DB = asResourceId("db");
const SHAPE = { nodes: 3, groups: ["data: db prefer n1"], defaults: ['monitor = "1s"'] };
const POWER = ['[[fence]]\nname = "power"\nagent = "fence_first"\ntimeout = "1s"\nmonitor = "off"'];
const WATCHDOG = ['[watchdog]\ntimeout = "1s"\n[[fence]]\nname = "dog"\nagent = "watchdog"'];
const LONG = 12_000;

const maintenance = (on: boolean, node: NodeName | null = null) =>
  ({ kind: "maintenance", on, node }) as const;
const manage = (on: boolean): AdminOrAgentRequest => ({ kind: "manage", name: "data", on });
const hostsOf = (rig: Rig, id = "db") => rig.names.filter((name) => rig.runsOn(name).includes(id));
const snapshot = (rig: Rig, name: NodeName) => rig.daemons.get(name)!.node.snapshot(rig.now);

/** A running cluster that throws as soon as db runs on two hosts. */
function cluster(shape: Partial<ClusterShape> = {}) {
  const rig = Rig.settled({ ...SHAPE, ...shape });
  rig.afterStep = () => assert(hostsOf(rig).length < 2, `split brain at ${rig.now}`);
  return rig;
}

function command(rig: Rig, name: NodeName, request: AdminOrAgentRequest, wait = 100) {
  assertEquals(rig.sendRequest(name, request), null);
  rig.run(wait);
}

function isolate(rig: Rig, name: NodeName) {
  for (const other of rig.names.filter((each) => each !== name)) {
    rig.network.cut(name, other);
    rig.network.cut(other, name);
  }
}

function stopDaemons(rig: Rig, ...names: NodeName[]) {
  for (const name of names) rig.sendInput(name, { kind: "leave" });
  assert(rig.until(() => names.every((name) => !rig.daemons.has(name)), LONG) !== null);
}

for (const after of [0, 5, 50]) {
  Deno.test(`if a restarted daemon is shut down after only ${after} ms, it still stops its resources`, () => {
    const rig = cluster();
    rig.host(N1).slowness = 10;
    rig.kill(N1);
    rig.start(N1);
    rig.run(after);
    stopDaemons(rig, N1);
    rig.run(LONG);
    assertEquals(hostsOf(rig), [N2]);
  });
}

Deno.test("a restarted daemon stops a resource when its lease expires, even if the resource's probe is still running", () => {
  const rig = cluster();
  rig.host(N1).agentFaults.set("probe db", "hangs");
  isolate(rig, N1);
  rig.kill(N1);
  rig.start(N1);
  rig.run(LONG);
  assertEquals(hostsOf(rig), [N2]);
});

const MODES = [
  ["maintenance", maintenance(true), maintenance(false)],
  ["unmanage", manage(false), manage(true)],
] as const;

for (const [mode, begin, end] of MODES) {
  for (const [safeguard, more] of [["no fencing", []], ["watchdog fencing", WATCHDOG]] as const) {
    Deno.test(`if ${mode} mode ends while the active node is unreachable, no other node starts the resource (with ${safeguard})`, () => {
      const rig = cluster({ more });
      command(rig, N2, begin);
      isolate(rig, N1);
      rig.run(LONG);
      command(rig, N2, end, LONG);
      assertEquals(hostsOf(rig), [N1]);
      assertEquals(snapshot(rig, N3).units[0]?.unsureOf, N1);
      // Once the network partition has ended, a crash of n1 causes a normal failover.
      rig.network.heal();
      rig.run(LONG);
      assertEquals(hostsOf(rig), [N1]);
      rig.crash(N1);
      rig.run(LONG);
      assertEquals(hostsOf(rig), [N2]);
    });
  }

  for (const then of ["nothing", "a kill", "a shutdown"]) {
    Deno.test(`if only an isolated node receives the ${mode} command, the majority still takes over that node's resource (after the command: ${then})`, () => {
      const rig = cluster();
      isolate(rig, N1);
      command(rig, N1, begin);
      assertEquals(snapshot(rig, N1).unacknowledged, [DB]);
      if (then === "a shutdown") stopDaemons(rig, N1);
      if (then === "a kill") {
        rig.kill(N1);
        rig.start(N1);
      }
      rig.run(LONG);
      assertEquals(hostsOf(rig), [N2]);
    });
  }

  Deno.test(`if an administrator manually moves a resource to a node that becomes unreachable, ending ${mode} mode starts no second copy`, () => {
    const rig = cluster();
    command(rig, N1, begin);
    rig.host(N1).running.delete(DB);
    rig.host(N3).running.add(DB);
    isolate(rig, N3);
    rig.run(LONG);
    command(rig, N1, end, LONG);
    assertEquals(hostsOf(rig), [N3]);
  });
}

for (const issuer of [N1, N2]) {
  Deno.test(`if timed maintenance mode, requested on ${issuer}, expires while the active node is isolated, the resource keeps running there`, () => {
    const rig = cluster();
    command(rig, issuer, { ...maintenance(true), lasts: 8000 });
    isolate(rig, N1);
    rig.run(LONG);
    assertEquals(hostsOf(rig), [N1]);
  });
}

for (const count of [2, 3]) {
  for (const node of [null, N1]) {
    Deno.test(`if a daemon exits in maintenance mode, rebooted peers do not start the resources that it left running (${count} nodes, maintenance: ${node ?? "all"})`, () => {
      const rig = cluster({ nodes: count });
      const others = rig.names.slice(1);
      command(rig, N2, maintenance(true, node));
      stopDaemons(rig, N1);
      rig.run(100);
      for (const name of others) rig.reset(name, "the test");
      rig.run(LONG);
      command(rig, N2, maintenance(false, node), LONG);
      assertEquals(hostsOf(rig), [N1]);
      assertEquals(snapshot(rig, N2).nodes[0]?.mayRun, [DB]);
      rig.crash(N1);
      command(rig, N2, { kind: "fenceConfirm", node: N1 }, LONG);
      assertEquals(hostsOf(rig), [N2]);
      // The confirmation that n1 is off must survive a reboot of the other nodes.
      for (const name of others) rig.reset(name, "the test");
      rig.run(LONG);
      assertEquals(hostsOf(rig), [N2]);
    });
  }
}

for (const outage of [10, 6000]) {
  Deno.test(`if maintenance ends ${outage} ms into a one-way network partition, hb starts no second copy of a manually moved resource`, () => {
    const rig = cluster({ more: POWER });
    const dc = snapshot(rig, N1).coordinator;
    const host = dc === N2 ? N3 : N2;
    command(rig, N1, maintenance(true));
    rig.host(N1).running.delete(DB);
    rig.host(host).running.add(DB);
    for (const name of rig.names) rig.network.cut(name, host);
    rig.run(outage);
    command(rig, N1, maintenance(false), LONG);
    assertEquals(hostsOf(rig), [host]);
  });
}

Deno.test("if the active node enables maintenance mode but its peer never acknowledges the change, the resource still fails over", () => {
  const rig = cluster({ nodes: 2, more: ['[[ping]]\naddress = "10.0.0.1"'] });
  rig.network.cut(N1, N2);
  rig.external.unreachablePings.add("10.0.0.1<n2");
  rig.run(5000);
  command(rig, N1, maintenance(true), 1000);
  rig.external.repair();
  rig.run(LONG);
  assertEquals(hostsOf(rig), [N2]);
});

Deno.test("if a daemon restarts without quorum, it stops its resources even if its cluster.toml now has managed = false", () => {
  const rig = cluster();
  isolate(rig, N1);
  rig.kill(N1);
  rig.reload(N1, clusterConfig({ ...SHAPE, defaults: [...SHAPE.defaults, "managed = false"] }));
  rig.start(N1);
  rig.run(LONG);
  assertEquals(hostsOf(rig), [N2]);
});

Deno.test("after a split brain, no other node starts a resource while a restarted daemon is still probing its running copy", () => {
  const rig = Rig.settled({ ...SHAPE, nodes: 2 });
  isolate(rig, N1);
  rig.run(5000);
  command(rig, N1, maintenance(true));
  rig.network.heal();
  rig.run(2000);
  stopDaemons(rig, N1);
  command(rig, N2, maintenance(false), 2000);
  rig.afterStep = () => assertEquals(hostsOf(rig), [N1]);
  rig.host(N1).slowness = 100;
  rig.start(N1);
  rig.run(5000);
});

Deno.test("if the active node is unreachable when maintenance mode ends, power fencing lets its resource fail over", () => {
  const rig = cluster({ more: POWER });
  command(rig, N2, maintenance(true));
  isolate(rig, N1);
  command(rig, N2, maintenance(false), LONG);
  assertEquals(hostsOf(rig), [N2]);
});

Deno.test("a standby's clean shutdown during maintenance mode does not prevent the active node from starting its resource after a reboot", () => {
  const rig = cluster({ nodes: 2 });
  command(rig, N1, maintenance(true));
  stopDaemons(rig, N2);
  command(rig, N1, maintenance(false));
  rig.reset(N1, "the test");
  rig.run(LONG);
  assertEquals(hostsOf(rig), [N1]);
});

Deno.test("if a node crashes, its unmanaged resource does not delay the failover of its managed resource", () => {
  const rig = cluster({ groups: [...SHAPE.groups, "web: vip prefer n1"] });
  command(rig, N2, manage(false));
  rig.crash(N1);
  rig.run(rig.config.deadtime + 500);
  assertEquals([hostsOf(rig, "vip"), hostsOf(rig)], [[N2], []]);
});

Deno.test("in maintenance mode, resources keep running if all daemons stop and one restarts without quorum", () => {
  const rig = cluster();
  command(rig, N2, maintenance(true));
  stopDaemons(rig, N1, N2, N3);
  rig.start(N1);
  rig.run(LONG);
  stopDaemons(rig, N1);
  assertEquals(hostsOf(rig), [N1]);
});

for (const node of [null, N1]) {
  Deno.test(`if hb 0.1.0 saved the state file in maintenance mode, a newer daemon leaves the resources running (maintenance: ${node ?? "all"})`, () => {
    const rig = cluster();
    command(rig, N2, maintenance(true, node));
    stopDaemons(rig, N1);
    const { runtime } = rig.host(N1);
    const settings = Object.entries(runtime.saved!.settings)
      .filter(([key]) => key.startsWith("maintenance"));
    runtime.saved = {
      ...runtime.saved!,
      settings: Object.fromEntries(settings),
      unacknowledged: undefined,
    };
    isolate(rig, N1);
    rig.start(N1);
    rig.run(LONG);
    assertEquals(hostsOf(rig), [N1]);
  });
}

Deno.test("a failed stop still blocks the resource after its node becomes unreachable", () => {
  const rig = cluster();
  rig.host(N1).agentFaults.set("stop db", "fails");
  command(rig, N2, { kind: "standby", node: N1, on: true }, 1000);
  isolate(rig, N1);
  rig.run(LONG);
  assertEquals(hostsOf(rig), [N1]);
});

for (const first of ["the DC", "its host"]) {
  Deno.test(`if a running service is added to the configuration and ${first} reloads first, hb adopts the service without restarting it`, () => {
    const rig = cluster({ groups: ["web: vip"] });
    const dc = snapshot(rig, N1).coordinator!;
    const host = rig.names.find((name) => name !== dc)!;
    const file = clusterConfig({ ...SHAPE, groups: ["web: vip", `data: db prefer ${host}`] });
    rig.host(host).running.add(DB);
    rig.afterStep = () => assertEquals(hostsOf(rig), [host]);
    for (const name of new Set([first === "the DC" ? dc : host, ...rig.names])) {
      rig.reload(name, file);
      rig.run(5000);
    }
    assertEquals(snapshot(rig, dc).units[1]?.holder, host);
  });
}

Deno.test("if a new resource's probe fails on one node, hb still waits for the other nodes' probes before starting it", () => {
  const rig = cluster({ groups: ["web: vip"] });
  const dc = snapshot(rig, N1).coordinator!;
  const host = rig.names.find((name) => name !== dc)!;
  rig.host(host).running.add(DB);
  rig.host(dc).agentFaults.set("probe db", "fails");
  const file = clusterConfig({ ...SHAPE, groups: ["web: vip", "data: db"] });
  for (const name of rig.names) if (name !== host) rig.reload(name, file);
  rig.run(5000);
  assertEquals(hostsOf(rig), [host]);
});

for (const outdated of [N2, N3]) {
  Deno.test(`if a new resource cannot start because ${outdated} has not reloaded the configuration, the status names that node`, () => {
    const rig = cluster({ groups: ["web: vip"] });
    const file = clusterConfig({ ...SHAPE, groups: ["web: vip", ...SHAPE.groups] });
    for (const name of rig.names) if (name !== outdated) rig.reload(name, file);
    rig.run(5000);
    assertMatch(
      snapshot(rig, N1).units[1]?.blocked ?? "",
      new RegExp(`${outdated} has not probed db.*reload`),
    );
    rig.reload(outdated, file);
    rig.run(1000);
    assertEquals(hostsOf(rig), [N1]);
  });
}

function moveManually(rig: Rig, from: NodeName, to: NodeName): void {
  rig.host(from).running.delete(DB);
  rig.host(to).running.add(DB);
}

const mayRunOn = (rig: Rig, node: NodeName) =>
  snapshot(rig, N2).nodes.find(({ name }) => name === node)?.mayRun;

const NODE_MODE = ["node maintenance", maintenance(true, N1), maintenance(false, N1)] as const;

for (const [mode, on, off] of [...MODES, NODE_MODE]) {
  for (const when of ["before", "during"]) {
    Deno.test(`a manual move to a node that shut down ${when} ${mode} mode starts no second copy`, () => {
      const rig = cluster({ more: POWER });
      if (when === "before") stopDaemons(rig, N3);
      command(rig, N1, on, 500);
      if (when === "during") stopDaemons(rig, N3);
      rig.run(500);
      assertEquals(mayRunOn(rig, N3), undefined);
      moveManually(rig, N1, N3);
      command(rig, N2, off, 3000);
      assertEquals([hostsOf(rig), mayRunOn(rig, N3)], [[N3], [DB]]);
      rig.crash(N3);
      if (when === "before") rig.start(N3);
      else command(rig, N2, { kind: "fenceConfirm", node: N3 });
      rig.run(3000);
      assertEquals([hostsOf(rig), mayRunOn(rig, N3)], [[N1], undefined]);
    });
  }
}

Deno.test("a manual move while hb is stopped on all nodes starts no second copy", () => {
  const rig = cluster();
  command(rig, N1, maintenance(true));
  stopDaemons(rig, N3);
  stopDaemons(rig, N1, N2);
  moveManually(rig, N1, N3);
  for (const name of [N1, N2]) rig.start(name);
  rig.run(7000);
  command(rig, N2, maintenance(false), 3000);
  assertEquals([hostsOf(rig), mayRunOn(rig, N3)], [[N3], [DB]]);
});

for (const [mode, on, off] of [MODES[0], NODE_MODE]) {
  Deno.test(`a resource left running in ${mode} mode does not start under a new name`, () => {
    const shape = (name: string): ClusterShape => ({
      ...SHAPE,
      groups: [`data: ${name} prefer n1`, "web: vip prefer n2"],
      more: POWER,
    });
    const rig = cluster(shape("db"));
    command(rig, N2, on);
    for (const name of rig.names) stopDaemons(rig, name);
    for (const name of rig.names) rig.reload(name, clusterConfig(shape("pg")));
    for (const name of [N2, N3]) rig.start(name);
    rig.run(7000);
    command(rig, N2, off, 3000);
    assertEquals([hostsOf(rig), hostsOf(rig, "pg"), hostsOf(rig, "vip")], [[N1], [], [N2]]);
    assertEquals(mayRunOn(rig, N1)?.join(), "db,pg");
    rig.crash(N1);
    command(rig, N2, { kind: "fenceConfirm", node: N1 }, 3000);
    assertEquals(hostsOf(rig, "pg").length, 1);
  });
}
