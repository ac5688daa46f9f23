/** Tests which actions are created for a resource, and which of them are required. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  clearObsoleteFailcounts,
  scheduleActionsForConfigChanges,
  scheduleFencingAndShutdowns,
  scheduleProbes,
} from "../../../../src/engine/scheduler/act/mod.ts";
import { findOrCreateResourceAction } from "../../../../src/engine/scheduler/graph/new_action.ts";
import { createPrimitiveActions } from "../../../../src/engine/scheduler/act/primitive.ts";
import type { SchedulerInput } from "../../../../src/engine/scheduler/input.ts";
import type { GraphAction } from "../../../../src/engine/scheduler/state/action.ts";
import type { Primitive } from "../../../../src/engine/scheduler/state/resource.ts";
import { unpackWorkingSet } from "../../../../src/engine/scheduler/unpack/mod.ts";
import type { WorkingSet } from "../../../../src/engine/scheduler/state/working_set.ts";
import { aCluster, aFact, aNode, aPrimitive, DEFAULT_CLUSTER_OPTIONS } from "./small_cluster.ts";

const TWO = [aNode("n1"), aNode("n2")];
const MONITOR = { name: "monitor", interval: 10_000, role: null };
const FENCING = { ...DEFAULT_CLUSTER_OPTIONS, fencingEnabled: true, watchdogFencing: true };

/**
 * Runs the scheduler stages that create actions for the test resource `r`.
 * @param place the node to which `r` is assigned, or null for no node.
 */
function act(input: SchedulerInput, place: string | null): WorkingSet {
  const working = unpackWorkingSet(input);
  clearObsoleteFailcounts(working);
  scheduleActionsForConfigChanges(working);
  const r = working.byId.get("r") as Primitive;
  r.assignedTo = place === null ? null : working.nodeByName.get(place) ?? null;
  scheduleProbes(working);
  createPrimitiveActions(working, r);
  scheduleFencingAndShutdowns(working);
  return working;
}

const describeAction = ({ task, interval, node, pseudo, runnable, expects }: GraphAction): string =>
  [
    interval === 0 ? task : `${task}=${interval}`,
    node?.name,
    pseudo ? "pseudo" : "",
    runnable ? "" : "impossible",
    expects === null ? "" : `expects ${expects}`,
  ].filter((part) => part).join(" ");

const needed = (working: WorkingSet): readonly string[] =>
  working.actions.filter((a) => !a.optional).map(describeAction);

Deno.test("the scheduler probes a stopped resource on nodes where its state is unknown, then starts and monitors it", () => {
  const input = aCluster(TWO, [aPrimitive("r", {}, [MONITOR])], [
    aFact("r", "n1", { role: "stopped" }),
  ]);
  assertEquals(needed(act(input, "n1")), [
    "monitor n2 expects 7",
    "start n1",
    "monitor=10000 n1",
  ]);
});

Deno.test("if a resource already runs on its assigned node, the scheduler adds no action except a missing recurring monitor", () => {
  const known = aFact("r", "n2", { role: "stopped" });
  const recurring = [{ name: "monitor", interval: 10_000, same: true, expects: 0 }];
  const resources = [aPrimitive("r", {}, [MONITOR])];
  const plan = (changes: Parameters<typeof aFact>[2]) =>
    needed(act(aCluster(TWO, resources, [aFact("r", "n1", changes), known]), "n1"));
  assertEquals(plan({ recurring }), []);
  assertEquals(plan({}), ["monitor=10000 n1"]);
});

Deno.test("the scheduler cancels a recurring monitor that was removed from the configuration, and reschedules a changed monitor", () => {
  const recurring = [{ name: "monitor", interval: 10_000, same: false, expects: 0 }];
  const facts = [aFact("r", "n1", { recurring }), aFact("r", "n2", { role: "stopped" })];
  assertEquals(needed(act(aCluster(TWO, [aPrimitive("r")], facts), "n1")), ["cancel=10000 n1"]);
  const changed = aCluster(TWO, [aPrimitive("r", {}, [MONITOR])], facts);
  assertEquals(needed(act(changed, "n1")), ["monitor=10000 n1"]);
});

Deno.test("the scheduler moves a resource by stopping and starting it, or by live migration if allow-migrate is set", () => {
  const facts = [aFact("r", "n1"), aFact("r", "n2", { role: "stopped" })];
  const plan = (meta: Parameters<typeof aPrimitive>[1]) =>
    act(aCluster(TWO, [aPrimitive("r", meta)], facts), "n2");
  assertEquals(needed(plan({})), ["stop n1", "start n2"]);
  const migration = plan({ allowMigrate: true });
  assertEquals(needed(migration), ["stop n1", "start n2 pseudo"]);
  const moving = migration.actions.filter(({ migrateRunnable }) => migrateRunnable);
  assertEquals(moving.map(({ task }) => task), ["stop", "start", "migrate_to", "migrate_from"]);
});

