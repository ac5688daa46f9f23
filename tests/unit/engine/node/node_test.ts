/** The basic behaviour of a node in a simulated cluster. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import {
  asInstant,
  asNodeName,
  asResourceId,
  asUnitName,
  type NodeName,
} from "../../../../src/model/mod.ts";
import { Node } from "../../../../src/engine/node/mod.ts";
import { clusterConfig, nodes } from "../../../support/cluster_config.ts";
import { CURRENT_RELEASE, randomForGeneration, TEST_KEYS } from "../../../sim/cluster/cluster.ts";
import { STRICT_GUARD } from "../../../sim/cluster/daemon.ts";
import { configTextOf } from "../../../sim/cluster/config_distribution.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2, N3] = nodes(3) as [NodeName, NodeName, NodeName];
const VIP = asResourceId("vip");
const DEADTIME = 2000;

const reconfigure = (shape: Parameters<typeof clusterConfig>[0]) => ({
  kind: "reconfigure" as const,
  config: clusterConfig(shape),
  keys: TEST_KEYS,
  agents: new Map(),
  text: "",
});

/** Asserts after every step that no resource runs on two hosts. */
function watch(rig: Rig): void {
  rig.afterStep = () => {
    for (const { id } of rig.config.resources) {
      const activeNodes = rig.names.filter((name) => rig.host(name).running.has(id));
      assert(activeNodes.length < 2, `${id} runs on ${activeNodes}`);
    }
  };
}

Deno.test("a node is deterministic: the same inputs produce the same effects", () => {
  const rig = new Rig(clusterConfig({ nodes: 3, ...WEB }));
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  rig.host(N1).running.delete(VIP);
  rig.run(3000);
  rig.sendRequest(N2, { kind: "standby", node: N1, on: true });
  rig.run(1000);
  for (const self of rig.names) {
    const node = new Node({
      text: configTextOf(rig.config),
      config: rig.config,
      number: 0,
      next: null,
      self,
      generation: 1,
      keys: TEST_KEYS,
      release: CURRENT_RELEASE,
      guard: STRICT_GUARD,
      processors: 2,
      saved: null,
      lease: null,
      boot: "boot 0",
      agents: new Map(),
      random: randomForGeneration(self, 1),
      now: asInstant(1000),
      wall: 1000,
    });
    const mine = rig.steps.filter(({ name }) => name === self);
    assert(mine.length > 50);
    for (const { input, now, effects } of mine) assertEquals(node.step(input, now), effects);
  }
});

Deno.test("if the active node shuts down cleanly, its peer takes over before deadtime and without split brain", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  assertEquals(rig.runsOn(N1), ["vip", "nginx"]);
  watch(rig);
  rig.sendInput(N1, { kind: "leave" });
  const took = rig.until(() => rig.runsOn(N2).length === 2, DEADTIME);
  assert(took !== null && took < 300, `${took} ms`);
  rig.run(500);
  assertEquals(rig.effects(N1, "exit"), [{ kind: "exit", code: 0 }]);
});

Deno.test("when a node shuts down, exactly its last three heartbeats report that it has left the cluster", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.sendInput(N1, { kind: "leave" });
  rig.run(1000);
  const phases = rig.messagesSentBy(N1).flatMap((message) =>
    message.kind === "keepalive" ? message.phase : []
  );
  assertEquals(phases.filter((phase) => phase === "left").length, 3);
  assertEquals(phases.slice(-3), ["left", "left", "left"]);
});

Deno.test("the only node of a cluster stops all its resources when it shuts down", () => {
  const rig = Rig.settled({ nodes: 1, ...WEB });
  rig.sendInput(N1, { kind: "leave" });
  rig.run(500);
  assertEquals([rig.runsOn(N1), rig.daemons.size], [[], 0]);
});

Deno.test("if a node is isolated, it stops its resources before its peers take over", () => {
  const rig = Rig.settled({ nodes: 3, ...WEB });
  watch(rig);
  for (const other of [N2, N3]) rig.network.cut(N1, other);
  const took = rig.until(() => rig.runsOn(N2).length + rig.runsOn(N3).length === 2, 2 * DEADTIME);
  assert(took !== null && took >= DEADTIME - 200, `${took} ms`);
  assertEquals(rig.runsOn(N1), []);
});

