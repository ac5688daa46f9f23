/** A restart of a systemd unit outside of hb gets the time of a start, and is no failure. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import type { RawAgentRunResult } from "../../../../src/engine/executor/mod.ts";
import { asInstant, asNodeName } from "../../../../src/model/mod.ts";
import { resource } from "./agents.ts";
import { dummyResource, ExecutorRig, exited, OK } from "./executor_rig.ts";

type Exited = RawAgentRunResult & { kind: "exited" };

const APP = dummyResource("app", {
  agent: resource("systemd:app").agent,
  check: { http: "http://127.0.0.1/", interval: 1000, timeout: 1000, rise: 1, fall: 2 },
  monitors: [{ interval: 3_600_000, depth: 0, role: null }],
  timeouts: { start: 60_000 },
});
const PASS: Exited = {
  ...OK as Exited,
  checkResult: { verdict: "passed", cause: null, detail: "HTTP status 200" },
};
const FAIL: Exited = {
  ...OK as Exited,
  checkResult: { verdict: "failed", cause: "refused", detail: "connection refused" },
};
const ACTIVE = exited(0, "ActiveState=active") as Exited;
const restart = (began = 1, age = 0) => ({ restart: { began, age } });

/** Gives every health check the same result, at least once, for `duration`. */
function checkFor(rig: ExecutorRig, duration: number, outcome: Exited): ExecutorRig {
  const end = rig.now + duration;
  do {
    const find = () => rig.running.values().find(({ attempt }) => attempt !== undefined);
    rig.tick();
    if (find() === undefined) rig.tick(rig.executor.deadline());
    const attempt = find();
    assert(attempt, "no check is running");
    rig.end(outcome, attempt.id);
  } while (rig.now < end);
  return rig;
}

/** The main process exits, and the monitor that follows has this result. */
function exit(rig: ExecutorRig, outcome: RawAgentRunResult): ExecutorRig {
  rig.executor.noteProcessExit(APP.id, asInstant(rig.now));
  return rig.end(outcome, rig.tick().running.values().find(({ attempt }) => !attempt)?.id);
}

const started = (): ExecutorRig => checkFor(ExecutorRig.busy(APP), 0, PASS).clear();
const summary = (rig: ExecutorRig): readonly unknown[] => {
  const { state, failcount, check } = rig.of("app");
  return [state, failcount, check?.state];
};
const WAITING = ["started", 0, "pending"];
const FAILING = ["started", 1, "failing"];

Deno.test("a restarted unit may fail its check until it has started, and is then checked as before", () => {
  const rig = exit(started(), { ...ACTIVE, ...restart() });
  assertEquals(summary(checkFor(rig, 50_000, FAIL)), WAITING);
  assertEquals(summary(checkFor(rig, 0, PASS)), ["started", 0, "passing"]);
  assertEquals(rig.kinds(), ["unitRestarted"]);
  assertEquals(summary(checkFor(rig, 2000, { ...FAIL, ...restart() })), FAILING);
});

Deno.test("a failed check reveals a restart whose stop is slow", () => {
  const rig = started().tick(1000);
  assertEquals([...rig.running.values()].map(({ attempt }) => attempt?.detectsRestart), [
    "onFailure",
  ]);
  checkFor(rig, 0, { ...FAIL, ...restart() });
  assertEquals(summary(checkFor(rig, 50_000, FAIL)), WAITING);
});

Deno.test("a restarted unit fails if its check does not pass within the start timeout", () => {
  const rig = exit(started(), { ...ACTIVE, ...restart(1, 20_000) });
  assertEquals(summary(checkFor(rig, 38_000, FAIL)), WAITING);
  assertEquals(summary(checkFor(rig, 3000, FAIL)), FAILING);
  exit(rig, { ...ACTIVE, ...restart(2) });
  assertEquals(summary(rig), FAILING);
});

Deno.test("an old restart does not excuse a failed check", () => {
  const rig = checkFor(started(), 2000, { ...FAIL, ...restart(1, 61_000) });
  assertEquals(summary(rig), FAILING);
});

Deno.test("a unit that stops after its restart has failed", () => {
  const rig = checkFor(exit(started(), { ...ACTIVE, ...restart() }), 5000, FAIL);
  exit(rig, exited(0, "LoadState=loaded\nActiveState=inactive"));
  assertEquals(summary(rig).slice(0, 2), ["failed", 1]);
});

Deno.test("the third restart without a passed check is a crash loop", () => {
  const rig = started();
  const results = [1, 2, 3].map((began) =>
    summary(checkFor(exit(rig, { ...ACTIVE, ...restart(began) }), 1000, FAIL))
  );
  assertEquals(results, [WAITING, WAITING, FAILING]);
});

Deno.test("a monitor that times out during a restart is repeated until the start timeout", () => {
  const timedOut = { kind: "timedOut", after: 20_000, output: "", ...restart() } as const;
  const rig = exit(ExecutorRig.busy({ ...APP, check: undefined }), timedOut);
  assertEquals(summary(rig.tick(59_000).end(timedOut)), ["started", 0, undefined]);
  assertEquals(summary(rig.tick(60_000).end(timedOut)), ["failed", 1, undefined]);
});

Deno.test("clients do not wait for a restart if another instance can serve them", () => {
  const rig = started();
  const reports = { [APP.id]: { ...rig.of("app"), outdoes: [] } };
  rig.executor.notePeerReports(asNodeName("n2"), reports, asInstant(rig.now));
  exit(rig, { ...ACTIVE, ...restart() });
  assertEquals(rig.kinds(), ["unitRestarted"]);
  assertEquals(checkFor(rig, 2000, FAIL).of("app").check?.state, "failing");
});

Deno.test("an instance with a peer is not stopped during its restart, but after the start timeout", () => {
  const rig = started();
  const reports = { [APP.id]: { ...rig.of("app"), outdoes: [] } };
  rig.executor.notePeerReports(asNodeName("n2"), reports, asInstant(rig.now));
  rig.tick(1000);
  assertEquals([...rig.running.values()].map(({ attempt }) => attempt?.detectsRestart), [
    "onRefusal",
  ]);
  checkFor(rig, 0, { ...FAIL, ...restart() });
  assertEquals(checkFor(rig, 50_000, FAIL).of("app").checkFault === "noResponse", false);
  assertEquals(checkFor(rig, 12_000, FAIL).of("app").checkFault, "noResponse");
});

Deno.test("an instance with a peer may answer with errors before its restart closes the port", () => {
  const rig = started();
  const reports = { [APP.id]: { ...rig.of("app"), outdoes: [] } };
  rig.executor.notePeerReports(asNodeName("n2"), reports, asInstant(rig.now));
  const checkResult = { verdict: "failed", cause: "status", detail: "HTTP status 503" } as const;
  checkFor(rig, 3000, { ...FAIL, checkResult }).tick(rig.executor.deadline());
  assertEquals([...rig.running.values()].map(({ attempt }) => attempt?.detectsRestart), [
    "onRefusal",
  ]);
  checkFor(rig, 0, { ...FAIL, ...restart() });
  assertEquals(checkFor(rig, 50_000, FAIL).of("app").check?.reaction, "move");
});
