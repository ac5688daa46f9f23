/**
 * Fencing: a resource that may still run on another node does not start until that node is fenced.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import {
  asFenceDeviceName,
  asNodeName,
  type Event,
  type NodeName,
} from "../../../../src/model/mod.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import type { FenceBehaviour } from "../../../sim/cluster/fence_devices.ts";
import { UNPLUGGED_ATTRIBUTE } from "../../../../src/model/mod.ts";
import { Rig, WEB } from "./rig.ts";

const N1 = asNodeName("n1");
const N2 = asNodeName("n2");
const N3 = asNodeName("n3");
const POWER = asFenceDeviceName("power");
const WEB_RESOURCES = ["vip", "nginx"];

/** A cluster with the fencing action `off`, so a fenced node stays off until it is powered on. */
const fenced = (nodes: number, prefer = "n1", cluster: readonly string[] = []): Rig =>
  Rig.settled({
    nodes,
    ...WEB,
    groups: [`web: vip nginx prefer ${prefer}`],
    cluster,
    more: [
      '[fencing]\naction = "off"',
      '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]',
    ],
  });

const behaviour = (rig: Rig, behaviour: FenceBehaviour) =>
  rig.external.devices.behaviours.set(POWER, behaviour);

const cut = (rig: Rig, one: NodeName, other: NodeName) => {
  rig.network.cut(one, other);
  rig.network.cut(other, one);
};

const calls = (rig: Rig, target: NodeName): number =>
  rig.names.flatMap((name) => rig.effects(name, "runFence"))
    .filter(({ operation }) => operation.target === target).length;

const reported = <Kind extends Event["kind"]>(rig: Rig, name: NodeName, kind: Kind) =>
  rig.reports(name).filter((event): event is Event & { kind: Kind } => event.kind === kind);

/** Makes every stop on this host fail until it reboots. */
function stopsFail(rig: Rig, name: NodeName): void {
  const host = rig.host(name);
  const { boots } = host;
  const perform = host.perform.bind(host);
  host.perform = (operation, now) =>
    operation.action === "stop" && host.boots === boots
      ? { kind: "exited", status: 1, output: "", notes: [] }
      : perform(operation, now);
}

Deno.test("an unreachable node is fenced before its resources are taken over", () => {
  const rig = fenced(2);
  rig.crash(N1);
  assert(rig.until(() => calls(rig, N1) > 0, 5000) !== null);
  assertEquals(rig.runsOn(N2), []);
  rig.run(1000);
  assertEquals(rig.runsOn(N2), WEB_RESOURCES);
});

Deno.test("a fenced node is not fenced again if, after its reboot, a peer can reach it but the DC cannot yet", () => {
  const rig = Rig.settled({
    nodes: 3,
    ...WEB,
    cluster: ['no_quorum = "ignore"'],
    more: ['[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]'],
  });
  const coordinator = rig.names.find((name) => rig.daemons.get(name)?.node.lastPlan)!;
  const [lost, other] = rig.names.filter((name) => name !== coordinator) as [NodeName, NodeName];
  rig.crash(lost);
  rig.network.cut(lost, coordinator);
  const isBack = () => reported(rig, other, "peerAlive").some(({ node }) => node === lost);
  assert(rig.until(isBack, 60_000) !== null);
  rig.run(10);
  rig.network.heal();
  rig.run(20_000);
  assertEquals(calls(rig, lost), 1);
});

Deno.test("in a two-node partition, one node is fenced and the other runs all resources", () => {
  const rig = fenced(2);
  cut(rig, N1, N2);
  rig.run(10_000);
  assertEquals(rig.names.map((name) => rig.runsOn(name)).filter((ids) => ids.length > 0), [
    WEB_RESOURCES,
  ]);
});

Deno.test("failed fencing is retried until it succeeds, and nothing starts meanwhile", () => {
  const rig = fenced(2);
  behaviour(rig, "fails");
  rig.crash(N1);
  rig.run(30_000);
  assert(calls(rig, N1) > 3);
  assertEquals(rig.runsOn(N2), []);
  const [web] = rig.daemons.get(N2)!.node.snapshot(rig.now).units;
  assert(web?.blocked?.includes("the device refuses"));
  behaviour(rig, "works");
  rig.run(61_000);
  assertEquals(rig.runsOn(N2), WEB_RESOURCES);
});

