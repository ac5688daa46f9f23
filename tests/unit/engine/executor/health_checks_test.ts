/** Tests how a node runs its resources' health checks and reacts to their results. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { RawAgentRunResult } from "../../../../src/engine/executor/mod.ts";
import { type HealthCheck, type HealthCheckResult, INFINITY } from "../../../../src/model/mod.ts";
import { dummyResource, ExecutorRig, NOT_RUNNING, OK } from "./executor_rig.ts";

const result = (checkResult: HealthCheckResult): RawAgentRunResult => ({
  kind: "exited",
  status: 0,
  output: "",
  notes: [],
  checkResult,
});
const PASS = result({ verdict: "passed", cause: null, detail: "HTTP status 200" });
const FAIL = result({ verdict: "failed", cause: "refused", detail: "connection refused" });
const EXHAUSTED = result({ verdict: "unknown", cause: "exhausted", detail: "Too many open files" });
const REASON = "health check http://127.0.0.1/ failed: connection refused";

const check: HealthCheck = {
  http: "http://127.0.0.1/?token=secret",
  interval: 1000,
  timeout: 1000,
  rise: 1,
  fall: 2,
};
const A = dummyResource("a", { check, timeouts: { start: 5000 } });

/** Supplies the results of the next check attempts, advancing the clock until each is due. */
function answer(rig: ExecutorRig, ...outcomes: readonly RawAgentRunResult[]): ExecutorRig {
  for (const outcome of outcomes) {
    if (rig.tick().running.size === 0) rig.tick(rig.executor.deadline());
    const attempt = rig.running.values().find(({ attempt }) => attempt !== undefined);
    assert(attempt, "no attempt is running");
    rig.end(outcome, attempt.id);
  }
  return rig;
}

const starting = (config = A): ExecutorRig => ExecutorRig.idle(config).order("a", "start").end(OK);
const started = (config = A): ExecutorRig => answer(starting(config), PASS).clear();
const summary = (
  rig: ExecutorRig,
) => [rig.state("a"), rig.of("a").failcount, rig.of("a").check?.state];

Deno.test("a resource's start completes only after its health check has passed `rise` times in a row", () => {
  const rig = answer(starting({ ...A, check: { ...check, rise: 2 } }), FAIL, PASS, FAIL, PASS);
  assertEquals([rig.of("a").busy, rig.of("a").instruction?.finished], ["start", false]);
  assertEquals(summary(answer(rig, PASS)), ["started", 0, "passing"]);
  assertEquals(rig.of("a").instruction?.finished, true);
});

Deno.test("if a health check fails throughout the start timeout, hb counts one failure but leaves the resource started", () => {
  const rig = answer(starting().tick(4900), FAIL);
  assertEquals(rig.of("a").busy, "start");
  assertEquals(summary(answer(rig, FAIL)), ["started", 1, "failing"]);
  assertEquals(summary(answer(rig, FAIL, FAIL, FAIL)), ["started", 1, "failing"]);
  assertEquals([rig.of("a").lastFailure?.reason, rig.of("a").retry?.cause], [REASON, "check"]);
  assertEquals(
    [...summary(answer(rig, PASS).tick()), rig.of("a").retry],
    ["started", 1, "passing", undefined],
  );
});

Deno.test("with on_fail set to stop, a start fails if its health check does not pass within the start timeout", () => {
  const rig = answer(starting({ ...A, onFail: { start: "stop" } }).tick(4900), FAIL);
  assertEquals(rig.of("a").busy, "start");
  assertEquals(summary(answer(rig, FAIL)), ["failed", INFINITY, undefined]);
  assertEquals(rig.of("a").lastFailure?.reason, REASON);
});

Deno.test("a stop does not wait for a running health check, and the check's late result is ignored", () => {
  for (const rig of [starting().tick(), answer(started(), FAIL).tick(2000)]) {
    const [attempt] = rig.running.keys();
    rig.clear().stopLocally([A.id]);
    assertEquals([rig.begun, rig.cancelled], [["stop a"], [attempt]]);
    assertEquals(summary(rig.end(OK).end(FAIL, attempt).tick(60_000)), ["stopped", 0, undefined]);
    assertEquals(rig.running.size, 0);
  }
});

Deno.test("a single failed health check between passing checks causes no new report, disk write or event", () => {
  const rig = started();
  const { version, savedVersion } = rig.executor;
  answer(rig, PASS, FAIL, PASS, FAIL, PASS);
  assertEquals(
    [rig.executor.version, rig.executor.savedVersion, rig.events],
    [version, savedVersion, []],
  );
});

Deno.test("a health check that reaches its `fall` threshold counts as one resource failure, even if a concurrent monitor succeeds", () => {
  const rig = answer(answer(started(), FAIL).tick(10_000), FAIL).end(OK);
  assertEquals(summary(rig), ["started", 1, "failing"]);
  assertEquals(summary(answer(rig, FAIL, FAIL)), ["started", 1, "failing"]);
  assertEquals([rig.of("a").lastFailure?.reason, rig.kinds()], [REASON, ["operation", "failures"]]);
  assertEquals([...rig.order("a", "stop").running.values()][0]?.resumesService, true);
});

Deno.test("if a service has never passed its health check, stopping it also sends SIGCONT, in case it is frozen", () => {
  const resumes = (rig: ExecutorRig) =>
    rig.order("a", "stop").running.values().find(({ action }) => action === "stop")?.resumesService;
  const [waiting, failing] = [answer(starting(), FAIL), answer(starting().tick(5000), FAIL)];
  assertEquals([waiting, failing, started()].map(resumes), [true, true, undefined]);
});

