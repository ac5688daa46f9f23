/**
 * Tests a two-node cluster without fencing in which one node boots and cannot reach its peer. That
 * node must not take over while a virtual IP still answers pings.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { asResourceId, type NodeName } from "../../../../src/model/mod.ts";
import { clusterConfig, type ClusterShape, nodes } from "../../../support/cluster_config.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2] = nodes(2) as [NodeName, NodeName];
const [DEADTIME, INITDEAD, LONG] = [2000, 5000, 20_000];
const ALL = ["db", "nginx", "vip"];

const vip = (address: string): readonly string[] => [
  `agent = "hb:vip"\nparams = { address = "${address}" }`,
];
const SHAPE: ClusterShape = {
  ...WEB,
  nodes: 2,
  alone: ["db"],
  resource: { vip: vip("10.0.0.5"), db: ['agent = "ocf:heartbeat:Dummy"\nprefer = ["n1"]'] },
};

const running = (rig: Rig, name: NodeName): readonly string[] => rig.runsOn(name).toSorted();
const warnings = (rig: Rig): string =>
  rig.daemons.get(N2)?.node.snapshot(rig.now).warnings.join("\n") ?? "";
const holds = (rig: Rig): readonly boolean[] =>
  rig.reports(N2).flatMap((event) => event.kind === "addressHold" ? [event.held] : []);

function pair(shape: Partial<ClusterShape> = {}): Rig {
  const rig = Rig.settled({ ...SHAPE, ...shape });
  rig.external.virtualIpsAnswer = true;
  assertEquals(running(rig, N1), ALL);
  return rig;
}

function blockHeartbeats(rig: Rig): void {
  rig.network.cut(N1, N2);
  rig.network.cut(N2, N1);
}

/**
 * Returns a cluster in which n1 runs all resources. n2 has booted and cannot exchange heartbeats
 * with n1. It delays its takeover, because the virtual IP answers pings.
 */
function held(): Rig {
  const rig = pair();
  rig.crash(N2);
  blockHeartbeats(rig);
  rig.start(N2);
  assertEquals(rig.until(() => rig.runsOn(N2).length > 0, LONG), null);
  assertMatch(warnings(rig), /virtual IP 10\.0\.0\.5 answered a ping.*hb fence confirm n1/);
  return rig;
}

function takesOver(rig: Rig, within: number): void {
  rig.until(() => rig.runsOn(N2).length === ALL.length, within);
  assertEquals(running(rig, N2), ALL);
}

Deno.test("if a node boots alone while its peer's resources still run in maintenance mode, it does not start them a second time", () => {
  const rig = pair();
  rig.crash(N2);
  rig.run(2 * DEADTIME);
  assertEquals(rig.sendRequest(N1, { kind: "maintenance", node: null, on: true }), null);
  rig.run(1000);
  rig.sendInput(N1, { kind: "leave" });
  rig.run(2 * DEADTIME);
  rig.afterStep = () => assertEquals([running(rig, N1), running(rig, N2)], [ALL, []]);
  rig.start(N2);
  rig.run(LONG);
  rig.start(N1);
  rig.run(DEADTIME);
  assertEquals([holds(rig), warnings(rig)], [[true, false], ""]);
});

Deno.test("the hold outlasts a network outage, and ends when the peer returns", () => {
  const rig = held();
  rig.afterStep = () => assertEquals(rig.runsOn(N2), []);
  rig.external.virtualIpsAnswer = false;
  rig.run(10_000);
  assertMatch(warnings(rig), /hb fence confirm n1/);
  rig.network.heal();
  rig.run(DEADTIME);
  assertEquals([holds(rig), warnings(rig)], [[true, false], ""]);
});

Deno.test("after hb fence confirm, a node that booted alone takes over even if the virtual IP still answers pings", () => {
  const rig = held();
  assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
  takesOver(rig, 500);
  rig.steps.length = 0;
  rig.run(LONG);
  assertEquals([rig.effects(N2, "pingVirtualIps"), warnings(rig)], [[], ""]);
});

Deno.test("a node that is waiting because the virtual IP answers pings keeps waiting after a brief ping loss, pause or daemon restart", () => {
  const rig = held();
  rig.afterStep = () => assertEquals(rig.runsOn(N2), []);
  rig.external.virtualIpsAnswer = false;
  rig.run(2000);
  rig.external.virtualIpsAnswer = true;
  rig.run(2000);
  rig.pause(N2);
  rig.run(3500);
  rig.resume(N2);
  rig.run(LONG);
  rig.kill(N2);
  rig.start(N2);
  rig.run(LONG);
});

Deno.test("a node that boots alone takes over after initdead if no virtual IP answers pings", () => {
  const rig = pair();
  for (const name of rig.names) rig.crash(name);
  rig.start(N2);
  takesOver(rig, INITDEAD + 200);
  assertEquals(holds(rig), []);
});

