/**
 * Tests unfencing. Storage fencing leaves the fenced node running, and that node must not access
 * the disk until it has rejoined the cluster.
 */
import "../../../support/pure.ts";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Random } from "../../../../src/base/mod.ts";
import { asFenceDeviceName, asNodeName, type NodeName } from "../../../../src/model/mod.ts";
import { warnOfSplitBrainProtectionFaults } from "../../../../src/views/status/warnings/safeguards.ts";
import { clusterConfig } from "../../../support/cluster_config.ts";
import { IDEAL_HARDWARE } from "../../../sim/cluster/cluster.ts";
import { Rig, WEB } from "./rig.ts";

const [N1, N2, N3] = [asNodeName("n1"), asNodeName("n2"), asNodeName("n3")];
const ALL = ["vip", "nginx"];
const DISK = '[[fence]]\nname = "disk"\nagent = "fence_scsi"\nparams = { devices = "/dev/sda" }\n' +
  'timeout = "2s"';
const N2_WINS = `${DISK}\ndelay = { n2 = "2s" }`;
const POWER = '[[fence]]\nname = "power"\nagent = "command"\ncommand = ["/bin/power"]';

/**
 * Starts a simulated cluster with storage fencing. It asserts that no node starts a resource before
 * it is unfenced, and that two nodes never write to the disk concurrently.
 */
function start(nodes: number, more = [DISK], cluster: string[] = [], seed = 1): Rig {
  const rig = new Rig(clusterConfig({ nodes, ...WEB, cluster, more }), seed);
  const random = new Random(seed);
  rig.external.devices.duration = () => random.between(20, 300);
  const unfenced = new Set<string>();
  const boot = (name: NodeName) => `${name} ${rig.host(name).boots}`;
  rig.onEffect = (name, effect) => {
    // Save the generation to the simulated disk immediately, so that a restarted daemon always gets
    // a higher one. A real daemon does not need this, because it derives its generation from the
    // clock.
    if (effect.kind === "persist") rig.host(name).disk.generation = effect.state.generation;
    if (effect.kind === "report" && effect.event.kind === "unfenced") unfenced.add(boot(name));
    if (effect.kind === "runFence" && effect.operation.device.unfencing) {
      if (effect.operation.action === "on") assertEquals(rig.runsOn(name), [], `seed ${seed}`);
    }
    if (effect.kind === "runAgent" && effect.operation.action === "start") {
      assert(unfenced.has(boot(name)), `seed ${seed}: start on ${name} before unfencing`);
    }
  };
  rig.afterStep = () => assert(writers(rig).length <= 1, `seed ${seed}: two writers`);
  for (const name of rig.names) rig.start(name);
  return rig;
}

function settled(...args: Parameters<typeof start>): Rig {
  const rig = start(...args);
  rig.run(4000);
  assertEquals([keys(rig), rig.runsOn(N1)], [rig.names, ALL]);
  rig.steps.length = 0;
  return rig;
}

const keys = (rig: Rig): readonly NodeName[] => [...rig.external.disk.keys].toSorted();
const writers = (rig: Rig) => keys(rig).filter((name) => rig.runsOn(name).includes("nginx"));
const stops = (rig: Rig, name: NodeName) =>
  rig.effects(name, "runAgent").filter(({ operation }) => operation.action === "stop").length;
const warnings = (rig: Rig, name: NodeName): string =>
  JSON.stringify(warnOfSplitBrainProtectionFaults(rig.daemons.get(name)!.node.snapshot(rig.now)));

function isolate(rig: Rig, name: NodeName): void {
  for (const other of rig.names) {
    rig.network.cut(name, other);
    rig.network.cut(other, name);
  }
}

function failStops(rig: Rig, name: NodeName): void {
  const host = rig.host(name);
  const perform = host.perform.bind(host);
  host.perform = (operation, now) =>
    operation.action === "stop"
      ? { kind: "exited", status: 1, output: "", notes: [] }
      : perform(operation, now);
}

