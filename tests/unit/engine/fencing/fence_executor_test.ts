import "../../../support/pure.ts";
import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import {
  type FenceAgentOperation,
  type FenceAgentResult,
  FenceExecutor,
} from "../../../../src/engine/fencing/mod.ts";
import { Random } from "../../../../src/base/mod.ts";
import {
  asFenceDeviceName,
  asInstant,
  DEFAULT_FENCING_CONFIG,
  type DispatchedActionId,
  type Epoch,
  type Event,
  type FenceAttempt,
  type FenceDeviceConfig,
  type FenceOrder,
} from "../../../../src/model/mod.ts";
import { device, n1, n2, n3 } from "./fencing_simulation.ts";

const DONE: FenceAgentResult = { kind: "done" };
const BROKEN: FenceAgentResult = { kind: "failed", why: "login failed" };
const WALL = 1_700_000_000_000;

const id = (serial: number, counter = 1): DispatchedActionId => ({
  serial,
  epoch: { counter, node: n1, generation: 1 } satisfies Epoch,
});

const order = (serial: number, changes: Partial<FenceOrder> = {}): FenceOrder => ({
  serial,
  target: n2,
  targetGeneration: 3,
  device: asFenceDeviceName("ipmi"),
  action: "off",
  because: "it has fallen silent",
  ...changes,
});

/** A `FenceExecutor` on n1, with a record of its agent calls and events. */
class ExecutorHarness {
  readonly fenceExecutor: FenceExecutor;
  readonly called: FenceAgentOperation[] = [];
  readonly events: Event[] = [];
  now = 0;

  constructor(devices: readonly FenceDeviceConfig[], saved: readonly FenceAttempt[] = []) {
    const fencing = { ...DEFAULT_FENCING_CONFIG, devices };
    this.fenceExecutor = new FenceExecutor(n1, fencing, saved, new Random(1), asInstant(0));
  }

  order(serial: number, changes: Partial<FenceOrder> = {}, counter = 1): void {
    this.fenceExecutor.order(
      order(serial, changes),
      id(serial, counter),
      WALL + this.now,
      this.at(),
    );
    this.#drain();
  }

  /** Completes the latest fence agent call with `outcome`. */
  end(outcome: FenceAgentResult, took = 1000): void {
    this.now += took;
    const last = this.called.at(-1)?.id ?? 0;
    this.fenceExecutor.finished(last, outcome, WALL + this.now, took, this.at());
    this.#drain();
  }

  /** Advances the time to the executor's next deadline. */
  wake(): void {
    this.now = this.fenceExecutor.deadline();
    this.fenceExecutor.tick(this.at());
    this.#drain();
  }

  configure(devices: readonly FenceDeviceConfig[]): void {
    this.fenceExecutor.configure({ ...DEFAULT_FENCING_CONFIG, devices }, this.at());
  }

  at() {
    return asInstant(this.now);
  }

  #drain(): void {
    for (const effect of this.fenceExecutor.drain()) {
      if (effect.kind === "runFence") this.called.push(effect.operation);
      else this.events.push(effect.event);
    }
  }

  get calls(): readonly string[] {
    return this.called.map(({ device, action, target }) => `${device.name} ${action} ${target}`);
  }

  get states(): readonly string[] {
    return this.fenceExecutor.report.attempts.map(({ id, state, why }) =>
      `${id.serial} ${state}${why === "" ? "" : `: ${why}`}`
    );
  }
}

const ipmi = device("ipmi");

Deno.test("a repeated fence request calls the device only once, and the fencing history shows the call's start time and result", () => {
  const harness = new ExecutorHarness([ipmi]);
  harness.now = 5000;
  harness.order(1);
  harness.order(1);
  assertEquals(harness.calls, ["ipmi off n2"]);
  assertEquals(harness.states, ["1 underWay"]);
  harness.end(DONE, 1200);
  harness.order(1);
  assertEquals(harness.calls.length, 1);
  assertEquals(harness.fenceExecutor.report.attempts, [{
    ...{ id: id(1), target: n2, generation: 3, action: "off", device: ipmi.name, by: n1 },
    ...{ because: "it has fallen silent", state: "done", why: "" },
    ...{ wall: WALL + 5000, took: 1200 },
  }]);
  assertEquals(harness.events.map(({ kind }) => kind), ["fenceBegun", "fenceEnded"]);
});

Deno.test("calls to one fence device run in sequence, and calls to different devices concurrently", () => {
  const harness = new ExecutorHarness([ipmi, device("pdu")]);
  harness.order(1);
  harness.order(2, { target: n3 });
  harness.order(3, { device: asFenceDeviceName("pdu") });
  assertEquals(harness.calls, ["ipmi off n2", "pdu off n2"]);
  harness.fenceExecutor.finished(1, DONE, WALL, 1, harness.at());
  harness.wake();
  assertEquals(harness.calls.at(-1), "ipmi off n3");
});

