/** Promotable clones on one node: roles, monitors per role and fail counts per operation. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import type { EffectiveCloneMetaAttributes } from "../../../../src/engine/executor/mod.ts";
import { INFINITY, type MonitorConfig, type ResourceConfig } from "../../../../src/model/mod.ts";
import { resource } from "./agents.ts";
import { dummyResource, ERROR, ExecutorRig, exited, NOT_RUNNING, OK } from "./executor_rig.ts";

const CLONE: EffectiveCloneMetaAttributes = {
  max: 2,
  nodeMax: 1,
  unique: false,
  notify: true,
  promoted: { max: 1, nodeMax: 1 },
};
const PROMOTED = exited(8);
const MONITORS: readonly MonitorConfig[] = [
  { interval: 10_000, depth: 0, role: null },
  { interval: 5000, depth: 0, role: "promoted" },
];
const DB = dummyResource("db", { monitors: MONITORS });

/**
 * Returns a test executor with one clone instance that has started and passed its first monitor. If
 * `promoted` is true, the instance has also been promoted.
 */
function started(config: ResourceConfig = DB, promoted = false): ExecutorRig {
  const rig = new ExecutorRig([config], {}, CLONE).tick().end(NOT_RUNNING);
  rig.order("db", "start").end(OK).tick().end(OK);
  if (promoted) rig.order("db", "promote").end(OK).tick().end(PROMOTED);
  return rig.clear();
}

const summary = (rig: ExecutorRig) => {
  const { state, promoted, failcount } = rig.of("db");
  return [state, promoted, failcount];
};

Deno.test("a promotable instance is monitored immediately, then at the interval of its role", () => {
  const rig = new ExecutorRig([DB], {}, CLONE).tick().end(NOT_RUNNING).clear();
  rig.order("db", "start").end(OK).tick();
  assertEquals(rig.begun, ["start db", "monitor db"]);
  rig.end(OK).tick(9999).tick(10_000);
  assertEquals([...rig.running.values()].map(({ interval }) => interval), [10_000]);
  rig.end(OK).order("db", "promote").end(OK).tick();
  assertEquals([...rig.running.values()].map(({ interval }) => interval), [5000]);
  rig.end(PROMOTED).tick(15_000).end(PROMOTED).tick(20_000).end(PROMOTED);
  rig.clear().order("db", "demote").end(OK).tick(24_999);
  assertEquals([...rig.running.values()].map(({ role }) => role), ["unpromoted"]);
});

Deno.test("a node records a clone instance's role after a promotion, a demotion or a daemon restart", () => {
  const rig = started(DB, true);
  assertEquals(summary(rig), ["started", true, 0]);
  const second = new ExecutorRig([DB], rig.executor.saved(), CLONE).tick();
  second.end(PROMOTED);
  assertEquals(summary(second), ["started", true, 0]);
  assertEquals(summary(rig.order("db", "demote").end(OK)), ["started", false, 0]);
});

Deno.test("a probe detects the promoted role of a healthy, degraded or failed instance", () => {
  const probed = (status: number) =>
    summary(new ExecutorRig([DB], {}, CLONE).tick().end(exited(status)));
  assertEquals(probed(8), ["started", true, 0]);
  assertEquals(probed(191), ["started", true, 0]);
  assertEquals(probed(9), ["failed", true, 1]);
  assertEquals(probed(190), ["started", false, 0]);
});

Deno.test("if a monitor finds a promotable instance in the wrong role, the instance is marked as failed", () => {
  const foundUnpromoted = started(DB, true).tick(5000).end(OK);
  assertEquals(summary(foundUnpromoted), ["failed", true, 1]);
  assertEquals(foundUnpromoted.of("db").lastFailure?.reason, "it is not promoted");
  const foundPromoted = started().tick(10_000).end(PROMOTED);
  assertEquals(summary(foundPromoted), ["failed", true, 1]);
  assertEquals(foundPromoted.of("db").failures[0]?.role, "unpromoted");
});