Deno.test("with on_fail = ignore and no monitor, a failed resource counts as started again once its health check passes", () => {
  const rig = started({ ...A, monitors: [], onFail: { monitor: "ignore" } });
  assertEquals(summary(answer(rig, FAIL, FAIL)), ["failed", 0, "failing"]);
  assertEquals(summary(answer(rig, PASS)), ["started", 0, "passing"]);
});

Deno.test("a health check that cannot run for lack of file descriptors is reported once and does not fail the resource", () => {
  const rig = answer(started(), EXHAUSTED, EXHAUSTED, EXHAUSTED);
  assertEquals([summary(rig), rig.kinds()], [["started", 0, "unknown"], ["healthCheck"]]);
  const start = answer(starting(), EXHAUSTED);
  assertEquals(start.of("a").busy, "start");
  assertEquals(summary(answer(start.tick(5000), EXHAUSTED)), ["started", 0, "unknown"]);
});

Deno.test("a restarted daemon adopts a frozen service, and reports that its health check gets no response", () => {
  const rig = new ExecutorRig([A], started().executor.saved()).tick().end(OK).tick();
  assertEquals(summary(rig), ["started", 0, "pending"]);
  assertEquals(summary(answer(rig, FAIL, FAIL)), ["started", 1, "failing"]);
  assertEquals(rig.of("a").checkFault, "noResponse");
});

Deno.test("if the daemon restarts while a resource is starting, failed health checks do not count until the start timeout has passed", () => {
  const rig = new ExecutorRig([A], starting().executor.saved()).tick().end(OK);
  assertEquals(summary(answer(rig, FAIL, FAIL, FAIL)), ["started", 0, "pending"]);
  assertEquals(summary(answer(rig.tick(5000), FAIL)), ["started", 1, "failing"]);
});

Deno.test("in maintenance mode, hb starts no health checks and discards the result of a check that is already running", () => {
  const rig = answer(started(), FAIL).tick(2000);
  rig.executor.pauseMonitors(() => true);
  assertEquals(summary(rig.end(FAIL).tick(60_000)), ["started", 0, undefined]);
  assertEquals(rig.running.size, 0);
  rig.executor.pauseMonitors(() => false);
  assertEquals(summary(answer(rig.tick().end(OK), PASS)), ["started", 0, "passing"]);
});

Deno.test("if a health check is removed from the configuration while a start waits for it, the start completes", () => {
  const rig = starting().configure(dummyResource("a")).tick();
  assertEquals(summary(rig), ["started", 0, undefined]);
  assertEquals(summary(answer(rig.configure(A), PASS)), ["started", 0, "passing"]);
});

Deno.test("if a health check applies only to the promoted role, a promotion waits for it to pass, but a start does not", () => {
  const clone = {
    unique: false,
    notify: false,
    max: 2,
    nodeMax: 1,
    promoted: { max: 1, nodeMax: 1 },
  };
  const config = dummyResource("a", { monitors: [], check: { ...check, role: "promoted" } });
  const rig = new ExecutorRig([config], {}, clone).tick().end(NOT_RUNNING);
  assertEquals(summary(rig.order("a", "start").end(OK).tick()), ["started", 0, undefined]);
  assertEquals(answer(rig.order("a", "promote").end(OK), FAIL).of("a").busy, "promote");
  answer(rig, PASS, FAIL, FAIL);
  assertEquals([rig.of("a").promoted, rig.of("a").lastFailure?.role], [true, "promoted"]);
});

Deno.test("if many health checks are due at once, they begin in batches of 16", () => {
  const many = Array.from({ length: 40 }, (_, index) => dummyResource(`r${index}`, { check }));
  const rig = ExecutorRig.busy(...many);
  assertEquals([0, 0, 10, 20].map((now) => rig.tick(now).running.size), [16, 16, 32, 40]);
});

Deno.test("a node's report contains the validity dates of the TLS certificate from the latest passing health check", () => {
  const rig = started();
  for (const notAfter of [1000, 2000]) {
    const certificate = { notBefore: 0, notAfter };
    answer(rig, result({ verdict: "passed", cause: null, detail: "HTTP status 200", certificate }));
    assertEquals(rig.of("a").check?.certificate, certificate);
  }
});

const MISTYPED = { ...A, check: { ...check, http: "http://127.0.0.1:81/" } };

Deno.test("a changed health check that has never passed still only warns after a daemon restart", () => {
  for (const before of [started().configure(MISTYPED), started()]) {
    const rig = new ExecutorRig([MISTYPED], before.executor.saved()).tick().end(OK).tick();
    assertEquals(summary(answer(rig, FAIL, FAIL, FAIL)), ["started", 0, "failing"]);
    const proven = new ExecutorRig([MISTYPED], answer(rig, PASS).executor.saved());
    assertEquals(summary(answer(proven.tick().end(OK), FAIL, FAIL)), ["started", 1, "failing"]);
  }
});

Deno.test("a changed health check that has never passed does not fail a start", () => {
  const onFail = { start: "stop" } as const;
  const rig = ExecutorRig.idle({ ...A, onFail }).configure({ ...MISTYPED, onFail });
  answer(rig.order("a", "start").end(OK).tick(5000), FAIL);
  assertEquals([...summary(rig), rig.of("a").busy], ["started", 0, "failing", null]);
});