Deno.test("every node reports an unreachable node as unclean until it is confirmed off", () => {
  const rig = fenced(3);
  const uncleanNodesOf = (name: NodeName) =>
    rig.daemons.get(name)!.node.snapshot(rig.now).nodes
      .filter(({ unclean }) => unclean !== null).map((node) => node.name);
  assertEquals(rig.names.map(uncleanNodesOf), [[], [], []]);
  behaviour(rig, "fails");
  rig.crash(N1);
  rig.run(5000);
  assertEquals([uncleanNodesOf(N2), uncleanNodesOf(N3)], [[N1], [N1]]);
  assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
  rig.run(1000);
  assertEquals([uncleanNodesOf(N2), uncleanNodesOf(N3)], [[], []]);
});

Deno.test("hb fence confirm lets the peer take over if fencing fails, but is refused while the target node sends heartbeats", () => {
  const rig = fenced(2);
  behaviour(rig, "fails");
  assert(
    rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 })?.includes(
      "it is still sending heartbeats",
    ),
  );
  rig.crash(N1);
  rig.run(10_000);
  assertEquals(rig.runsOn(N2), []);
  assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
  rig.run(1000);
  assertEquals(rig.runsOn(N2), WEB_RESOURCES);
});

Deno.test("if a node without quorum accepts hb fence confirm, the confirmation does not survive a restart of its daemon", () => {
  const rig = fenced(3);
  behaviour(rig, "fails");
  rig.crash(N1);
  rig.kill(N3);
  rig.run(3000);
  // n2 has no quorum, so it does not act on the fence confirmation. No other node knows of the
  // confirmation when n2's daemon is killed.
  rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 });
  rig.kill(N2);
  rig.start(N2);
  rig.start(N3);
  rig.run(20_000);
  assertEquals(rig.names.flatMap((name) => rig.runsOn(name)), []);
});

Deno.test("a node is fenced if a stop fails on it", () => {
  const rig = fenced(3);
  stopsFail(rig, N1);
  rig.sendRequest(N1, { kind: "standby", node: N1, on: true });
  rig.run(5000);
  assertEquals(rig.host(N1).powered, false);
  assertEquals(rig.runsOn(N2), WEB_RESOURCES);
});

Deno.test("if the DC is fenced because of a failed stop, the new DC does not fence it a second time", () => {
  const rig = fenced(2, "n2");
  const [coordinator] = rig.names.filter((name) => rig.daemons.get(name)?.node.lastPlan);
  assertEquals(coordinator, N2);
  stopsFail(rig, N2);
  rig.sendRequest(N2, { kind: "standby", node: N2, on: true });
  rig.run(8000);
  assertEquals(calls(rig, N2), 1);
  assertEquals(rig.runsOn(N1), WEB_RESOURCES);
});

Deno.test("if a fence device reports success but the target node keeps running, hb reports this and does not fail over", () => {
  const rig = fenced(2);
  rig.external.devices.planCall = () => ({
    actsAfter: null,
    endsAfter: 1,
    answer: { kind: "done" },
  });
  rig.sendRequest(N2, { kind: "fence", node: N1, action: "off" });
  rig.run(3000);
  assertEquals(reported(rig, N2, "stillThere").map(({ node }) => node), [N1]);
  assertEquals(rig.runsOn(N1), WEB_RESOURCES);
  assertEquals(rig.runsOn(N2), []);
});

Deno.test("if an administrator powers off a node by fencing, resources fail over immediately, and the node rejoins when powered on", () => {
  const rig = fenced(2);
  assertEquals(rig.sendRequest(N2, { kind: "fence", node: N1, action: "off" }), null);
  rig.run(1500);
  assertEquals(rig.runsOn(N2), WEB_RESOURCES);
  rig.sendRequest(N2, { kind: "fence", node: N1, action: "on" });
  rig.run(5000);
  assertEquals(rig.daemons.get(N2)!.node.snapshot(rig.now).nodes.map(({ standing }) => standing), [
    "online",
    "online",
  ]);
});

