/** Paused monitors, as in maintenance mode. */
import "../../../support/pure.ts";
import { reverseOrderStopSteps } from "../../../../src/engine/executor/stop_order.ts";
import { assertEquals } from "@std/assert";
import type { ResourceId } from "../../../../src/model/mod.ts";
import { dummyResource, ERROR, ExecutorRig, NOT_RUNNING, OK } from "./executor_rig.ts";

const A = dummyResource("a");
const B = dummyResource("b");

const all = () => true;
const none = () => false;
const only = (id: ResourceId) => (one: ResourceId) => one === id;

Deno.test("while a resource's monitoring is paused, hb runs no monitor action for it and schedules no timer", () => {
  const rig = ExecutorRig.busy(A, B);
  rig.executor.pauseMonitors(only(A.id));
  rig.tick(10_000);
  assertEquals(rig.begun, ["monitor b"]);
  rig.end(OK);
  rig.executor.pauseMonitors(all);
  rig.tick(60_000);
  assertEquals(rig.begun, ["monitor b"]);
  assertEquals(rig.executor.deadline() > 60_000, true);
});

Deno.test("a resource that stopped while its monitors were paused is probed afterwards, and does not count as failed", () => {
  const rig = ExecutorRig.busy(A);
  rig.executor.pauseMonitors(all);
  rig.tick(20_000);
  rig.executor.pauseMonitors(none);
  rig.tick(20_000);
  assertEquals(rig.begun, ["probe a"]);
  rig.end(NOT_RUNNING).tick(60_000);
  assertEquals([rig.state("a"), rig.of("a").failcount], ["stopped", 0]);
  assertEquals(rig.begun, ["probe a"]);
});

Deno.test("after monitoring is paused and resumed, recurring monitors continue if a probe finds the resource running", () => {
  const rig = ExecutorRig.busy(A);
  rig.executor.pauseMonitors(all);
  rig.executor.pauseMonitors(none);
  rig.tick(20_000).end(OK).tick(29_999);
  assertEquals(rig.begun, ["probe a"]);
  rig.tick(30_000);
  assertEquals(rig.begun, ["probe a", "monitor a"]);
});

Deno.test("after monitoring is paused and resumed, a stopped resource has the state unknown until it is probed", () => {
  const rig = ExecutorRig.idle(A);
  rig.executor.pauseMonitors(all);
  rig.executor.pauseMonitors(none);
  assertEquals(rig.state("a"), "unknown");
  rig.tick().end(OK);
  assertEquals(rig.state("a"), "started");
});

Deno.test("if paused monitoring resumes while a resource is starting, hb does not probe that resource", () => {
  const rig = ExecutorRig.idle(A);
  rig.executor.pauseMonitors(all);
  rig.order("a", "start");
  rig.executor.pauseMonitors(none);
  rig.tick(1).end(OK).tick(2);
  assertEquals([rig.begun, rig.state("a")], [["start a"], "started"]);
});

Deno.test("a resource whose stop failed stays blocked after its monitors are paused and resumed", () => {
  const rig = ExecutorRig.busy(A);
  rig.order("a", "stop").end(ERROR);
  rig.executor.pauseMonitors(all);
  rig.executor.pauseMonitors(none);
  rig.tick(60_000);
  assertEquals(rig.begun, ["stop a"]);
  assertEquals(rig.state("a"), "stopFailed");
});

Deno.test("stopLocally stops a running resource unless the caller asks to keep that resource", () => {
  const rig = ExecutorRig.busy(A, B);
  assertEquals(rig.executor.stopLocally(reverseOrderStopSteps([A.id, B.id]), only(B.id)), false);
  rig.tick(1).end(OK);
  assertEquals(rig.executor.stopLocally(reverseOrderStopSteps([A.id, B.id]), only(B.id)), true);
  assertEquals(rig.executor.active(), [B.id]);
});

