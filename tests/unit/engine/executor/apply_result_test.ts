/** The effect of operation results on a resource: states, fail counts, expiry and cleanup. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { asInstant, INFINITY, lastingPolicyOf } from "../../../../src/model/mod.ts";
import {
  dummyResource,
  ERROR,
  ExecutorRig,
  NOT_INSTALLED,
  NOT_RUNNING,
  OK,
} from "./executor_rig.ts";

const A = dummyResource("a");
const stateAndFailcount = (rig: ExecutorRig) => [rig.state("a"), rig.of("a").failcount];

Deno.test("a probe marks a resource as started or stopped, and neither result increases the fail count", () => {
  assertEquals(stateAndFailcount(new ExecutorRig([A]).tick().end(NOT_RUNNING)), ["stopped", 0]);
  const rig = new ExecutorRig([A]).tick().end(OK);
  assertEquals([...stateAndFailcount(rig), ...rig.kinds()], ["started", 0, "adopted"]);
});

Deno.test("if a probe returns an error, the resource is marked as failed and its fail count is 1", () => {
  assertEquals(stateAndFailcount(new ExecutorRig([A]).tick().end(ERROR)), ["failed", 1]);
});

const EXHAUSTED = { kind: "notSpawned", why: "Too many open files", transient: true } as const;

Deno.test("if hb repeatedly cannot spawn a monitor, the resource stays started, hb logs the problem once and keeps retrying", () => {
  const rig = ExecutorRig.busy(A);
  for (const now of [10_000, 20_000, 30_000]) rig.tick(now).end(EXHAUSTED);
  assertEquals([...stateAndFailcount(rig), ...rig.kinds()], ["started", 0, "notLooked"]);
  assertEquals(rig.begun, ["monitor a", "monitor a", "monitor a"]);
  rig.tick(40_000).end(OK).clear().tick(50_000).end(EXHAUSTED);
  assertEquals([...stateAndFailcount(rig), ...rig.kinds()], ["started", 0, "notLooked"]);
  assertEquals(stateAndFailcount(rig.tick(60_000).end(NOT_RUNNING)), ["failed", 1]);
});

Deno.test("hb does not log a repeated monitor failure again, even if one monitor in between could not be spawned", () => {
  const rig = ExecutorRig.busy(dummyResource("a", { onFail: { monitor: "ignore" } }));
  rig.tick(10_000).end(ERROR).tick(20_000).end(EXHAUSTED).clear().tick(30_000).end(ERROR);
  assertEquals([rig.begun, rig.kinds()], [["monitor a"], []]);
});

Deno.test("a probe that cannot be spawned leaves the state unknown and is retried", () => {
  const rig = new ExecutorRig([A]).tick().end(EXHAUSTED);
  assertEquals(stateAndFailcount(rig), ["unknown", 0]);
  assertEquals(rig.tick().begun, ["probe a", "probe a"]);
  assertEquals(stateAndFailcount(rig.end(OK)), ["started", 0]);
});

Deno.test("if hb cannot spawn the agent for a start, the resource stays stopped and its fail count increases by one", () => {
  const rig = ExecutorRig.idle(A).order("a", "start").end(EXHAUSTED);
  assertEquals(
    [...stateAndFailcount(rig), ...rig.kinds()],
    ["stopped", 1, "operation", "failures"],
  );
  assertEquals(stateAndFailcount(rig.order("a", "start").end(OK)), ["started", 1]);
});

Deno.test("if hb cannot spawn the agent for a stop, the stop counts as failed", () => {
  assertEquals(stateAndFailcount(ExecutorRig.busy(A).order("a", "stop").end(EXHAUSTED)), [
    "stopFailed",
    INFINITY,
  ]);
});

Deno.test("if a probe returns 'not installed', the resource counts as stopped and is banned from that node", () => {
  assertEquals(stateAndFailcount(new ExecutorRig([A]).tick().end(NOT_INSTALLED)), [
    "stopped",
    INFINITY,
  ]);
});

const BROKEN = { kind: "notSpawned", why: "/a is not executable", forbidden: true } as const;

Deno.test("if a node cannot execute an agent, the resource is banned from that node and counts as stopped there", () => {
  const rig = new ExecutorRig([A]).tick().end(BROKEN);
  assertEquals(stateAndFailcount(rig), ["stopped", INFINITY]);
  assertEquals(stateAndFailcount(rig.order("a", "stop").end(BROKEN)), ["stopped", INFINITY]);
  assertEquals(stateAndFailcount(ExecutorRig.idle(A).order("a", "start").end(BROKEN)), [
    "stopped",
    INFINITY,
  ]);
});

Deno.test("if a running resource's agent is no longer executable, the resource stays started and shows 'cannot be monitored'", () => {
  const rig = ExecutorRig.busy(A).tick(10_000).end(BROKEN).tick(20_000).end(BROKEN);
  assertEquals([...stateAndFailcount(rig), ...rig.kinds()], ["started", 0, "notLooked"]);
  assertEquals(rig.of("a").remark, "cannot be monitored: /a is not executable");
  const next = new ExecutorRig([A], rig.executor.saved()).tick().end(BROKEN);
  assertEquals(stateAndFailcount(next), ["started", 0], "a restarted daemon keeps the state");
  assertEquals(
    [stateAndFailcount(next.tick(10_000).end(OK)), next.of("a").remark],
    [["started", 0], null],
  );
  assertEquals(stateAndFailcount(rig.order("a", "stop").end(BROKEN)), ["stopFailed", INFINITY]);
  rig.executor.cleanUp(A.id);
  assertEquals(
    stateAndFailcount(rig.tick().end(BROKEN)),
    ["stopped", INFINITY],
    "an operator has stopped it",
  );
});

Deno.test("a probe or monitor leaves a systemd resource's state unchanged if systemd does not respond", () => {
  const unit = dummyResource("a", { agent: { class: "systemd", type: "a" } });
  const output = "Responding=no\nsystemd is not responding: Failed to connect to bus\n";
  const unresponsive = { kind: "timedOut", after: 20_000, output } as const;
  assertEquals(stateAndFailcount(ExecutorRig.busy(unit).tick(10_000).end(unresponsive)), [
    "started",
    0,
  ]);
  assertEquals(stateAndFailcount(new ExecutorRig([unit]).tick().end(unresponsive)), ["unknown", 0]);
  const coming = { ...unresponsive, output: `${output}the unit is still starting or stopping\n` };
  assertEquals(stateAndFailcount(ExecutorRig.busy(unit).tick(10_000).end(coming)), ["failed", 1]);
});

Deno.test("each failed monitor increases the fail count by one", () => {
  const rig = ExecutorRig.busy(A).tick(10_000).end(NOT_RUNNING);
  assertEquals([...stateAndFailcount(rig), ...rig.kinds()], ["failed", 1, "operation", "failures"]);
  rig.order("a", "stop").end(OK).order("a", "start").end(OK).tick(20_000).end(ERROR);
  assertEquals(stateAndFailcount(rig), ["failed", 2]);
});

Deno.test("a failed resource is no longer monitored", () => {
  const rig = ExecutorRig.busy(A).tick(10_000).end(NOT_RUNNING).clear().tick(90_000);
  assertEquals(rig.begun, []);
});

Deno.test("if a start fails or times out, the resource is banned from that node", () => {
  assertEquals(stateAndFailcount(ExecutorRig.idle(A).order("a", "start").end(ERROR)), [
    "failed",
    INFINITY,
  ]);
  const slow = { kind: "timedOut", after: 20_000, output: "" } as const;
  assertEquals(stateAndFailcount(ExecutorRig.idle(A).order("a", "start").end(slow)), [
    "failed",
    INFINITY,
  ]);
});

Deno.test("a failed stop blocks the resource until a cleanup", () => {
  const rig = ExecutorRig.busy(A).order("a", "stop").end(ERROR).clear();
  assertEquals(stateAndFailcount(rig), ["stopFailed", INFINITY]);
  rig.tick(999_999);
  assertEquals(rig.begun, []);
  rig.executor.cleanUp(A.id);
  rig.tick();
  assertEquals(rig.begun, ["probe a"]);
  assertEquals(stateAndFailcount(rig.end(NOT_RUNNING)), ["stopped", 0]);
});

Deno.test("a stop that returns 'not running' succeeds", () => {
  assertEquals(stateAndFailcount(ExecutorRig.busy(A).order("a", "stop").end(NOT_RUNNING)), [
    "stopped",
    0,
  ]);
});

Deno.test("failures expire failure_timeout after the last failure", () => {
  const timed = dummyResource("a", { failureTimeout: 60_000 });
  const rig = ExecutorRig.busy(timed).tick(10_000).end(NOT_RUNNING);
  rig.order("a", "stop").end(OK).order("a", "start").end(OK).tick(20_000).end(ERROR);
  assertEquals(rig.executor.deadline(), 80_000);
  assertEquals(stateAndFailcount(rig.tick(79_999)), ["failed", 2]);
  assertEquals(stateAndFailcount(rig.tick(80_000)), ["failed", 0]);
  assertEquals(rig.events.at(-1), { kind: "failuresForgotten", resource: A.id, why: "expired" });
});

Deno.test("a cleanup resets a failed resource's fail count and probes it again, but does not affect a healthy resource", () => {
  const rig = ExecutorRig.idle(A).order("a", "start").end(ERROR).clear();
  rig.executor.cleanUp(A.id);
  assertEquals(stateAndFailcount(rig.tick()), ["unknown", 0]);
  assertEquals([...rig.begun, ...rig.kinds()], ["probe a", "failuresForgotten"]);
  const healthy = ExecutorRig.busy(A);
  healthy.executor.cleanUp(A.id);
  assertEquals([...healthy.tick().begun, healthy.state("a"), ...healthy.kinds()], ["started"]);
});

Deno.test("a restarted daemon adopts a running resource with its failures, definition and start time", () => {
  const changed = dummyResource("a", { params: { x: "1" } });
  const first = ExecutorRig.busy(dummyResource("a", { migrationThreshold: 3 }));
  first.tick(10_000).end(ERROR).order("a", "stop").end(OK).order("a", "start").end(OK);
  const second = new ExecutorRig([changed], first.executor.saved());
  second.tick(15_000).end(OK);
  assertEquals(stateAndFailcount(second), ["started", 1]);
  assertEquals(second.of("a").definition, '["a",{}]', "as it was started, not as configured now");
  assertEquals(second.of("a").startedFor, 5000);
  assertEquals(second.of("a").lastFailure?.meaning, "error");
});

Deno.test("if a resource died while the daemon was down, the restarted daemon reports it as stopped and counts no failure", () => {
  const second = new ExecutorRig([A], ExecutorRig.busy(A).executor.saved()).tick().end(NOT_RUNNING);
  assertEquals([...stateAndFailcount(second), second.of("a").definition], ["stopped", 0, null]);
  assertEquals(second.executor.saved(), {});
});

Deno.test("a restarted daemon adopts and stops a resource that was removed from the configuration", () => {
  const first = ExecutorRig.busy(A);
  const second = new ExecutorRig([], first.executor.saved()).tick().end(OK);
  assertEquals(stateAndFailcount(second), ["started", 0]);
  second.order("a", "stop").end(OK);
  assertEquals(second.executor.changesSince(0, asInstant(0)), { resources: {}, gone: [A.id] });
});

Deno.test("the executor records a resource as running in its saved state before the start action finishes", () => {
  const rig = ExecutorRig.idle(A);
  const before = rig.executor.savedVersion;
  rig.order("a", "start");
  assertEquals(rig.executor.savedVersion > before, true);
  assertEquals(rig.executor.saved()[A.id]?.running, A);
});

Deno.test('a resource shows "duplicate IP address" until no other host replies for its address or the resource stops', () => {
  const answered = { kind: "addressAnswered", address: "10.0.0.1", mac: "aa:bb" } as const;
  const taken = { kind: "exited", status: 0, output: "", notes: [answered] } as const;
  const rig = ExecutorRig.idle(A).order("a", "start").end(taken);
  const remark =
    "duplicate IP address: another host replies (aa:bb for 10.0.0.1); remove the address from that host";
  assertEquals(rig.of("a").remark, remark);
  rig.order("a", "stop").end(OK);
  assertEquals(rig.of("a").remark, null);
  rig.order("a", "start").end(taken);
  assertEquals(rig.of("a").remark, remark);
  rig.order("a", "start").end({ ...taken, notes: [{ ...answered, mac: null }] });
  assertEquals(rig.of("a").remark, null);
});

const BLOCKING = dummyResource("a", {
  onFail: { monitor: "block", start: "block", stop: "block" },
});

/** Starts a daemon with the state as hb 0.3.0 saved it, which never marks a failure as unresolved. */
function upgraded({ executor }: ExecutorRig, config = BLOCKING): ExecutorRig {
  const saved = JSON.stringify(
    executor.saved(),
    (key, value) => key === "unresolved" ? undefined : value,
  );
  return new ExecutorRig([config], JSON.parse(saved)).tick(30_000);
}