Deno.test("a resource that runs on two nodes is stopped on both, or only on the extra node if stop_unexpected is set", () => {
  const facts = [aFact("r", "n1"), aFact("r", "n2")];
  const plan = (meta: Parameters<typeof aPrimitive>[1]) =>
    needed(act(aCluster(TWO, [aPrimitive("r", meta)], facts), "n1"));
  assertEquals(plan({}), ["stop n1", "stop n2", "start n1"]);
  assertEquals(plan({ multipleActive: "stop_unexpected" }), ["stop n2", "start n1 pseudo"]);
});

Deno.test("a failed resource is restarted", () => {
  const facts = [aFact("r", "n1", { reaction: "restart" })];
  const input = aCluster([aNode("n1")], [aPrimitive("r")], facts);
  assertEquals(needed(act(input, "n1")), ["stop n1", "start n1"]);
});

Deno.test("if a resource's definition changes, the scheduler restarts the resource, or reloads it if the agent supports that", () => {
  const plan = (definition: "reload" | "restart") =>
    needed(
      act(aCluster([aNode("n1")], [aPrimitive("r")], [aFact("r", "n1", { definition })]), "n1"),
    );
  assertEquals(plan("restart"), ["start n1"]);
  assertEquals(plan("reload"), ["reload-agent n1"]);
});

Deno.test("if an unclean node runs a resource, the plan fences that node instead of running a stop, then starts the resource elsewhere", () => {
  const nodes = [aNode("n1", { online: false, unclean: "it is lost" }), aNode("n2", { dc: true })];
  const facts = [aFact("r", "n1"), aFact("r", "n2", { role: "stopped" })];
  const working = act(aCluster(nodes, [aPrimitive("r")], facts, { options: FENCING }), "n2");
  assertEquals(needed(working), ["stonith n1", "stop n1 pseudo", "start n2"]);
  const [fencing, stop, start] = working.actions.filter((action) => !action.optional);
  assertEquals(fencing?.reason, "it is lost");
  assertEquals(fencing?.after.map(({ action }) => action.id), [start?.id, stop?.id]);
});

Deno.test("a partition without quorum starts no resource and fences no node outside it", () => {
  const nodes = [aNode("n1", { online: false, unclean: "it is lost" }), aNode("n2")];
  const facts = [aFact("r", "n2", { role: "stopped" })];
  const input = aCluster(nodes, [aPrimitive("r")], facts, { options: FENCING, quorum: false });
  assertEquals(needed(act(input, "n2")), []);
});

Deno.test("if a node is shutting down, the scheduler moves its resources and shuts it down in the same plan", () => {
  const nodes = [aNode("n1", { shutdown: true }), aNode("n2")];
  const facts = [aFact("r", "n1"), aFact("r", "n2", { role: "stopped" })];
  const working = act(aCluster(nodes, [aPrimitive("r")], facts), "n2");
  assertEquals(needed(working), ["stop n1", "start n2", "do_shutdown n1"]);
});

Deno.test("findOrCreateResourceAction reuses an existing action, and never makes a required action optional again", () => {
  const working = unpackWorkingSet(aCluster(TWO, [aPrimitive("r")], []));
  const resource = working.byId.get("r") as Primitive;
  const [node = null] = working.nodes;
  const first = findOrCreateResourceAction(working, {
    resource,
    node: null,
    task: "stop",
    optional: true,
  });
  assertEquals(
    findOrCreateResourceAction(working, { resource, node, task: "stop", optional: false }),
    first,
  );
  assertEquals(first.node, node);
  findOrCreateResourceAction(working, { resource, node, task: "stop", optional: true });
  assertEquals(first.optional, false);
});

Deno.test("failures expire after failure-timeout, unless the operation has on-fail = block", () => {
  const failures = [{
    resource: "r",
    node: "n1",
    operation: { name: "monitor", interval: 10_000 },
    count: 1,
    last: 900_000,
  }];
  const plan = (onFail: "restart" | "block") =>
    needed(act(
      aCluster(
        [aNode("n1")],
        [aPrimitive("r", { failureTimeout: 10_000 }, [{ ...MONITOR, onFail }])],
        [aFact("r", "n1", { role: "stopped" })],
        { failures },
      ),
      null,
    ));
  assertEquals(plan("restart"), ["clear_failcount n1"]);
  assertEquals(plan("block"), []);
});