Deno.test("a monitor that overlaps maintenance does not count a manual restart as a failure", () => {
  for (const outcome of [NOT_RUNNING, ERROR]) {
    for (const outlastsMaintenance of [false, true]) {
      const rig = ExecutorRig.busy(A).tick(10_000);
      rig.executor.pauseMonitors(all);
      if (outlastsMaintenance) rig.executor.pauseMonitors(none);
      rig.end(outcome);
      assertEquals([rig.state("a"), rig.of("a").failcount], ["started", 0]);
      rig.executor.pauseMonitors(none);
      rig.tick(11_000).end(OK).tick(21_000).end(outcome);
      assertEquals(rig.begun, ["monitor a", "probe a", "monitor a"]);
      assertEquals([rig.state("a"), rig.of("a").failcount], ["failed", 1]);
    }
  }
});

Deno.test("a failure that began with maintenance and still lasts counts when maintenance ends", () => {
  const rig = ExecutorRig.busy(A).tick(10_000);
  rig.executor.pauseMonitors(all);
  rig.end(ERROR).tick(60_000);
  assertEquals(rig.of("a").failcount, 0);
  rig.executor.pauseMonitors(none);
  rig.tick().end(ERROR);
  assertEquals([rig.state("a"), rig.of("a").failcount], ["failed", 1]);
});

/** Restarts the daemon during maintenance. Its first probe is then running. */
function restartedInMaintenance({ executor, now }: ExecutorRig): ExecutorRig {
  const rig = new ExecutorRig([A], executor.saved());
  rig.executor.pauseMonitors(all);
  return rig.tick(now + 1000);
}

Deno.test("the end of maintenance withdraws its own failures, and keeps earlier ones", () => {
  const earlier = ExecutorRig.busy(A).tick(10_000).end(ERROR);
  earlier.order("a", "stop").end(OK).order("a", "start").end(OK);
  const rig = restartedInMaintenance(restartedInMaintenance(earlier).end(ERROR)).end(ERROR);
  assertEquals(rig.of("a").failcount, 3);
  rig.executor.pauseMonitors(none);
  assertEquals(rig.state("a"), "unknown");
  rig.tick().end(OK);
  assertEquals([rig.of("a").failcount, rig.of("a").lastFailure], [1, earlier.of("a").lastFailure]);
});

Deno.test("the end of maintenance does not bring back failures that were cleaned up", () => {
  const rig = restartedInMaintenance(ExecutorRig.busy(A).tick(10_000).end(ERROR)).end(ERROR);
  rig.executor.cleanUp(null);
  rig.tick(20_000).end(ERROR);
  rig.executor.pauseMonitors(none);
  rig.tick().end(OK);
  assertEquals([rig.state("a"), rig.of("a").failcount], ["started", 0]);
});

Deno.test("a probe that outlasts maintenance is repeated before its failure counts", () => {
  const rig = restartedInMaintenance(restartedInMaintenance(ExecutorRig.busy(A)).end(ERROR));
  rig.executor.pauseMonitors(none);
  assertEquals(rig.of("a").failcount, 0);
  rig.end(ERROR);
  assertEquals([rig.state("a"), rig.of("a").failcount], ["unknown", 0]);
  rig.tick().end(ERROR).tick(60_000);
  assertEquals([rig.state("a"), rig.of("a").failcount], ["failed", 1]);
});

Deno.test("failures are withdrawn if maintenance ended while the daemon was stopped", () => {
  const { executor } = restartedInMaintenance(ExecutorRig.busy(A)).end(ERROR);
  const rig = new ExecutorRig([A], executor.saved());
  rig.executor.pauseMonitors(none);
  rig.tick(5000).end(OK);
  assertEquals([rig.state("a"), rig.of("a").failcount], ["started", 0]);
});

Deno.test("a failed stop, role change or lasting on_fail outlasts maintenance", () => {
  const blocking = dummyResource("a", { onFail: { start: "block" } });
  for (const action of ["start", "stop", "promote", "demote"] as const) {
    const rig = action === "start" ? ExecutorRig.idle(blocking) : ExecutorRig.busy(A);
    rig.order("a", action);
    rig.executor.pauseMonitors(all);
    const { state, failures } = rig.end(ERROR).of("a");
    assertEquals(failures.length, 1);
    rig.executor.pauseMonitors(none);
    assertEquals([rig.state("a"), rig.of("a").failures], [state, failures], action);
  }
});
