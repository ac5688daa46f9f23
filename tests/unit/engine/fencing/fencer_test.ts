import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import { asInstant, DEFAULT_FENCING_CONFIG } from "../../../../src/model/mod.ts";
import {
  device,
  done,
  fails,
  FencingSimulation,
  isOff,
  n1,
  n2,
  n3,
  need,
  NODES,
  works,
} from "./fencing_simulation.ts";

const ipmi = device("ipmi");
const pdu1 = device("pdu1", { level: 2 });
const pdu2 = device("pdu2", { level: 2 });

Deno.test("a fencing result records the fence device and the generation of the fenced node's daemon", () => {
  const cluster = new FencingSimulation([ipmi]);
  cluster.needs = [need(n2)];
  cluster.generations.set(n2, 7);
  cluster.run(500);
  assertEquals(cluster.results, []);
  cluster.run(600);
  assertEquals(cluster.calls, ["n1: ipmi reboot n2"]);
  assertEquals(cluster.results, [
    { kind: "fenced", target: n2, generation: 7, action: "reboot", devices: [ipmi.name], by: [n1] },
  ]);
});

Deno.test("after a node has been fenced successfully, hb waits before it fences that node again", () => {
  const cluster = new FencingSimulation([ipmi]);
  cluster.needs = [need(n2)];
  cluster.run(9000);
  assertEquals([cluster.calls.length, cluster.results.length], [1, 1]);
  cluster.run(3000);
  assertEquals(cluster.calls.length, 2);
});

Deno.test("if a node's daemon restarts while the node is being fenced, the new daemon does not count as fenced", () => {
  const cluster = new FencingSimulation([ipmi]);
  cluster.needs = [need(n2)];
  cluster.run(500);
  cluster.generations.set(n2, 2);
  cluster.run(600);
  assertEquals(cluster.results.map((each) => each.kind === "fenced" && each.generation), [1]);
});

Deno.test("if a node's daemon restarts between the calls to two fence devices, only the old daemon generation counts as fenced", () => {
  const cluster = new FencingSimulation([pdu1, pdu2]);
  cluster.needs = [need(n2)];
  cluster.run(500);
  cluster.generations.set(n2, 2);
  cluster.run(2000);
  assertEquals(cluster.results.map((each) => each.kind === "fenced" && each.generation), [1]);
});

Deno.test("the next fencing level is tried if a device of the current level fails", () => {
  const cluster = new FencingSimulation(
    [ipmi, pdu1, pdu2],
    (operation) => operation.device === ipmi ? fails("no route to host") : done(),
  );
  cluster.needs = [need(n2)];
  cluster.run(3500);
  assertEquals(cluster.calls.slice(0, 3), [
    "n1: ipmi reboot n2",
    "n1: pdu1 off n2",
    "n1: pdu2 off n2",
  ]);
  assertEquals(cluster.results.map(({ devices }) => devices), [[pdu1.name, pdu2.name]]);
});

Deno.test("a reboot through several fence devices succeeds once every device has cut the power, even if restoring the power fails", () => {
  const cluster = new FencingSimulation(
    [pdu1, pdu2],
    ({ action, endsReboot }) => {
      assertEquals(endsReboot === true, action === "on");
      return action === "on" ? fails("stuck") : done();
    },
  );
  cluster.needs = [need(n2)];
  cluster.run(2000);
  assertEquals(cluster.results.length, 1);
  cluster.needs = [];
  cluster.run(10_000);
  assertEquals(cluster.calls, [
    "n1: pdu1 off n2",
    "n1: pdu2 off n2",
    "n1: pdu1 on n2",
    "n1: pdu2 on n2",
  ]);
  assertEquals(cluster.results.length, 1);
});

Deno.test("during a reboot through several fence devices, hb does not switch a device with action = off back on", () => {
  const cluster = new FencingSimulation([pdu1, { ...pdu2, action: "off" }]);
  cluster.needs = [need(n2)];
  cluster.run(9000);
  assertEquals(cluster.calls.at(-1), "n1: pdu1 on n2");
});