Deno.test("if a manual request to power off a node times out, hb does not fall back to rebooting the node", () => {
  const more = [
    '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]',
    "retries = 0\nverify = true",
  ];
  const rig = Rig.settled({ nodes: 2, ...WEB, groups: ["web: vip nginx prefer n1"], more });
  // Restarting n1 makes n2 the DC.
  rig.sendInput(N1, { kind: "leave" });
  rig.run(3000);
  rig.start(N1);
  rig.run(5000);
  const { planCall } = rig.external.devices;
  let isFirst = true;
  rig.external.devices.planCall = (operation, by) => {
    const usual = planCall.call(rig.external.devices, operation, by);
    if (!isFirst || operation.action !== "off") return usual;
    isFirst = false;
    return { ...usual, answer: { kind: "failed", why: "timed out" } };
  };
  rig.sendRequest(N2, { kind: "fence", node: N1, action: "off" });
  rig.run(20_000);
  const acts = rig.effects(N2, "runFence").map(({ operation }) => operation.action);
  assertEquals([acts.includes("off"), acts.includes("reboot")], [true, false]);
  assertEquals([rig.host(N1).powered, rig.runsOn(N2)], [false, WEB_RESOURCES]);
});

Deno.test("with no_quorum = ignore, the only surviving node fences each crashed node exactly once", () => {
  const rig = fenced(3, "n2", ['no_quorum = "ignore"']);
  rig.crash(N2);
  rig.crash(N3);
  rig.run(20_000);
  assertEquals([calls(rig, N2), calls(rig, N3), rig.runsOn(N1)], [1, 1, WEB_RESOURCES]);
});

Deno.test("a node that shuts down cleanly is not fenced", () => {
  const rig = fenced(2);
  rig.sendInput(N1, { kind: "leave" });
  rig.run(10_000);
  assertEquals(calls(rig, N1), 0);
  assertEquals(rig.runsOn(N2), WEB_RESOURCES);
});

Deno.test("with fencing, a node that boots without its peer starts no resources until an administrator runs hb fence confirm", () => {
  const rig = new Rig(fenced(2).config);
  rig.start(N1);
  rig.run(20_000);
  assertEquals(calls(rig, N2), 0);
  assertEquals(rig.runsOn(N1), []);
  const { quorum } = rig.daemons.get(N1)!.node.snapshot(rig.now);
  assertEquals(quorum.waitsFor, [N2]);
  assertEquals(rig.sendRequest(N1, { kind: "fenceConfirm", node: N2 }), null);
  rig.run(5000);
  assertEquals(rig.runsOn(N1), WEB_RESOURCES);
});

Deno.test("without wait_for_all, a node that boots alone fences its unseen peer and then starts resources", () => {
  const rig = new Rig(fenced(2, "n1", ["wait_for_all = false"]).config);
  rig.start(N1);
  rig.run(4000);
  assertEquals(calls(rig, N2), 0);
  rig.run(4000);
  assertEquals(calls(rig, N2), 1);
  assertEquals(rig.runsOn(N1), WEB_RESOURCES);
});

Deno.test("a hanging device monitor does not delay fencing", () => {
  const rig = Rig.settled({
    nodes: 2,
    ...WEB,
    more: [
      '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]',
      'monitor = "1s"\ntimeout = "60s"',
    ],
  });
  const { planCall } = rig.external.devices;
  rig.external.devices.planCall = (operation, by) =>
    operation.action === "monitor"
      ? { actsAfter: null, endsAfter: 60_000, answer: { kind: "failed", why: "hung" } }
      : planCall.call(rig.external.devices, operation, by);
  rig.run(15_000);
  rig.crash(N1);
  rig.run(5000);
  assertEquals(rig.runsOn(N2), WEB_RESOURCES);
});

Deno.test("if fencing fails, every node's status shows the node that awaits fencing and the fence device's error", () => {
  const rig = fenced(3);
  behaviour(rig, "fails");
  stopsFail(rig, N1);
  rig.sendRequest(N1, { kind: "standby", node: N1, on: true });
  rig.run(9000);
  for (const name of rig.names) {
    const { pending } = rig.daemons.get(name)!.node.snapshot(rig.now).fencing;
    assertEquals(pending.map(({ node }) => node), [N1], name);
    assert(pending[0]?.problem?.includes("the device refuses"), name);
  }
});

