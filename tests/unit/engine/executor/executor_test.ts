/**
 * Tests how the executor runs actions from the DC and recurring monitors, and how the two interact.
 */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import { asInstant, asResourceId } from "../../../../src/model/mod.ts";
import {
  dummyResource,
  ERROR,
  ExecutorRig,
  NOT_INSTALLED,
  NOT_RUNNING,
  OK,
} from "./executor_rig.ts";

const A = dummyResource("a");
const B = dummyResource("b");
const C = dummyResource("c");

Deno.test("the executor first probes every resource, within the concurrency limit", () => {
  const many = Array.from({ length: 11 }, (_, index) => dummyResource(`r${index}`));
  const rig = new ExecutorRig(many).limitConcurrency(4).tick();
  assertEquals(rig.running.size, 4);
  rig.end(NOT_RUNNING).tick();
  assertEquals(rig.running.size, 4);
  while (rig.running.size > 0) rig.end(NOT_RUNNING).tick();
  assertEquals(rig.begun.toSorted(), many.map(({ id }) => `probe ${id}`).toSorted());
});

Deno.test("a started resource is monitored at its interval until it is stopped", () => {
  const rig = ExecutorRig.idle(A);
  rig.order("a", "start");
  assertEquals([rig.state("a"), rig.of("a").busy], ["stopped", "start"]);
  rig.end(OK).tick(9_999);
  assertEquals(rig.begun, ["start a"]);
  rig.tick(10_000).end(OK).tick(19_999).tick(20_000).end(OK);
  assertEquals(rig.begun, ["start a", "monitor a", "monitor a"]);
  rig.order("a", "stop").end(OK).tick(90_000);
  assertEquals([rig.state("a"), rig.of("a").busy], ["stopped", null]);
});

Deno.test("if a service's process exits during a monitor action, hb immediately runs the monitor action once more", () => {
  const rig = ExecutorRig.busy(A).tick(10_000);
  // The monitor that is running now may have checked the service before the process exited. Its
  // result is therefore not enough.
  rig.executor.noteProcessExit(A.id, asInstant(10_001));
  rig.end(OK).tick(10_002);
  assertEquals(rig.begun, ["monitor a", "monitor a"]);
  rig.end(OK).tick(19_000);
  assertEquals(rig.begun, ["monitor a", "monitor a"]);
});

Deno.test("if a service's process exits during a probe, hb runs the monitor action immediately after the probe", () => {
  const rig = new ExecutorRig([A]).tick();
  rig.executor.noteProcessExit(A.id, asInstant(0));
  rig.end(OK).tick(1);
  assertEquals(rig.begun, ["probe a", "monitor a"]);
});

Deno.test("if a service's process exits during a stop or a start, hb runs no extra monitor action", () => {
  const rig = ExecutorRig.busy(A).order("a", "stop").order("a", "start");
  rig.executor.noteProcessExit(A.id, asInstant(0));
  rig.end(OK).executor.noteProcessExit(A.id, asInstant(0));
  rig.end(OK).tick(9_999);
  assertEquals(rig.begun, ["stop a", "start a"]);
});

Deno.test("a node ignores a duplicate or outdated action from the DC", () => {
  const rig = ExecutorRig.idle(A);
  rig.order("a", "start", 5).order("a", "start", 5).end(OK).order("a", "start", 5);
  rig.order("a", "stop", 4).order("a", "stop", 9, 0);
  assertEquals(rig.begun, ["start a"]);
  rig.order("a", "stop", 1, 2);
  assertEquals(rig.begun, ["start a", "stop a"], "a later epoch begins its own serials");
});

Deno.test("if a stop cancels a running monitor, the node does not report the monitor's end as the end of the stop", () => {
  const rig = ExecutorRig.idle(A).order("a", "start", 5);
  assertEquals(rig.of("a").instruction?.finished, false);
  rig.end(OK);
  assertEquals(rig.of("a").instruction?.finished, true);
  rig.tick(10_000).order("a", "stop", 6);
  assertEquals(rig.of("a").instruction?.finished, false);
  rig.end(OK);
  assertEquals(rig.of("a").instruction?.finished, false, "it was the monitor that ended");
  rig.end(OK);
  assertEquals(rig.of("a").instruction?.finished, true);
});

Deno.test("a stop cancels a running monitor and discards its result", () => {
  const rig = ExecutorRig.busy(A).tick(10_000).order("a", "stop");
  assertEquals(rig.cancelled.length, 1);
  assertEquals(rig.begun, ["monitor a"]);
  rig.end(ERROR);
  assertEquals([rig.of("a").failcount, ...rig.begun], [0, "monitor a", "stop a"]);
});