Deno.test("a node that resumes after a long pause stops its resources before it sends anything", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.pause(N1);
  rig.run(3 * DEADTIME);
  assertEquals(rig.runsOn(N2), ["vip", "nginx"]);
  const runningAtSend: number[] = [];
  rig.afterStep = () => {
    const step = rig.steps.at(-1)!;
    const sends = step.name === N1 && step.effects.some(({ kind }) => kind === "send");
    if (sends) runningAtSend.push(rig.runsOn(N1).length);
  };
  rig.resume(N1);
  rig.run(1000);
  assert(
    runningAtSend.length > 0 && runningAtSend.every((running) => running === 0),
    `${runningAtSend}`,
  );
  assertEquals([rig.runsOn(N1), rig.runsOn(N2)], [[], ["vip", "nginx"]]);
});

Deno.test("a pause shorter than the lease stops no resource", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.pause(N1);
  rig.run(1000);
  rig.resume(N1);
  rig.run(DEADTIME);
  assertEquals(rig.runsOn(N1), ["vip", "nginx"]);
  assertEquals(rig.reports(N1).filter(({ kind }) => kind === "paused"), []);
});

Deno.test("a request with an unknown node or resource is refused with the list of valid names", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB, alone: ["db"] });
  const move = (unit: string, to: string | null) =>
    rig.sendRequest(N1, {
      kind: "move",
      unit: asUnitName(unit),
      to: to === null ? null : asNodeName(to),
    });
  assertEquals(
    move("nope", "n2"),
    "There is no resource, group or clone nope; the configured names are web, vip, nginx, db",
  );
  assertEquals(move("web", "n9"), "Cannot move web: there is no node n9; the nodes are n1, n2");
  assertEquals(move("nginx", "n1"), "Cannot move web: it already runs on n1");
  assertEquals(
    rig.sendRequest(N1, { kind: "standby", node: asNodeName("n9"), on: true }),
    "There is no node n9; the nodes are n1, n2",
  );
  assertEquals(
    rig.sendRequest(N1, { kind: "cleanup", resource: asResourceId("nope"), node: null }),
    "There is no resource, group or clone nope; the configured names are web, vip, nginx, db",
  );
  assertEquals(rig.sendRequest(N1, { kind: "standby", node: N2, on: true }), null);
  rig.run(1000);
  assertEquals(move("web", "n2"), "Cannot move web: n2 is in standby; first run: hb online n2");
  assertEquals(move("web", null), "Cannot move web: no other node is online");
  rig.crash(N2);
  rig.run(2 * DEADTIME);
  assertEquals(move("web", "n2"), "Cannot move web: n2 is offline");
});

Deno.test("with auto_failback and infinite stickiness, hb move still moves a group, and the group does not move back", () => {
  for (const [preference, to] of [["", N2], ["", null], [" prefer n1", N2]] as const) {
    const rig = Rig.settled({
      nodes: 2,
      groups: [`web: vip nginx${preference}`],
      cluster: ["auto_failback = true"],
      defaults: ['stickiness = "INFINITY"'],
    });
    watch(rig);
    assertEquals(rig.runsOn(N1), ["vip", "nginx"]);
    assertEquals(rig.sendRequest(N1, { kind: "move", unit: asUnitName("web"), to }), null);
    rig.run(10_000);
    assertEquals(rig.runsOn(N2), ["vip", "nginx"]);
  }
});

Deno.test("a move to a node on which the resource has failed is refused with a cleanup hint", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  const move = (to: typeof N1 | null) =>
    rig.sendRequest(N2, { kind: "move", unit: asUnitName("web"), to });
  rig.host(N1).running.delete(asResourceId("nginx"));
  rig.run(4000);
  assertEquals(rig.runsOn(N2), ["vip", "nginx"]);
  const why = "Cannot move web: nginx has failed on n1 once; first run: hb cleanup nginx --node n1";
  assertEquals([move(N1), move(null)], [why, why]);
  assertEquals(
    rig.sendRequest(N2, { kind: "cleanup", resource: asResourceId("nginx"), node: N1 }),
    null,
  );
  rig.run(1000);
  assertEquals(move(N1), null);
});

Deno.test("if all nodes load changed parameters for a resource, hb restarts that resource with the new parameters", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  const changed = {
    ...WEB,
    nodes: 2,
    resource: { nginx: ['agent = "ocf:heartbeat:Dummy"', 'params = { x = "1" }'] },
  };
  for (const name of rig.names) rig.sendInput(name, reconfigure(changed));
  rig.run(1000);
  const begun = rig.effects(N1, "runAgent").map(({ operation: { action, resource } }) =>
    `${action} ${resource.id} ${resource.params["x"] ?? ""}`.trim()
  ).filter((each) => !each.startsWith("monitor"));
  assertEquals(begun, ["stop nginx", "start nginx 1"]);
});