for (const nodes of [2, 3]) {
  Deno.test(`in a ${nodes}-node cluster, a node that is fenced from storage is unfenced only after the network partition ends`, () => {
    const rig = settled(nodes, [N2_WINS]);
    isolate(rig, N1);
    rig.run(15_000);
    assertEquals([keys(rig), writers(rig), rig.runsOn(N1)], [rig.names.slice(1), [N2], []]);
    rig.network.heal();
    rig.run(5000);
    assertEquals([keys(rig), writers(rig).length, warnings(rig, N2)], [rig.names, 1, "[]"]);
    const events = rig.names.flatMap((name) => rig.reports(name)).map(({ kind }) => kind);
    assertEquals(events.filter((kind) => kind === "stillThere" || kind === "sameName"), []);
    isolate(rig, N1);
    rig.run(15_000);
    assertEquals(keys(rig), rig.names.slice(1), "the first confirmation does not count again");
  });
}

Deno.test("if a node is fenced from storage and reboots while still partitioned, it starts resources only after hb fence confirm", () => {
  const rig = settled(2, [N2_WINS], ["wait_for_all = false"]);
  isolate(rig, N1);
  rig.run(6000);
  rig.reset(N1, "the test");
  rig.run(IDEAL_HARDWARE.boot + 20_000);
  assertEquals([keys(rig), rig.runsOn(N1)], [[N2], []]);
  assertStringIncludes(warnings(rig, N1), "n2 is unreachable and may be using the storage");
  rig.crash(N2);
  assertEquals(rig.sendRequest(N1, { kind: "fenceConfirm", node: N2 }), null);
  rig.run(3000);
  assertEquals(writers(rig), [N1]);
});

Deno.test("if a node that was fenced from storage rejoins, it stops its resources, and the new active node keeps running them", () => {
  const rig = settled(2, [`${DISK}\ndelay = { n2 = "60s" }`], ["auto_failback = false"]);
  // n1 cannot check its key, so only its peer's report reveals the fencing.
  rig.external.devices.unreachable.add(`disk<${N1}`);
  isolate(rig, N1);
  rig.run(6000);
  assertEquals([rig.runsOn(N1), writers(rig)], [ALL, [N2]]);
  rig.network.heal();
  rig.run(2000);
  assertEquals(rig.runsOn(N1), []);
  rig.external.repair();
  rig.run(8000);
  assertEquals([rig.runsOn(N1), keys(rig), stops(rig, N2)], [[], [N1, N2], 0]);
});

Deno.test("if a node that was fenced from storage cannot stop its resources, it does not regain storage access", () => {
  const rig = settled(3);
  failStops(rig, N1);
  isolate(rig, N1);
  rig.run(6000);
  rig.network.heal();
  rig.run(8000);
  assertEquals([keys(rig), writers(rig)], [[N2, N3], [N2]]);
  assertStringIncludes(warnings(rig, N2), "must stop on the node first");
});

Deno.test("a node without quorum does not unfence itself", () => {
  const rig = start(3);
  isolate(rig, N1);
  rig.run(20_000);
  assertEquals([keys(rig), writers(rig)], [[N2, N3], [N2]]);
});

Deno.test("if a node cannot be unfenced, hb warns, starts the resources on another node and retries the unfencing", () => {
  const rig = start(2);
  rig.external.devices.unreachable.add("disk<n1");
  rig.run(6000);
  assertEquals(writers(rig), [N2]);
  assertStringIncludes(warnings(rig, N2), "Node not unfenced: n1 cannot start resources");
  rig.external.repair();
  rig.run(10_000);
  assertEquals([keys(rig), warnings(rig, N2)], [[N1, N2], "[]"]);
});

Deno.test("with storage fencing, a daemon restart does not revoke the node's storage access or stop its resources", () => {
  const rig = settled(2);
  rig.kill(N1);
  rig.start(N1);
  rig.run(5000);
  assertEquals([writers(rig), stops(rig, N1), warnings(rig, N1)], [[N1], 0, "[]"]);
});