Deno.test("if a stop cancels a running start, the resource counts as failed until the stop finishes", () => {
  const rig = ExecutorRig.idle(A).order("a", "start").order("a", "stop");
  assertEquals(rig.cancelled.length, 1);
  rig.end(OK);
  assertEquals([rig.state("a"), rig.of("a").busy, rig.begun.at(-1)], ["failed", "stop", "stop a"]);
  rig.end(OK);
  assertEquals([rig.state("a"), rig.of("a").failcount], ["stopped", 0]);
});

Deno.test("if a start is requested while a stop is running, hb lets the stop finish and then starts the resource", () => {
  const rig = ExecutorRig.busy(A).order("a", "stop").order("a", "start");
  assertEquals(rig.cancelled, []);
  rig.end(OK).end(OK);
  assertEquals([...rig.begun, rig.state("a")], ["stop a", "start a", "started"]);
});

Deno.test("without a DC, a node stops each group in reverse order, and separate groups concurrently", () => {
  const rig = ExecutorRig.busy(A, B, C);
  const sequences = [[A.id, B.id], [C.id]] as const;
  assertEquals(rig.stopLocally(...sequences), false);
  assertEquals(rig.begun, ["stop b", "stop c"]);
  assertEquals(rig.stopLocally(...sequences), false);
  assertEquals(rig.begun, ["stop b", "stop c"], "a repeated call changes nothing");
  rig.end(OK).end(OK);
  assertEquals(rig.stopLocally(...sequences), false);
  rig.end(OK);
  assertEquals(rig.stopLocally(...sequences), true);
  assertEquals(rig.begun, ["stop b", "stop c", "stop a"]);
});

Deno.test("without a DC, a node removes a virtual IP immediately, before the resources that depend on it stop", () => {
  const vip = dummyResource("vip", { agent: { class: "hb", type: "vip" } });
  const rig = ExecutorRig.busy(vip, A, B);
  const sequence = [vip.id, A.id, B.id] as const;
  assertEquals(rig.stopLocally(sequence), false);
  assertEquals(rig.begun, ["stop vip", "stop b"]);
  rig.end(OK, [...rig.running.keys()][0]);
  assertEquals([rig.stopLocally(sequence), rig.state("vip")], [false, "stopped"]);
  rig.end(OK);
  assertEquals(rig.stopLocally(sequence), false);
  rig.end(OK);
  assertEquals([rig.stopLocally(sequence), rig.begun], [true, ["stop vip", "stop b", "stop a"]]);
});

Deno.test("if a node without a DC fails to stop a resource, it skips that resource and stops the remaining resources", () => {
  const rig = ExecutorRig.busy(A, B);
  rig.stopLocally([A.id, B.id]);
  rig.end(ERROR);
  assertEquals(rig.stopLocally([A.id, B.id]), false);
  rig.end(OK);
  assertEquals(rig.stopLocally([A.id, B.id]), true);
  assertEquals(rig.begun, ["stop b", "stop a"]);
  assertEquals([rig.executor.stuck(), rig.executor.active()], [[B.id], [B.id]]);
});

Deno.test("when a node without a DC stops all its resources, it also stops resources that were removed from the configuration", () => {
  const rig = ExecutorRig.busy(A, B);
  rig.configure(A);
  rig.tick(10_000);
  assertEquals(rig.stopLocally([A.id]), false);
  assertEquals(rig.cancelled.length, 2);
  rig.end(OK).end(OK).end(OK).end(OK);
  assertEquals(rig.stopLocally([A.id]), true);
});

Deno.test("once a resource that was removed from the configuration has stopped, the node's report lists it as deleted", () => {
  const rig = ExecutorRig.busy(A, B);
  rig.configure(B);
  const version = rig.executor.version;
  rig.tick(10_000).end(OK).end(OK);
  rig.order("a", "stop").end(OK);
  const { resources, gone } = rig.executor.changesSince(version, asInstant(0));
  assertEquals([Object.keys(resources), gone], [["b"], [asResourceId("a")]]);
});

Deno.test("if a resource is removed from the configuration before its probe finishes, hb still probes and stops it", () => {
  const many = Array.from({ length: 9 }, (_, index) => dummyResource(`r${index}`));
  const rig = new ExecutorRig(many).tick();
  rig.configure();
  for (const { id } of many) {
    rig.end(OK, [...rig.running.keys()][0]).tick();
    rig.order(id, "stop");
  }
  while (rig.running.size > 0) rig.end(OK).tick();
  assertEquals(rig.executor.changesSince(0, asInstant(0)).resources, {});
  assertEquals(rig.begun.filter((each) => each.startsWith("stop")).length, 9);
});