Deno.test("a resource that is not promotable counts as started if its monitor returns 'promoted'", () => {
  const rig = ExecutorRig.busy(DB).tick(10_000).end(PROMOTED);
  assertEquals(summary(rig), ["started", false, 0]);
});

Deno.test("after a failed promotion or demotion an instance is reported as promoted, except while a DC with 0.3.0 must plan its stop", () => {
  assertEquals(summary(started().order("db", "promote").end(ERROR)), ["failed", true, 1]);
  assertEquals(summary(started(DB, true).order("db", "demote").end(ERROR)), ["failed", false, 1]);
  const stuck = started(DB, true).order("db", "demote").end(ERROR).order("db", "stop").end(ERROR);
  assertEquals(summary(stuck).slice(0, 2), ["stopFailed", true]);
  const blocked = dummyResource("db", { monitors: MONITORS, onFail: { demote: "block" } });
  assertEquals(summary(started(blocked, true).order("db", "demote").end(ERROR)), [
    "failed",
    true,
    1,
  ]);
  const dead = started(DB, true).order("db", "demote").end(NOT_RUNNING);
  assertEquals(summary(dead), ["failed", false, 1]);
});

Deno.test("after a promoted instance fails, a successful demotion clears its failed state only if on_fail is demote", () => {
  const failed = (onFail: "restart" | "demote") => {
    const monitors: MonitorConfig[] = [MONITORS[0]!, { ...MONITORS[1]!, onFail }];
    const rig = started(dummyResource("db", { monitors }), true).tick(5000).end(exited(9));
    return summary(rig.order("db", "demote").end(OK));
  };
  assertEquals(failed("restart"), ["failed", false, 1]);
  assertEquals(failed("demote"), ["started", false, 1]);
});

Deno.test("each operation has its own fail count, and a failure with on_fail = ignore is not counted", () => {
  const rig = started().tick(10_000).end(ERROR);
  rig.order("db", "stop").end(OK).order("db", "start").end(OK).tick().end(OK);
  rig.order("db", "promote").end(ERROR);
  assertEquals(
    rig.of("db").failures.map(({ action, interval, count }) => [action, interval, count]),
    [["monitor", 10_000, 1], ["promote", 0, 1]],
  );
  assertEquals(rig.of("db").failcount, 2);
  const monitors: MonitorConfig[] = [{ interval: 1000, depth: 0, role: null, onFail: "ignore" }];
  const ignored = started(dummyResource("db", { monitors })).tick(1000).end(ERROR);
  assertEquals(
    [...summary(ignored), ignored.of("db").lastFailure?.status],
    ["failed", false, 0, 1],
  );
});

Deno.test("with on_fail = block, hb keeps monitoring a failed resource, and counts consecutive monitor failures as one", () => {
  const monitors: MonitorConfig[] = [{ interval: 1000, depth: 0, role: null, onFail: "block" }];
  const rig = started(dummyResource("db", { monitors, failureTimeout: 60_000 })).tick(1000).end(
    ERROR,
  );
  rig.tick(2000).end(ERROR).tick(3000).end(ERROR);
  assertEquals(summary(rig), ["failed", false, 1]);
  assertEquals(summary(rig.tick(4000).end(OK)), ["started", false, 1]);
  assertEquals(summary(rig.tick(100_000)), ["started", false, 1], "a failure that blocks stays");
});

Deno.test("a failed start counts as one failure if start failures are not fatal", () => {
  const rig = new ExecutorRig([DB], {}, CLONE, false).tick().end(NOT_RUNNING);
  assertEquals(summary(rig.order("db", "start").end(ERROR)), ["failed", false, 1]);
  assertEquals(summary(rig.order("db", "stop").end(ERROR)), ["stopFailed", false, INFINITY]);
});