Deno.test("if a fence call fails, hb retries from alternating nodes up to the device's retry limit", () => {
  const cluster = new FencingSimulation(
    [{ ...ipmi, retries: 2 }, pdu1],
    ({ device }) => device.name === ipmi.name ? fails("timed out") : done(),
  );
  cluster.needs = [need(n2)];
  cluster.run(4500);
  assertEquals(cluster.calls, [
    "n1: ipmi reboot n2",
    "n3: ipmi reboot n2",
    "n1: ipmi reboot n2",
    "n1: pdu1 reboot n2",
  ]);
});

Deno.test("a fence device is called only by a node that is in its `from` list and is not the target", () => {
  const cluster = new FencingSimulation([{ ...ipmi, from: [n2, n3] }]);
  cluster.members = NODES;
  cluster.needs = [need(n2)];
  cluster.run(1500);
  assertEquals(cluster.calls, ["n3: ipmi reboot n2"]);
});

Deno.test("a node that is alone in its partition fences itself only if an administrator requests it", () => {
  const cluster = new FencingSimulation([ipmi]);
  cluster.members = [n1];
  cluster.needs = [need(n1)];
  cluster.run(1500);
  assertEquals(cluster.calls, []);
  assertEquals(cluster.fencer.progress[0]?.problem, "ipmi: no online node may use the device");
  cluster.needs = [need(n1, { byOperator: true })];
  cluster.run(1500);
  assertEquals(cluster.calls, ["n1: ipmi reboot n1"]);
});

Deno.test("if the node that runs a fence agent is lost, the fence call counts as failed even if the agent later succeeds", () => {
  const cluster = new FencingSimulation([{ ...ipmi, from: [n3], retries: 1 }]);
  cluster.needs = [need(n2)];
  cluster.run(500);
  cluster.lose(n3);
  cluster.run(1500);
  assertEquals(cluster.results, []);
  assertEquals(
    cluster.fencer.progress[0]?.problem,
    "ipmi on n3: the node that ran the fence agent was lost; the result is unknown; " +
      "ipmi: no online node may use the device",
  );
});

Deno.test("if a fence device has verify = true, fencing succeeds only after a status call confirms that the node is off", () => {
  const verified = { ...ipmi, verify: true, action: "off" as const };
  const good = new FencingSimulation([verified]);
  good.needs = [need(n2)];
  good.run(1500);
  assertEquals(good.results, []);
  good.run(1000);
  assertEquals(good.calls, ["n1: ipmi off n2", "n1: ipmi status n2"]);
  assertEquals(good.results.length, 1);

  for (
    const [answer, reason] of [
      [done(), "the node is still powered on"],
      [fails("busy"), "busy"],
    ] as const
  ) {
    const bad = new FencingSimulation(
      [verified],
      ({ action }) => action === "status" ? answer : done(),
    );
    bad.needs = [need(n2)];
    bad.run(2500);
    assertEquals(bad.results, []);
    assertEquals(bad.fencer.progress[0]?.problem, `ipmi on n1: ${reason}`);
  }
});

Deno.test("if the fence device reports that the node is still on after a power-off, hb repeats the power-off", () => {
  let checks = 0;
  const cluster = new FencingSimulation(
    [{ ...ipmi, verify: true, retries: 1 }],
    ({ action }) => action !== "status" ? done() : ++checks === 1 ? done() : isOff(),
  );
  cluster.needs = [need(n2, { action: "off" })];
  cluster.run(4500);
  assertEquals(cluster.calls, [
    "n1: ipmi off n2",
    "n1: ipmi status n2",
    "n3: ipmi off n2",
    "n3: ipmi status n2",
  ]);
  assertEquals(cluster.results.length, 1);
});

Deno.test("the back-off between failed fencing rounds doubles up to a minute", () => {
  const cluster = new FencingSimulation([ipmi], () => fails("no route to host"));
  cluster.needs = [need(n2)];
  cluster.run(300_000);
  const begun = cluster.events.flatMap(([at, , { kind }]) =>
    kind === "fenceBegun" ? [at / 1000] : []
  );
  assertEquals(begun, [0, 3, 8, 17, 34, 67, 128, 189, 250]);
  const failures = cluster.events.filter(([, , { kind }]) => kind === "fencingFailed");
  assertEquals(failures.length, 1);
});