Deno.test("once a booted node has reached its peer, it takes over after deadtime without checking if the virtual IP answers pings", () => {
  const rig = pair();
  rig.crash(N2);
  blockHeartbeats(rig);
  rig.start(N2);
  rig.run(2000);
  rig.network.heal();
  rig.run(LONG);
  rig.kill(N1);
  takesOver(rig, DEADTIME + 200);
  assertEquals(holds(rig), []);
});

Deno.test("if the only surviving node's daemon restarts, it keeps managing its resources, even if a virtual IP answers pings", () => {
  const rig = pair();
  rig.crash(N1);
  takesOver(rig, LONG);
  rig.kill(N2);
  rig.start(N2);
  rig.steps.length = 0;
  const answerFor = (seconds: number): void => {
    for (let second = 0; second < seconds; second++) {
      rig.sendInput(N2, { kind: "virtualIpAnswered", address: "10.0.0.6" });
      rig.run(1000);
    }
  };
  answerFor(15);
  assertEquals(holds(rig), [true]);
  assert(rig.effects(N2, "runAgent").every(({ operation }) => operation.action !== "stop"));
  assertEquals(rig.sendRequest(N2, { kind: "restart", name: "nginx" }), null);
  answerFor(3);
  assert(rig.effects(N2, "runAgent").some(({ operation }) => operation.action === "start"));
  assertEquals(running(rig, N2), ALL);
});

Deno.test("if a restarted daemon finds that a group's virtual IP is missing, it stops only the service in that group", () => {
  for (const answers of [false, true]) {
    const rig = pair();
    rig.external.virtualIpsAnswer = answers;
    rig.crash(N1);
    takesOver(rig, LONG);
    rig.kill(N2);
    rig.host(N2).running.delete(asResourceId("vip"));
    rig.host(N1).running.add(asResourceId("vip"));
    rig.start(N2);
    rig.run(LONG);
    const stops = rig.effects(N2, "runAgent").filter(({ operation }) =>
      operation.action === "stop"
    );
    assertEquals(
      new Set<string>(stops.map(({ operation }) => operation.resource.id)),
      new Set(["nginx"]),
    );
    assertEquals(running(rig, N2), answers ? ["db"] : ALL);
  }
});

Deno.test("if two nodes boot one after the other and cannot exchange heartbeats, only the first starts the resources", () => {
  const rig = new Rig(clusterConfig(SHAPE));
  rig.external.virtualIpsAnswer = true;
  blockHeartbeats(rig);
  rig.start(N1);
  rig.run(1300);
  rig.start(N2);
  rig.run(LONG);
  assertEquals([running(rig, N1), running(rig, N2)], [ALL, []]);
});

Deno.test("if two nodes boot simultaneously and cannot exchange heartbeats, one or both start the resources (split brain possible)", () => {
  const rig = new Rig(clusterConfig(SHAPE));
  rig.external.virtualIpsAnswer = true;
  blockHeartbeats(rig);
  for (const name of rig.names) rig.start(name);
  rig.run(INITDEAD + 200);
  assert(rig.names.some((name) => rig.runsOn(name).length === ALL.length));
});

const WITHOUT_PINGS: Readonly<Record<string, Partial<ClusterShape>>> = {
  "three nodes": { nodes: 3 },
  fencing: { more: ['[[fence]]\nname = "power"\nagent = "fence_first"\nmonitor = "off"'] },
  "no_quorum = ignore": { cluster: ['no_quorum = "ignore"'] },
  "a witness as its peer": { node: { n1: ["witness = true"] }, groups: ["web: vip"], alone: [] },
  "no virtual IP": { resource: {} },
};

for (const [setup, shape] of Object.entries(WITHOUT_PINGS)) {
  Deno.test(`a node that boots alone does not ping the virtual IPs before taking over (case: ${setup})`, () => {
    const rig = new Rig(clusterConfig({ ...SHAPE, ...shape }));
    rig.start(N2);
    rig.run(LONG);
    assertEquals(rig.effects(N2, "pingVirtualIps"), []);
  });
}

Deno.test("a peer that boots deaf does not block a restart in place, but blocks a new start", () => {
  for (const wasStopped of [false, true]) {
    const rig = Rig.settled({ nodes: 2, ...WEB, defaults: ['monitor = "1s"'] });
    const [n1, n2] = rig.names as [NodeName, NodeName];
    const target = (role: "stopped" | "started") =>
      assertEquals(rig.sendRequest(n1, { kind: "target", name: "nginx", role }), null);
    rig.crash(n2);
    rig.run(5000);
    if (wasStopped) target("stopped");
    rig.run(1000);
    rig.network.cut(n1, n2);
    rig.start(n2);
    rig.run(1500);
    if (wasStopped) target("started");
    else rig.host(n1).running.delete("nginx" as never);
    rig.run(1500);
    assertEquals(rig.runsOn(n1).includes("nginx"), !wasStopped);
  }
});