Deno.test("a failed notification changes neither the state nor the fail count", () => {
  const rig = started();
  const meta = { notify_type: "pre", notify_operation: "promote" };
  rig.order("db", "notify", 90, 1, meta);
  assertEquals([...rig.running.values()][0]?.meta["notify_type"], "pre");
  rig.end(ERROR);
  assertEquals([...summary(rig), rig.of("db").instruction?.finished], ["started", false, 0, true]);
});

Deno.test("a clone's monitor receives the clone meta attributes, but not the notify_* variables of the preceding start", () => {
  const rig = new ExecutorRig([DB], {}, CLONE).tick().end(NOT_RUNNING);
  const meta = { clone: "1", notify_start_uname: "n1" };
  rig.order("db", "start", 1, 1, meta);
  const runningMeta = () => [...rig.running.values()][0]?.meta;
  assertEquals(runningMeta()?.["notify_start_uname"], "n1");
  rig.end(OK).tick();
  assertEquals(runningMeta(), {
    clone: "1",
    clone_max: "2",
    clone_node_max: "1",
    globally_unique: "false",
    notify: "true",
    promotable: "true",
    promoted_max: "1",
    promoted_node_max: "1",
    master_max: "1",
    master_node_max: "1",
  });
});

Deno.test("if a node stops a promoted instance on its own, it first attempts a demotion, and stops the instance whatever the result", () => {
  const rig = started(DB, true);
  rig.stopLocally([DB.id]);
  rig.end(OK);
  rig.stopLocally([DB.id]);
  assertEquals(rig.begun, ["demote db", "stop db"]);
  const failsToDemote = started(DB, true);
  failsToDemote.stopLocally([DB.id]);
  failsToDemote.end(ERROR);
  failsToDemote.stopLocally([DB.id]);
  assertEquals(failsToDemote.begun, ["demote db", "stop db"]);
});

Deno.test("if a stop cancels a promotion, the clone instance counts as failed and promoted until the stop finishes", () => {
  const rig = started().order("db", "promote").order("db", "stop");
  assertEquals(rig.cancelled.length, 1);
  rig.end(OK);
  assertEquals([...summary(rig), rig.of("db").busy], ["failed", true, 0, "stop"]);
  assertEquals(summary(rig.end(OK)), ["stopped", false, 0]);
});

Deno.test("a promotion waits for a running monitor to finish, but a demotion cancels the monitor", () => {
  const rig = started().tick(10_000).order("db", "promote");
  assertEquals([rig.cancelled, rig.begun, rig.of("db").busy], [[], ["monitor db"], "promote"]);
  rig.end(OK);
  assertEquals(rig.begun, ["monitor db", "promote db"]);
  const leaving = started(DB, true).tick(5000).order("db", "demote");
  assertEquals(leaving.cancelled.length, 1);
});

const PGSQL = { ...DB, agent: resource("ocf:heartbeat:pgsql").agent };

const demoted = (config: ResourceConfig): ExecutorRig =>
  started(config, true).order("db", "demote").end(OK).tick();

Deno.test("PostgreSQL has not failed if its demotion stopped it, and a lock holds it until a cleanup", () => {
  for (const isLocked of [true, false]) {
    const rig = demoted(PGSQL).end({ kind: "exited", status: 7, output: "", notes: [], isLocked });
    assertEquals(summary(rig), ["stopped", false, 0]);
    assertEquals(rig.of("db").lockedOut ?? false, isLocked);
    assertEquals(rig.clear().tick(60_000).begun, []);
    rig.executor.cleanUp(null);
    assertEquals(rig.of("db").lockedOut, undefined);
  }
});

Deno.test("a demotion excuses no other agent, no error and no later exit", () => {
  const later = demoted(PGSQL).end(OK).tick(10_000).end(NOT_RUNNING);
  for (const rig of [demoted(DB).end(NOT_RUNNING), demoted(PGSQL).end(ERROR), later]) {
    assertEquals(summary(rig), ["failed", false, 1]);
  }
});