Deno.test("if a node no longer needs fencing, hb lets a running fence call finish but starts no further calls", () => {
  const cluster = new FencingSimulation([device("slow", { delay: { [n2]: 5000 } })]);
  cluster.needs = [need(n2)];
  cluster.run(4000);
  cluster.needs = [];
  cluster.run(4000);
  assertEquals(cluster.calls, []);
  cluster.needs = [need(n2)];
  cluster.run(5500);
  cluster.needs = [];
  cluster.run(1000);
  assertEquals(cluster.calls.length, 1);
  assertEquals(cluster.results.length, 1);

  const half = new FencingSimulation([pdu1, pdu2]);
  half.needs = [need(n2)];
  half.run(500);
  half.needs = [];
  half.run(5000);
  assertEquals(half.calls, ["n1: pdu1 off n2"]);
  assertEquals(half.results, []);
});

Deno.test("fencing waits for the sum of the requested, configured and random delays", () => {
  const at = (seed: number): number => {
    const slow = device("slow", { delay: { [n2]: 5000 }, randomDelay: 3000 });
    const cluster = new FencingSimulation([slow], works, seed);
    cluster.needs = [need(n2, { delay: 10_000 })];
    cluster.run(20_000);
    return cluster.events.flatMap(([at, , { kind }]) => kind === "fenceBegun" ? [at] : [])[0] ?? 0;
  };
  const drawn = [1, 2, 3, 4, 5].map(at);
  assert(drawn.every((each) => each >= 15_000 && each <= 18_000), drawn.join());
  assert(new Set(drawn).size > 1, drawn.join());
});

Deno.test("if an administrator requests fencing, hb skips the fence device's fixed and random delays", () => {
  const cluster = new FencingSimulation([
    device("slow", { delay: { [n2]: 5000 }, randomDelay: 3000 }),
  ]);
  cluster.needs = [need(n2)];
  cluster.run(1000);
  cluster.needs = [need(n2), need(n2, { byOperator: true, action: "off" })];
  cluster.run(10);
  assertEquals(cluster.calls, ["n1: slow off n2"]);
});

Deno.test("if an administrator requests fencing, hb clears the error that earlier fencing attempts left", () => {
  const cluster = new FencingSimulation([ipmi], () => fails("no route to host"));
  const problem = () => cluster.fencer.progress[0]?.problem ?? null;
  cluster.needs = [need(n2)];
  cluster.run(1500);
  assertEquals(problem(), "ipmi on n1: no route to host");
  cluster.needs = [need(n2, { byOperator: true })];
  cluster.run(500);
  assertEquals([cluster.calls.length, problem()], [2, null]);
  cluster.run(1000);
  assertEquals(problem(), "ipmi on n1: no route to host");
});

Deno.test("powering a node on does not count as fencing", () => {
  const cluster = new FencingSimulation([ipmi, device("hand", { agent: { kind: "manual" } })]);
  cluster.needs = [need(n2, { byOperator: true, action: "on" })];
  cluster.run(1500);
  assertEquals(cluster.results, [
    { kind: "switchedOn", target: n2, devices: [ipmi.name], by: [n1] },
  ]);
});

Deno.test("nodes are fenced concurrently unless they share a device", () => {
  const cluster = new FencingSimulation([
    device("each2", { targets: { [n2]: "2" } }),
    device("each3", { targets: { [n3]: "3" } }),
  ]);
  cluster.members = [n1];
  cluster.needs = [need(n2), need(n3)];
  cluster.run(500);
  assertEquals(cluster.calls.length, 2);

  const shared = new FencingSimulation([ipmi]);
  shared.needs = [need(n2), need(n1)];
  shared.run(500);
  assertEquals(shared.calls, ["n1: ipmi reboot n2"]);
  shared.run(1000);
  assertEquals(shared.calls, ["n1: ipmi reboot n2", "n3: ipmi reboot n1"]);
});

Deno.test("if the previous DC's call to a fence device is still running, a new DC waits before it calls that device", () => {
  const cluster = new FencingSimulation([ipmi]);
  const id = { serial: 4, epoch: { counter: 0, node: n3, generation: 1 } };
  const ordered = { serial: 4, target: n2, targetGeneration: 1, device: ipmi.name };
  cluster.executors.get(n3)?.order(
    { ...ordered, action: "off", because: "so" },
    id,
    0,
    cluster.now,
  );
  cluster.needs = [need(n2)];
  cluster.run(500);
  assertEquals(cluster.calls, ["n3: ipmi off n2"]);
  cluster.run(1000);
  assertEquals(cluster.calls, ["n3: ipmi off n2", "n1: ipmi reboot n2"]);
});