Deno.test("a reload stops removed resources, starts added ones and leaves the others running", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB, alone: ["db"] });
  assertEquals(rig.runsOn(N2), ["db"]);
  for (const name of rig.names) {
    rig.sendInput(name, reconfigure({ nodes: 2, ...WEB, alone: ["mail"] }));
  }
  rig.run(1000);
  assertEquals([rig.runsOn(N1), rig.runsOn(N2)], [["vip", "nginx"], ["mail"]]);
});

Deno.test("if only one of two nodes loads a configuration with a new resource, the resource does not start until both have loaded it", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.sendInput(N2, reconfigure({ nodes: 2, ...WEB, alone: ["mail"] }));
  rig.run(1000);
  const differs = { kind: "configDiffers", node: N2 } as const;
  assertEquals(rig.reports(N1).filter(({ kind }) => kind === "configDiffers"), [differs]);
  assertEquals(rig.runsOn(N1), ["vip", "nginx"]);
  rig.sendInput(N1, reconfigure({ nodes: 2, ...WEB, alone: ["mail"] }));
  rig.run(1000);
  assertEquals(rig.reports(N1).at(-1)?.kind === "configDiffers", false);
  assertEquals([...rig.runsOn(N1), ...rig.runsOn(N2)].toSorted(), ["mail", "nginx", "vip"]);
});

Deno.test("an idle cluster saves nothing and sends only heartbeats", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB });
  rig.run(60_000);
  for (const name of rig.names) {
    assertEquals(rig.effects(name, "persist").length, 0);
    assertEquals(rig.reports(name), []);
    const sent = rig.messagesSentBy(name);
    assert(sent.every(({ kind }) => kind === "keepalive"));
    assert(sent.length <= 301, `${sent.length} keepalives in 300 intervals`);
  }
});

Deno.test("a restarted daemon adopts its running resources without restarting them, in whatever order the probes finish", () => {
  for (let seed = 1; seed <= 12; seed += 1) {
    const rig = Rig.settled({ nodes: 2 + seed % 2, ...WEB }, seed);
    rig.kill(N1);
    rig.run(400);
    rig.start(N1);
    rig.run(DEADTIME);
    assertEquals([rig.runsOn(N1), rig.runsOn(N2)], [["vip", "nginx"], []]);
    const kinds = rig.names.flatMap((name) =>
      rig.effects(name, "runAgent").map(({ operation }) => operation.action)
    );
    assertEquals(kinds.filter((kind) => kind === "start" || kind === "stop"), []);
  }
});

Deno.test("running resources are adopted without a restart after all daemons are killed and started", () => {
  for (let seed = 1; seed <= 12; seed += 1) {
    const rig = Rig.settled({ nodes: 2 + seed % 2, ...WEB }, seed);
    for (const name of rig.names) rig.kill(name);
    rig.run(300);
    for (const name of rig.names) rig.start(name);
    rig.run(4 * DEADTIME);
    assertEquals([rig.runsOn(N1), rig.runsOn(N2)], [["vip", "nginx"], []], `seed ${seed}`);
    const kinds = rig.names.flatMap((name) =>
      rig.effects(name, "runAgent").map(({ operation }) => operation.action)
    );
    assertEquals(kinds.filter((kind) => kind === "start" || kind === "stop"), [], `seed ${seed}`);
  }
});

Deno.test("a crash of the DC in a three-node cluster does not stop resources on other nodes", () => {
  for (let seed = 1; seed <= 12; seed += 1) {
    const rig = Rig.settled({ nodes: 3, ...WEB }, seed);
    const coordinator = rig.names.find((name) => rig.daemons.get(name)?.node.lastPlan)!;
    if (coordinator === N1) continue;
    rig.crash(coordinator);
    rig.run(2 * DEADTIME);
    assertEquals(rig.reports(N1).filter(({ kind }) => kind === "releasing"), [], `seed ${seed}`);
  }
});

Deno.test("in an idle cluster, a node resends its report only while its peers are unreachable", () => {
  const rig = Rig.settled({ nodes: 3, alone: ["vip"], defaults: ['monitor = "1s"'] });
  const reportsIn = (length: number) => {
    rig.steps.length = 0;
    rig.run(length);
    return rig.names.flatMap((name) => rig.messagesSentBy(name)).filter(({ kind }) =>
      kind === "report"
    )
      .length;
  };
  assertEquals(reportsIn(5000), 0);
  rig.kill(N1);
  rig.kill(N2);
  rig.run(5000);
  assertEquals(reportsIn(5000), 5);
});