Deno.test("a fence agent's status call counts as successful only if the agent reports that the node is off", () => {
  const judged = (action: FenceOrder["action"], outcome: FenceAgentResult): string => {
    const harness = new ExecutorHarness([ipmi]);
    harness.order(1, { action });
    harness.end(outcome);
    return harness.states.join();
  };
  assertEquals(judged("status", { kind: "isOff" }), "1 done");
  assertEquals(judged("status", DONE), "1 failed: the node is still powered on");
  assertEquals(judged("status", BROKEN), "1 failed: login failed");
  assertEquals(judged("reboot", DONE), "1 done");
  assertEquals(judged("off", BROKEN), "1 failed: login failed");
  assertEquals(judged("off", { kind: "isOff" }), "1 done: it was already off, so hb leaves it off");
});

Deno.test("if a node cannot use the requested fence device, it fails the fence request immediately and gives the reason", () => {
  const harness = new ExecutorHarness([
    device("others", { from: [n2] }),
    device("hand", { agent: { kind: "manual" } }),
    device("dog", { agent: { kind: "watchdog" } }),
    { ...ipmi, targets: { [n3]: "3" } },
  ]);
  for (const [at, name] of ["others", "hand", "dog", "ipmi"].entries()) {
    harness.order(at, { device: asFenceDeviceName(name) });
  }
  assertEquals(harness.calls, []);
  assertEquals(harness.states, [
    "0 failed: n1 has no usable fence device others",
    "1 failed: n1 has no usable fence device hand",
    "2 failed: n1 has no usable fence device dog",
    "3 failed: the device is not configured on n1 to fence n2",
  ]);
});

Deno.test("if a fence agent does not finish in time, the call fails and the agent's late result is ignored", () => {
  const harness = new ExecutorHarness([ipmi]);
  harness.order(1);
  harness.wake();
  assertEquals(harness.now, 25_000);
  assertEquals(harness.states, ["1 failed: timed out"]);
  harness.order(2);
  harness.fenceExecutor.finished(1, DONE, WALL, 30_000, harness.at());
  assertEquals(harness.states, ["1 failed: timed out", "2 underWay"]);
});

Deno.test("a fence request from a new DC cancels the previous DC's queued fence requests", () => {
  const harness = new ExecutorHarness([ipmi]);
  harness.order(1);
  harness.order(2, { target: n3 });
  harness.order(1, { target: n3, action: "reboot" }, 2);
  harness.end(DONE);
  assertEquals(harness.calls, ["ipmi off n2", "ipmi reboot n3"]);
  assertEquals(harness.states, ["1 done", "1 underWay"]);
});

Deno.test("a node does not execute a repeated fence request again, even after the request has dropped out of the fencing history", () => {
  const harness = new ExecutorHarness([ipmi]);
  for (let serial = 1; serial <= 50; serial += 1) {
    harness.order(serial);
    harness.end(DONE);
  }
  assertEquals(harness.states.length, 24);
  assertEquals(harness.states.at(-1), "50 done");
  for (let serial = 1; serial <= 50; serial += 1) harness.order(serial);
  assertEquals(harness.calls.length, 50);
});

Deno.test("repeated identical fencing failures share one entry in the fencing history, so they do not displace other entries", () => {
  const harness = new ExecutorHarness([ipmi]);
  harness.order(1);
  harness.end(DONE);
  for (let serial = 2; serial <= 2000; serial += 1) {
    harness.order(serial);
    harness.end(serial === 3 ? { kind: "failed", why: "timed out" } : BROKEN);
  }
  assertEquals(harness.states, ["1 done", "3 failed: timed out", "2000 failed: login failed"]);
  for (let serial = 1; serial <= 2000; serial += 1) harness.order(serial);
  assertEquals(harness.calls.length, 2000);
});

Deno.test("a node executes a new DC's fence requests even if they reuse the serial numbers of the previous DC's requests", () => {
  const harness = new ExecutorHarness([ipmi]);
  for (let serial = 1; serial <= 1100; serial += 1) {
    harness.order(serial);
    harness.end(DONE);
  }
  for (const serial of [1, 1100]) {
    harness.order(serial, { target: n3 }, 2);
    harness.end(DONE);
  }
  harness.order(1101);
  assertEquals(harness.calls.length, 1102);
  assertEquals(harness.calls.at(-1), "ipmi off n3");
});