Deno.test("if the shared disk has lost all SCSI keys, hb does not assume that an unreachable node is already fenced", () => {
  const rig = settled(2);
  rig.external.disk.keys.clear();
  rig.pause(N1);
  rig.run(10_000);
  assertEquals([keys(rig), rig.runsOn(N2)], [[], []]);
});

Deno.test("with storage fencing, a resource that fails to stop is recovered elsewhere only if a power fence device is also configured", () => {
  for (const [more, expected] of [[[], []], [[`${POWER}\nlevel = 2`], ALL]] as const) {
    const rig = settled(2, [DISK, ...more]);
    failStops(rig, N1);
    assertEquals(rig.sendRequest(N1, { kind: "standby", node: N1, on: true }), null);
    rig.run(8000);
    assertEquals(rig.runsOn(N2), expected);
    assert(rig.reports(N1).every(({ kind }) => kind !== "storageAccessLost"));
  }
});

Deno.test("if a node is fenced by both a storage device and a power device, its SCSI key stays removed", () => {
  const rig = settled(2, [DISK, POWER]);
  isolate(rig, N2);
  rig.pause(N2);
  rig.run(10_000);
  assertEquals(keys(rig), [N1]);
});

Deno.test("if an administrator fences an online node from storage, the node stops its resources and is then unfenced", () => {
  const rig = settled(2);
  assertEquals(rig.sendRequest(N2, { kind: "fence", node: N1, action: "reboot" }), null);
  rig.run(8000);
  assertEquals(rig.reports(N1).filter(({ kind }) => kind === "storageAccessLost").length, 1);
  assertEquals([keys(rig), writers(rig).length, stops(rig, N1)], [[N1, N2], 1, 2]);
});

Deno.test("if a reload adds a storage fence device, hb unfences every node and restarts each resource once", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB, more: [POWER] });
  const config = clusterConfig({ nodes: 2, ...WEB, more: [POWER, DISK] });
  for (const name of rig.names) rig.reload(name, config);
  rig.run(5000);
  assertEquals([keys(rig), writers(rig).length, stops(rig, N1)], [[N1, N2], 1, 2]);
});

Deno.test("if a node is fenced from storage during maintenance mode, its resources start elsewhere only after hb fence confirm", () => {
  const rig = settled(3);
  assertEquals(rig.sendRequest(N1, { kind: "maintenance", node: null, on: true }), null);
  rig.run(1000);
  isolate(rig, N1);
  rig.run(4000);
  assertEquals(rig.sendRequest(N2, { kind: "maintenance", node: null, on: false }), null);
  rig.run(5000);
  assertEquals([keys(rig), rig.runsOn(N1), writers(rig)], [[N2, N3], ALL, []]);
  rig.crash(N1);
  assertEquals(rig.sendRequest(N2, { kind: "fenceConfirm", node: N1 }), null);
  rig.run(2000);
  assertEquals(writers(rig), [N2]);
});

Deno.test("if the disk loses its SCSI keys after the peer has shut down, hb fence confirm restores the remaining node's storage access", () => {
  const rig = settled(2, [`${DISK}\nmonitor = "1s"`]);
  rig.sendInput(N2, { kind: "leave" });
  rig.run(3000);
  rig.external.disk.keys.clear();
  rig.run(3000);
  assertEquals([keys(rig), rig.runsOn(N1)], [[], []]);
  assertEquals(rig.sendRequest(N1, { kind: "fenceConfirm", node: N2 }), null);
  rig.run(3000);
  assertEquals(writers(rig), [N1]);
});

Deno.test("a resource starts on another node if the node chosen for it cannot be unfenced", () => {
  const rig = Rig.settled({ nodes: 2, ...WEB, more: [POWER] });
  const dc = rig.names.find((name) => rig.daemons.get(name)?.node.lastPlan)!;
  const member = dc === N1 ? N2 : N1;
  for (const node of rig.names) rig.sendRequest(dc, { kind: "standby", node, on: true });
  rig.run(2000);
  rig.steps.length = 0;
  rig.sendRequest(dc, { kind: "standby", node: member, on: false });
  assert(rig.reports(dc).some((event) => event.kind === "action" && event.node === member));
  rig.external.devices.unreachable.add(`disk<${member}`);
  const config = clusterConfig({ nodes: 2, ...WEB, more: [POWER, DISK] });
  for (const name of rig.names) rig.reload(name, config);
  rig.sendRequest(dc, { kind: "standby", node: dc, on: false });
  rig.run(8000);
  assertEquals([rig.runsOn(member), rig.runsOn(dc)], [[], ALL]);
});