Deno.test("the status and messages expose no agent parameters or fence command arguments", () => {
  const more = [
    '[[fence]]\nname = "pdu"\nagent = "command"\ncommand = ["pdu", "--password", "hush"]',
    '[[fence]]\nname = "ipmi"\nagent = "fence_ipmilan"\nparams = { password = "hush" }',
  ];
  const resource = {
    vip: ['agent = "ocf:heartbeat:Dummy"', 'params = { password = "hush", x = "hush" }'],
    db: ['agent = "heartbeat:old::a::user=x,password=hush"'],
  };
  const rig = new Rig(clusterConfig({ nodes: 2, ...WEB, alone: ["db"], resource, more }));
  for (const name of rig.names) rig.start(name);
  rig.run(3000);
  const snapshot = rig.daemons.get(rig.names[0]!)!.node.snapshot(rig.now);
  assertEquals(snapshot.fencing.devices[0]?.agent, { kind: "command", command: ["pdu"] });
  const agents = snapshot.units.flatMap(({ resources }) => resources).map(({ agent }) => agent);
  assertEquals(agents.map((agent) => agent.class === "heartbeat" ? agent.args : []), [
    ...[[], [], ["a", "user=x,password=****"]],
  ]);
  const messages = rig.names.flatMap((name) => rig.messagesSentBy(name));
  assertEquals(JSON.stringify([snapshot, messages]).includes("hush"), false);
});

Deno.test("a node whose virtual IP has no carrier loses the fence race, whatever it runs", () => {
  for (const unplugged of [[], [N1], [N2], [N1, N2]]) {
    const rig = Rig.settled({
      nodes: 2,
      ...WEB,
      more: ['[fencing]\naction = "off"'].concat(
        [N1, N2].map((node) =>
          `[[fence]]\nname = "${node}-power"\nnodes = ["${node}"]\nagent = "command"\n` +
          `command = ["/usr/local/bin/power"]\ndelay = "${node === N2 ? 9 : 0}s"`
        ),
      ),
    });
    cut(rig, N1, N2);
    const name = UNPLUGGED_ATTRIBUTE;
    for (const node of unplugged) {
      rig.sendRequest(node, { kind: "attribute", node, name, value: "true", scope: "reboot" });
    }
    rig.run(40_000);
    // The fixed delay protects n2, unless only n2 is unplugged.
    const survivor = unplugged.join() === N2 ? N1 : N2;
    assertEquals(rig.names.filter((node) => rig.host(node).powered), [survivor]);
  }
});

Deno.test("the watchdog resets a host whose stops are late after a loss of quorum", () => {
  for (const [takes, boots] of [[10, 0], [60_000, 1]]) {
    const rig = Rig.settled({ nodes: 3, ...WEB, more: ['[watchdog]\ntimeout = "1s"'] });
    const host = rig.host(N1);
    const before = host.boots;
    host.duration = ({ action }) => action === "stop" ? takes! : 10;
    for (const peer of rig.names.slice(1)) cut(rig, N1, peer);
    rig.run(6000);
    assertEquals(host.boots - before, boots);
  }
});

Deno.test("one of two fenced nodes serves if a machine pauses, a link is one-way, or stops are slow", () => {
  const faults: ((rig: Rig) => unknown)[] = [
    (rig) => rig.freeze(N1, "stands"),
    (rig) => rig.network.cut(N1, N2),
    (rig) => rig.network.cut(N2, N1),
  ];
  for (const fault of faults) {
    const rig = fenced(2);
    rig.host(N1).duration = ({ action }) => action === "stop" ? 60_000 : 10;
    const active = () => rig.names.filter((name) => rig.runsOn(name).length > 0);
    rig.afterStep = () => assert(active().length < 2, "split brain");
    fault(rig);
    rig.run(15_000);
    const working = active().filter((name) => rig.host(name).frozen === null);
    assertEquals(working.map((name) => rig.runsOn(name)), [WEB_RESOURCES]);
  }
});

Deno.test("a node that boots within deadtime joins without being fenced", () => {
  for (const [node, boot] of [[N1, 300], [N2, 300], [N2, 1400]] as const) {
    const more = [
      '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/usr/local/bin/power"]',
    ];
    const rig = Rig.settled({ nodes: 2, ...WEB, more });
    rig.external.devices.planCall = () => ({ actsAfter: 400, endsAfter: 450, answer: null });
    rig.crash(node);
    rig.run(boot);
    rig.start(node);
    rig.run(8000);
    assertEquals(calls(rig, node), 0, `a boot of ${boot} ms`);
    assertEquals(rig.names.flatMap((name) => rig.runsOn(name)), WEB_RESOURCES);
  }
});