Deno.test("the fencing history survives a restart, and an interrupted call counts as failed", () => {
  const before = new ExecutorHarness([ipmi]);
  before.order(1);
  before.end(DONE);
  before.order(2);
  const harness = new ExecutorHarness([ipmi], before.fenceExecutor.report.attempts);
  assertEquals(harness.states, [
    "1 done",
    "2 failed: the daemon on this node exited during the call",
  ]);
  harness.order(2);
  assertEquals(harness.calls, []);
});

Deno.test("the fence executor returns the same report object until the report's content changes", () => {
  const harness = new ExecutorHarness([ipmi]);
  const before = harness.fenceExecutor.report;
  harness.fenceExecutor.tick(harness.at());
  assertStrictEquals(harness.fenceExecutor.report, before);
  harness.order(1);
  const under = harness.fenceExecutor.report;
  assert(under !== before);
  harness.order(1);
  harness.fenceExecutor.tick(harness.at());
  assertStrictEquals(harness.fenceExecutor.report, under);
});

Deno.test("hb first monitors a fence device within 10 s of start-up, and then at the configured interval", () => {
  const harness = new ExecutorHarness([{ ...ipmi, monitor: 3_600_000 }, device("never")]);
  harness.wake();
  assert(harness.now <= 10_000);
  assertEquals(harness.calls, ["ipmi monitor null"]);
  assertEquals(harness.fenceExecutor.report.devices[0]?.state, "unknown");
  harness.end(DONE);
  assertEquals(harness.fenceExecutor.report.devices.map(({ state }) => state), [
    "works",
    "unknown",
  ]);
  assertEquals(harness.fenceExecutor.deadline() - harness.now, 3_600_000);
  assertEquals(harness.events, []);
});

Deno.test("a failed fence device is monitored every minute, and its failure and recovery are logged once", () => {
  const harness = new ExecutorHarness([{ ...ipmi, monitor: 3_600_000 }]);
  harness.wake();
  harness.end(BROKEN);
  assertEquals(harness.fenceExecutor.report.devices, [
    { device: ipmi.name, state: "failed", why: "login failed" },
  ]);
  assertEquals(harness.fenceExecutor.deadline() - harness.now, 60_000);
  harness.wake();
  harness.end(BROKEN);
  harness.wake();
  harness.end(DONE);
  assertEquals(harness.events, [
    { kind: "fenceDevice", device: ipmi.name, works: false, why: "login failed" },
    { kind: "fenceDevice", device: ipmi.name, works: true, why: "" },
  ]);
});

Deno.test("a fence device's state changes from unknown to working after a successful fence call, but not after a failed call", () => {
  const harness = new ExecutorHarness([ipmi]);
  harness.order(1);
  harness.end(BROKEN);
  assertEquals(harness.fenceExecutor.report.devices[0]?.state, "unknown");
  harness.order(2);
  harness.end(DONE);
  assertEquals(harness.fenceExecutor.report.devices[0]?.state, "works");
});

Deno.test("removing a fence device lets its running call finish, and changing a device's parameters resets its state to unknown", () => {
  const harness = new ExecutorHarness([ipmi, device("pdu")]);
  harness.order(1);
  harness.configure([device("pdu")]);
  assertEquals(harness.fenceExecutor.report.devices.map((each) => each.device), ["pdu"]);
  harness.order(2);
  harness.end(DONE);
  assertEquals(harness.states, ["1 done", "2 failed: n1 has no usable fence device ipmi"]);
  assertEquals(harness.fenceExecutor.deadline(), Infinity);

  harness.order(3, { device: asFenceDeviceName("pdu") });
  harness.end(DONE);
  harness.configure([device("pdu")]);
  assertEquals(harness.fenceExecutor.report.devices[0]?.state, "works");
  harness.configure([device("pdu", { params: { ip: "192.0.2.9" } })]);
  assertEquals(harness.fenceExecutor.report.devices[0]?.state, "unknown");
});

Deno.test("a node queues at most 64 calls per fence device, and truncates each request's reason to 1,000 characters", () => {
  const harness = new ExecutorHarness([device("ipmi")]);
  for (let serial = 1; serial <= 100; serial++) {
    harness.order(serial, { because: "x".repeat(5000) });
  }
  const { attempts } = harness.fenceExecutor.report;
  assertEquals(attempts.at(-1)?.why, "64 calls are already queued for ipmi");
  assert(attempts.every(({ because }) => because.length === 1000));
});

Deno.test("a node refuses a fence request if the fence device is configured so that it would power off the wrong node", () => {
  const harness = new ExecutorHarness([device("ipmi", { targets: { [n1]: "n1", [n2]: "n1" } })]);
  harness.order(1);
  const [attempt] = harness.fenceExecutor.report.attempts;
  assertEquals([harness.calls, attempt?.state], [[], "failed"]);
  assert(attempt?.why.startsWith("Wrong fence target"));
});