const keyChecks = (rig: Rig, name: NodeName): number =>
  rig.effects(name, "runFence")
    .filter(({ operation: { action, target } }) => action === "status" && target === name).length;

for (const [delay, monitor] of [["2s", "30s"], ["20s", "off"]]) {
  Deno.test(`a node that loses a fence race after ${delay} stops its resources at once, also with monitor = ${monitor}`, () => {
    const delays = `delay = { n1 = "${delay}", n2 = "60s" }`;
    const rig = settled(2, [`${DISK}\n${delays}\nmonitor = "${monitor}"`]);
    isolate(rig, N1);
    for (let step = 0; step < 300 && keys(rig).includes(N1); step++) rig.run(100);
    assertEquals(keys(rig), [N2]);
    rig.run(2000);
    assertEquals([rig.runsOn(N1), rig.runsOn(N2)], [[], ALL]);
  });
}

Deno.test("a node checks its key often only while a lost peer can still fence it", () => {
  const rig = settled(2, [`${DISK}\ndelay = { n1 = "60s", n2 = "5s" }`]);
  rig.run(10_000);
  assertEquals(keyChecks(rig, N1), 0);
  isolate(rig, N1);
  rig.run(10_000);
  assertEquals([keys(rig), rig.runsOn(N1), stops(rig, N1)], [[N1], ALL, 0]);
  rig.steps.length = 0;
  rig.run(10_000);
  assertEquals(keyChecks(rig, N1), 0);
});

for (const failing of [[N1], [N1, N2]]) {
  Deno.test(`if a new storage fence device fails on ${failing.join(" and ")}, the resources leave n1 only if its peer has locked it out`, () => {
    const rig = Rig.settled({ nodes: 2, ...WEB, more: [POWER] });
    for (const name of failing) rig.external.devices.unreachable.add(`disk<${name}`);
    const config = clusterConfig({ nodes: 2, ...WEB, more: [POWER, DISK] });
    for (const name of rig.names) rig.reload(name, config);
    rig.run(20_000);
    assertEquals([rig.runsOn(N1), rig.runsOn(N2)], failing.length === 1 ? [[], ALL] : [ALL, []]);
  });
}

const FAULTS: readonly ((rig: Rig, name: NodeName, random: Random) => void)[] = [
  isolate,
  (rig, name, random) => rig.network.cut(name, random.pick(rig.names)),
  (rig) => rig.network.heal(),
  (rig) => rig.network.heal(),
  (rig, name) => rig.reset(name, "the test"),
  (rig, name) => rig.pause(name),
  (rig, name) => rig.resume(name),
  (rig, name) => (rig.kill(name), rig.start(name)),
  (rig, _, random) =>
    rig.external.devices.behaviours.set(asFenceDeviceName("disk"), random.pick(["fails", "mute"])),
  (rig) => rig.external.repair(),
];

Deno.test("with storage fencing, random faults never let two nodes write to the shared disk, and the cluster recovers afterwards", () => {
  for (let seed = 1; seed <= Number(Deno.env.get("FUZZ") ?? 6); seed++) {
    const rig = settled(2 + seed % 2, [DISK], [`wait_for_all = ${seed % 4 === 0}`], seed);
    const random = new Random(seed);
    for (let step = 0; step < 12; step++) {
      random.pick(FAULTS)(rig, random.pick(rig.names), random);
      rig.run(random.between(0, 2500));
    }
    rig.network.heal();
    rig.external.repair();
    for (const name of rig.names) rig.resume(name);
    rig.run(20_000);
    const active = rig.names.filter((name) => rig.runsOn(name).length > 0);
    assertEquals([keys(rig), active.length], [rig.names, 1], `seed ${seed}`);
  }
});