const stateAndHold = (rig: ExecutorRig) => [
  rig.state("a"),
  lastingPolicyOf(BLOCKING, rig.of("a").failures),
];

Deno.test('an upgrade from 0.3.0 keeps the hold of on_fail = "block"', () => {
  for (const result of [NOT_RUNNING, ERROR]) {
    const rig = upgraded(ExecutorRig.busy(BLOCKING).tick(10_000).end(result)).end(result);
    assertEquals(stateAndHold(rig), ["failed", "block"]);
    const restarted = new ExecutorRig([BLOCKING], rig.executor.saved()).tick().end(NOT_RUNNING);
    assertEquals(stateAndHold(restarted), ["stopped", "block"]);
    assertEquals(stateAndHold(rig.tick(40_000).end(OK)), ["started", null], "a monitor ends it");
  }
  const notStarted = ExecutorRig.idle(BLOCKING).order("a", "start").end(ERROR);
  assertEquals(stateAndHold(upgraded(notStarted).end(NOT_RUNNING)), ["failed", "block"]);
  const notStopped = ExecutorRig.busy(BLOCKING).order("a", "stop").end(ERROR);
  assertEquals(stateAndHold(upgraded(notStopped).end(OK)), ["stopFailed", "block"]);
});

Deno.test("an upgrade from 0.3.0 holds no resource for a failure that was resolved", () => {
  const failed = (config = BLOCKING) => ExecutorRig.busy(config).tick(10_000).end(ERROR);
  assertEquals(stateAndHold(upgraded(failed().tick(20_000).end(OK)).end(OK)), ["started", null]);
  const stopped = () => failed(A).tick(11_000).order("a", "stop").end(OK);
  assertEquals(stateAndHold(upgraded(stopped()).end(NOT_RUNNING)), ["stopped", null]);
  const restarted = stopped().order("a", "start").end(OK);
  assertEquals(stateAndHold(upgraded(restarted).end(NOT_RUNNING)), ["stopped", null]);
  assertEquals(stateAndHold(upgraded(failed(A), A).end(NOT_RUNNING)), ["stopped", null]);
});