Deno.test("while a manual fence device waits for confirmation, hb retries only the earlier fencing levels", () => {
  const hand = device("hand", { level: 2, agent: { kind: "manual" } });
  const last = device("last", { level: 3 });
  const cluster = new FencingSimulation([ipmi, hand, last], () => fails("no route to host"));
  cluster.needs = [need(n2)];
  cluster.run(5000);
  assertEquals(cluster.calls, ["n1: ipmi reboot n2", "n1: ipmi reboot n2"]);
  assertEquals(
    cluster.fencer.progress[0]?.problem,
    "ipmi on n1: no route to host; hand: waiting for manual confirmation",
  );
});

Deno.test("watchdog fencing succeeds once the target has been unreachable for the timeout plus a margin", () => {
  const dog = device("dog", { agent: { kind: "watchdog" } });
  const cluster = new FencingSimulation([dog]);
  cluster.watchdogOf = 20_000;
  cluster.silentSince = asInstant(-10_000);
  cluster.needs = [need(n2)];
  cluster.run(14_900);
  assertEquals([cluster.results, cluster.calls], [[], []]);
  cluster.run(200);
  assertEquals(cluster.results, [
    { kind: "fenced", target: n2, generation: 1, action: "reboot", devices: [dog.name], by: [] },
  ]);
});

Deno.test("watchdog fencing does not succeed if the target becomes reachable again", () => {
  const cluster = new FencingSimulation([device("dog", { agent: { kind: "watchdog" } })]);
  cluster.watchdogOf = 20_000;
  cluster.silentSince = asInstant(0);
  cluster.needs = [need(n2)];
  cluster.run(24_000);
  cluster.silentSince = null;
  cluster.run(60_000);
  assertEquals(cluster.results, []);
});

Deno.test("watchdog fencing fails if the target node had no armed watchdog or is still reachable", () => {
  const dog = device("dog", { agent: { kind: "watchdog" } });
  for (
    const [silentSince, watchdogOf, why] of [
      [asInstant(-1e9), null, "the node's last report showed no watchdog that would reset it"],
      [null, 20_000, "watchdog fencing works only if the node is unreachable from all peers"],
    ] as const
  ) {
    const cluster = new FencingSimulation([dog]);
    Object.assign(cluster, { silentSince, watchdogOf });
    cluster.needs = [need(n2)];
    cluster.run(1000);
    assertEquals(cluster.results, []);
    assertEquals(cluster.fencer.progress[0]?.problem, `dog: ${why}`);
  }
});

Deno.test("fencing reports an error if no device is configured for the target", () => {
  const cluster = new FencingSimulation([device("other", { targets: { [n3]: "3" } })]);
  cluster.needs = [need(n2)];
  cluster.run(100);
  assertEquals(cluster.fencer.progress[0]?.problem, "no fence device is configured for the node");
});

Deno.test("if a node's monitor of a fence device has failed, hb prefers another node to call that device", () => {
  const cluster = new FencingSimulation(
    [{ ...ipmi, monitor: 60_000 }],
    (_, by) => by === n1 ? fails("no route to host") : done(),
  );
  cluster.run(15_000);
  cluster.needs = [need(n2)];
  cluster.run(1500);
  assertEquals(cluster.calls.at(-1), "n3: ipmi reboot n2");
  assertEquals(cluster.results.length, 1);
});

Deno.test("the next fencing level is tried if an agent never returns", () => {
  const cluster = new FencingSimulation(
    [ipmi, pdu1],
    ({ device }) => device.name === "ipmi" ? null : done(),
  );
  cluster.needs = [need(n2)];
  cluster.run(24_000);
  assertEquals(cluster.results, []);
  cluster.run(3000);
  assertEquals(cluster.unanswered, 1);
  assertEquals(cluster.results.map(({ devices }) => devices), [[pdu1.name]]);
});

Deno.test("if the node that runs a fence agent never reports a result, the DC tries the next fencing level", () => {
  const cluster = new FencingSimulation([{ ...ipmi, from: [n3] }, pdu1]);
  cluster.unresponsive = [n3];
  cluster.needs = [need(n2)];
  cluster.run(60_000);
  assertEquals(cluster.results, []);
  cluster.run(30_000);
  assertEquals(cluster.results.map(({ devices }) => devices), [[pdu1.name]]);
});