Deno.test("if a running resource's parameters change, hb stops it with the old parameters and starts it with the new parameters", () => {
  const rig = ExecutorRig.busy(A);
  const changed = dummyResource("a", { params: { x: "1" } });
  rig.configure(changed, B);
  rig.tick();
  assertEquals(rig.begun, ["probe b"]);
  assertEquals(rig.of("a").definition, '["a",{}]');
  rig.order("a", "stop");
  assertEquals([...rig.running.values()].at(-1)?.resource.params, {});
  rig.end(OK).order("a", "start").end(OK);
  assertEquals(rig.of("a").definition, '["a",{"x":"1"}]');
});

Deno.test("if a recurring monitor is removed from the configuration while it runs, hb does not schedule it again", () => {
  const deep = dummyResource("a", { monitors: [{ interval: 1000, depth: 10, role: null }] });
  const rig = ExecutorRig.busy(deep).tick(1000);
  assertEquals(rig.begun, ["monitor10 a"]);
  rig.configure(A);
  rig.end(OK);
  assertEquals(rig.executor.deadline(), 11_000);
});

Deno.test("if a resource is removed from the configuration during its promotion, the node can still demote it without a DC", () => {
  const rig = ExecutorRig.idle(A).order("a", "promote").configure().end(OK).clear();
  assertEquals([rig.stopLocally(), rig.begun], [false, ["demote a"]]);
});

Deno.test("if a monitor returns the same result as before, the operation history and the node's report do not change", () => {
  const monitors = [1, 2, 3, 4].map((depth) => ({ interval: depth * 1000, depth, role: null }));
  const rig = ExecutorRig.busy(dummyResource("a", { monitors }));
  const { version, savedVersion } = rig.executor;
  for (let now = 1000; now < 60_000; now += 1000) {
    for (rig.tick(now); rig.running.size > 0; rig.tick()) rig.end(OK);
  }
  assertEquals(rig.of("a").history.length, 6, "a probe, a start, and each monitor");
  assert(rig.executor.version - version === 4, "each monitor changed the report once");
  assertEquals(rig.executor.savedVersion - savedVersion, rig.executor.version - version);
});

const ORDERS = [
  "start",
  "stop",
  "announce",
  "promote",
  "demote",
  "notify",
  "reload",
  "migrate_to",
  "migrate_from",
] as const;

Deno.test("under random input, the executor never runs two operations of one resource concurrently or reuses an operation id", async () => {
  const command = fc.oneof(
    fc.record({ kind: fc.constant("order"), id: fc.constantFrom("a", "b"), serial: fc.nat(30) }),
    fc.record({ kind: fc.constant("end"), which: fc.nat(), outcome: fc.nat(3) }),
    fc.record({ kind: fc.constant("tick"), millis: fc.nat(12_000) }),
    fc.record({ kind: fc.constantFrom("release", "cleanUp", "remove", "restore", "orphan") }),
  ) as fc.Arbitrary<Record<string, never> & { kind: string }>;
  const outcomes = [OK, ERROR, NOT_RUNNING, NOT_INSTALLED];
  await fc.assert(
    fc.property(fc.array(command, { maxLength: 60 }), (commands) => {
      const timed = (id: string) => dummyResource(id, { failureTimeout: 5000 });
      const rig = new ExecutorRig([timed("a"), timed("b")]);
      const seen = new Set<number>();
      const check = () => {
        const ids = [...rig.running.values()].map(({ resource }) => resource.id);
        assertEquals(new Set(ids).size, ids.length, "two operations of one resource");
        for (const id of rig.running.keys()) seen.add(id);
        assertEquals(seen.size, rig.begun.length, "an operation's id twice");
      };
      for (const { kind, ...more } of commands) {
        const { id = "a", serial = 0, which = 0, outcome = 0, millis = 0 } = more as Partial<
          { id: string; serial: number; which: number; outcome: number; millis: number }
        >;
        if (kind === "order") rig.order(id, ORDERS[serial % ORDERS.length]!, serial);
        if (kind === "end" && rig.running.size > 0) {
          rig.end(outcomes[outcome]!, [...rig.running.keys()][which % rig.running.size]);
        }
        if (kind === "tick") rig.tick(rig.now + millis);
        if (kind === "release") rig.stopLocally([asResourceId("a")], [asResourceId("b")]);
        if (kind === "cleanUp") rig.executor.cleanUp(asResourceId("a"));
        if (kind === "remove") rig.configure(timed("b"));
        if (kind === "orphan") rig.configure();
        if (kind === "restore") {
          rig.configure(timed("a"), timed("b"));
        }
        rig.tick();
        check();
        assert(rig.executor.deadline() > rig.now, "due, and nothing done");
      }
    }),
    { numRuns: 300 },
  );
});

Deno.test("the executor marks a parameter as secret in each operation if the agent's meta-data declares it private", () => {
  const rig = new ExecutorRig([A]).tick();
  assertEquals([...rig.running.values()].map(({ secrets }) => secrets), [["pin"]]);
});
