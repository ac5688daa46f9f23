/** What the end of each operation makes of a resource: states, failures, expiry, clean-up. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import { INFINITY, instant } from "../../../../src/model/mod.ts";
import { dummy, ERROR, ExecutorRig, NOT_INSTALLED, NOT_RUNNING, OK } from "./executor_rig.ts";

const A = dummy("a");
const judged = (rig: ExecutorRig) => [rig.state("a"), rig.of("a").failcount];

Deno.test("a probe that finds it running adopts it, one that finds it stopped is no failure", () => {
  assertEquals(judged(new ExecutorRig([A]).tick().end(NOT_RUNNING)), ["stopped", 0]);
  const rig = new ExecutorRig([A]).tick().end(OK);
  assertEquals([...judged(rig), ...rig.kinds()], ["started", 0, "adopted"]);
});

Deno.test("a probe that finds it broken is a failure to be mended by a restart", () => {
  assertEquals(judged(new ExecutorRig([A]).tick().end(ERROR)), ["failed", 1]);
});

const LACKING = { kind: "notSpawned", why: "Too many open files", transient: true } as const;

Deno.test("what the host could not look at is as it was; that is told once, and looked at again", () => {
  const rig = ExecutorRig.busy(A);
  for (const now of [10_000, 20_000, 30_000]) rig.tick(now).end(LACKING);
  assertEquals([...judged(rig), ...rig.kinds()], ["started", 0, "notLooked"]);
  assertEquals(rig.begun, ["monitor a", "monitor a", "monitor a"]);
  rig.tick(40_000).end(OK).clear().tick(50_000).end(LACKING);
  assertEquals([...judged(rig), ...rig.kinds()], ["started", 0, "notLooked"]);
  assertEquals(judged(rig.tick(60_000).end(NOT_RUNNING)), ["failed", 1]);
});

Deno.test("a failure that was counted is not counted again because nobody could look in between", () => {
  const rig = ExecutorRig.busy(dummy("a", { onFail: { monitor: "ignore" } }));
  rig.tick(10_000).end(ERROR).tick(20_000).end(LACKING).clear().tick(30_000).end(ERROR);
  assertEquals([rig.begun, rig.kinds()], [["monitor a"], []]);
});

Deno.test("a probe that could not be made leaves it unknown, and is made again", () => {
  const rig = new ExecutorRig([A]).tick().end(LACKING);
  assertEquals(judged(rig), ["unknown", 0]);
  assertEquals(rig.tick().begun, ["probe a", "probe a"]);
  assertEquals(judged(rig.end(OK)), ["started", 0]);
});

Deno.test("a start that the host could not begin in all its time leaves it stopped, and counts one", () => {
  const rig = ExecutorRig.idle(A).order("a", "start").end(LACKING);
  assertEquals([...judged(rig), ...rig.kinds()], ["stopped", 1, "operation", "failures"]);
  assertEquals(judged(rig.order("a", "start").end(OK)), ["started", 1]);
});

Deno.test("a stop that could not be begun in all its time has not stopped it", () => {
  assertEquals(judged(ExecutorRig.busy(A).order("a", "stop").end(LACKING)), [
    "stopFailed",
    INFINITY,
  ]);
});

Deno.test("where the software is missing it is stopped, and forbidden before anyone needs it", () => {
  assertEquals(judged(new ExecutorRig([A]).tick().end(NOT_INSTALLED)), ["stopped", INFINITY]);
});

const BROKEN = { kind: "notSpawned", why: "/a is not executable", forbidden: true } as const;

Deno.test("an agent that cannot be executed forbids its node, and has nothing to stop there", () => {
  const rig = new ExecutorRig([A]).tick().end(BROKEN);
  assertEquals(judged(rig), ["stopped", INFINITY]);
  assertEquals(judged(rig.order("a", "stop").end(BROKEN)), ["stopped", INFINITY]);
  assertEquals(judged(ExecutorRig.idle(A).order("a", "start").end(BROKEN)), ["stopped", INFINITY]);
});

Deno.test("what runs goes on when its agent cannot be executed any more, and that is shown", () => {
  const rig = ExecutorRig.busy(A).tick(10_000).end(BROKEN).tick(20_000).end(BROKEN);
  assertEquals([...judged(rig), ...rig.kinds()], ["started", 0, "notLooked"]);
  assertEquals(rig.of("a").remark, "cannot be monitored: /a is not executable");
  const next = new ExecutorRig([A], rig.executor.saved()).tick().end(BROKEN);
  assertEquals(judged(next), ["started", 0], "a next life takes it for what it was");
  assertEquals([judged(next.tick(10_000).end(OK)), next.of("a").remark], [["started", 0], null]);
  assertEquals(judged(rig.order("a", "stop").end(BROKEN)), ["stopFailed", INFINITY]);
  rig.executor.cleanUp(A.id);
  assertEquals(
    judged(rig.tick().end(BROKEN)),
    ["stopped", INFINITY],
    "an operator has stopped it",
  );
});

Deno.test("a systemd that does not answer says nothing of its units", () => {
  const unit = dummy("a", { agent: { class: "systemd", type: "a" } });
  const output = "Responding=no\nsystemd is not responding: Failed to connect to bus\n";
  const silent = { kind: "timedOut", after: 20_000, output } as const;
  assertEquals(judged(ExecutorRig.busy(unit).tick(10_000).end(silent)), ["started", 0]);
  assertEquals(judged(new ExecutorRig([unit]).tick().end(silent)), ["unknown", 0]);
  const coming = { ...silent, output: `${output}the unit is still starting or stopping\n` };
  assertEquals(judged(ExecutorRig.busy(unit).tick(10_000).end(coming)), ["failed", 1]);
});

Deno.test("each failed monitor counts one", () => {
  const rig = ExecutorRig.busy(A).tick(10_000).end(NOT_RUNNING);
  assertEquals([...judged(rig), ...rig.kinds()], ["failed", 1, "operation", "failures"]);
  rig.order("a", "stop").end(OK).order("a", "start").end(OK).tick(20_000).end(ERROR);
  assertEquals(judged(rig), ["failed", 2]);
});

Deno.test("what has failed is monitored no more", () => {
  const rig = ExecutorRig.busy(A).tick(10_000).end(NOT_RUNNING).clear().tick(90_000);
  assertEquals(rig.begun, []);
});

Deno.test("a start that fails, or does not end, forbids the node", () => {
  assertEquals(judged(ExecutorRig.idle(A).order("a", "start").end(ERROR)), ["failed", INFINITY]);
  const slow = { kind: "timedOut", after: 20_000, output: "" } as const;
  assertEquals(judged(ExecutorRig.idle(A).order("a", "start").end(slow)), ["failed", INFINITY]);
});

Deno.test("a stop that fails leaves it stuck until somebody has looked", () => {
  const rig = ExecutorRig.busy(A).order("a", "stop").end(ERROR).clear();
  assertEquals(judged(rig), ["stopFailed", INFINITY]);
  rig.tick(999_999);
  assertEquals(rig.begun, []);
  rig.executor.cleanUp(A.id);
  rig.tick();
  assertEquals(rig.begun, ["probe a"]);
  assertEquals(judged(rig.end(NOT_RUNNING)), ["stopped", 0]);
});

Deno.test("a stop of what has stopped already is a good stop", () => {
  assertEquals(judged(ExecutorRig.busy(A).order("a", "stop").end(NOT_RUNNING)), ["stopped", 0]);
});

Deno.test("failures are forgotten failure_timeout after the last of them", () => {
  const timed = dummy("a", { failureTimeout: 60_000 });
  const rig = ExecutorRig.busy(timed).tick(10_000).end(NOT_RUNNING);
  rig.order("a", "stop").end(OK).order("a", "start").end(OK).tick(20_000).end(ERROR);
  assertEquals(rig.executor.deadline(), 80_000);
  assertEquals(judged(rig.tick(79_999)), ["failed", 2]);
  assertEquals(judged(rig.tick(80_000)), ["failed", 0]);
  assertEquals(rig.events.at(-1), { kind: "failuresForgotten", resource: A.id, why: "expired" });
});

Deno.test("a clean-up forgets failures and looks again; what runs well it leaves alone", () => {
  const rig = ExecutorRig.idle(A).order("a", "start").end(ERROR).clear();
  rig.executor.cleanUp(A.id);
  assertEquals(judged(rig.tick()), ["unknown", 0]);
  assertEquals([...rig.begun, ...rig.kinds()], ["probe a", "failuresForgotten"]);
  const well = ExecutorRig.busy(A);
  well.executor.cleanUp(A.id);
  assertEquals([...well.tick().begun, well.state("a"), ...well.kinds()], ["started"]);
});

Deno.test("a daemon that comes back adopts what it left, with its failures and its start", () => {
  const changed = dummy("a", { params: { x: "1" } });
  const first = ExecutorRig.busy(dummy("a", { migrationThreshold: 3 }));
  first.tick(10_000).end(ERROR).order("a", "stop").end(OK).order("a", "start").end(OK);
  const second = new ExecutorRig([changed], first.executor.saved());
  second.tick(15_000).end(OK);
  assertEquals(judged(second), ["started", 1]);
  assertEquals(second.of("a").definition, '["a",{}]', "as it was started, not as configured now");
  assertEquals(second.of("a").startedFor, 5000);
  assertEquals(second.of("a").lastFailure?.meaning, "error");
});

Deno.test("a daemon that comes back finds what died while it was away", () => {
  const second = new ExecutorRig([A], ExecutorRig.busy(A).executor.saved()).tick().end(NOT_RUNNING);
  assertEquals([...judged(second), second.of("a").definition], ["stopped", 0, null]);
  assertEquals(second.executor.saved(), {});
});

Deno.test("a daemon whose configuration has lost a resource still stops it as it was started", () => {
  const first = ExecutorRig.busy(A);
  const second = new ExecutorRig([], first.executor.saved()).tick().end(OK);
  assertEquals(judged(second), ["started", 0]);
  second.order("a", "stop").end(OK);
  assertEquals(second.executor.changesSince(0, instant(0)), { resources: {}, gone: [A.id] });
});

Deno.test("a start in progress is saved before its agent runs, so that a killed daemon knows of it", () => {
  const rig = ExecutorRig.idle(A);
  const before = rig.executor.savedVersion;
  rig.order("a", "start");
  assertEquals(rig.executor.savedVersion > before, true);
  assertEquals(rig.executor.saved()[A.id]?.running, A);
});

Deno.test("an address that another host answers for is remarked until it does so no more", () => {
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