Deno.test("if an administrator requests a power-off while a fencing reboot is being retried, the next fence call uses the action off", () => {
  const cluster = new FencingSimulation([{ ...ipmi, retries: 3 }], () => fails("no route to host"));
  cluster.needs = [need(n2)];
  cluster.run(1500);
  cluster.needs = [need(n2, { action: "off", byOperator: true })];
  cluster.run(1000);
  assertEquals(cluster.calls, [
    "n1: ipmi reboot n2",
    "n3: ipmi reboot n2",
    "n1: ipmi off n2",
  ]);
});

Deno.test("a device that finds its node off does not power it on, and a failed power-on fails nothing", () => {
  const cluster = new FencingSimulation(
    [pdu1, pdu2],
    ({ device, action }) =>
      action === "on" ? fails("no power") : device === pdu1 ? isOff() : done(),
  );
  cluster.needs = [need(n2)];
  cluster.run(8000);
  assertEquals(cluster.results.map(({ kind }) => kind), ["fenced"]);
  assertEquals(
    [...new Set(cluster.calls)],
    ["n1: pdu1 off n2", "n1: pdu2 off n2", "n1: pdu2 on n2"],
  );
});

Deno.test("a device that has reported the running target as off is not used, but the next level is", () => {
  const cluster = new FencingSimulation(
    [device("libvirt", { monitor: 60_000 }), pdu1],
    (operation, by) =>
      operation.device.name === "libvirt" && by === n2 ? isOff() : works(operation, by),
  );
  const fencedBy = () => {
    cluster.needs = [need(n2)];
    cluster.run(5000).needs = [];
    return cluster.run(120_000).results.splice(0).flatMap(({ devices }) => devices);
  };
  cluster.run(15_000);
  assertEquals(fencedBy(), ["pdu1"]);
  cluster.answers = (operation, by) => by === n2 ? fails("unreachable") : works(operation, by);
  cluster.run(120_000);
  assertEquals(fencedBy(), ["pdu1"]);
  cluster.answers = works;
  cluster.run(120_000);
  assertEquals(fencedBy(), ["libvirt"]);
});

Deno.test("a corrected device fences a node that can no longer report the correction", () => {
  const devices = [device("libvirt", { monitor: 60_000 })];
  const cluster = new FencingSimulation(devices, (one, by) => by === n2 ? isOff() : works(one, by));
  cluster.run(15_000).needs = [need(n2)];
  assertEquals(cluster.run(30_000).results, []);
  devices[0] = { ...devices[0]!, targets: { ...devices[0]!.targets, [n2]: "new-machine" } };
  assert(cluster.run(70_000).results.length > 0);
});

Deno.test("an edit that keeps the machine keeps the finding that it is the wrong one", () => {
  const devices = [device("libvirt", { monitor: 60_000 })];
  const cluster = new FencingSimulation(devices, (one, by) => by === n2 ? isOff() : works(one, by));
  cluster.run(15_000);
  const executor = cluster.executors.get(n2)!;
  const edit = (changes: object) => {
    devices[0] = { ...devices[0]!, ...changes };
    executor.configure({ ...DEFAULT_FENCING_CONFIG, devices }, cluster.now);
    return executor.report.devices[0]!.state;
  };
  assertEquals(edit({ monitor: 0 }), "failed");
  cluster.needs = [need(n2)];
  assertEquals(cluster.run(30_000).results, []);
  assertEquals(edit({ targets: { ...devices[0]!.targets, [n2]: "new-machine" } }), "unknown");
  assert(cluster.run(70_000).results.length > 0);
});

Deno.test("an outlet that an earlier round has switched off is powered on too", () => {
  const off = new Set<unknown>();
  const cluster = new FencingSimulation([pdu1, pdu2], ({ device, action }) => {
    if (action === "status") return isOff();
    if (action !== "off") return done();
    if (device === pdu2 && cluster.now < 10_000) return fails("unreachable");
    return off.has(device) ? isOff() : (off.add(device), done());
  });
  cluster.needs = [need(n2)];
  while (cluster.results.length === 0) cluster.run(1000);
  cluster.needs = [];
  const ons = cluster.run(5000).calls.filter((call) => call.includes(" on "));
  assertEquals(ons, ["n1: pdu1 on n2", "n1: pdu2 on n2"]);
});
