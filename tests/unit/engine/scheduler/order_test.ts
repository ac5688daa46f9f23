/** Tests how orderings make actions required or unrunnable, and which instances are notified. */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import type { OrderConstraint, ResourceMetaAttributes } from "../../../../src/model/mod.ts";
import {
  createResourceActions,
  scheduleActionsForConfigChanges,
} from "../../../../src/engine/scheduler/act/mod.ts";
import type {
  SchedulerCloneInput,
  SchedulerGroupInput,
  SchedulerPrimitiveInput,
} from "../../../../src/engine/scheduler/input.ts";
import type {
  ResourceStateOnNode,
  SchedulerInput,
  SchedulerResourceInput,
} from "../../../../src/engine/scheduler/input.ts";
import {
  addInternalConstraints,
  resolveAndPropagateOrderings,
  selectActionsForPlan,
  unpackOrderConstraints,
} from "../../../../src/engine/scheduler/order/mod.ts";
import { unpackWorkingSet } from "../../../../src/engine/scheduler/unpack/mod.ts";
import type { WorkingSet } from "../../../../src/engine/scheduler/state/working_set.ts";
import { aCluster, aFact, aNode, aPrimitive } from "./small_cluster.ts";

const TWO = [aNode("n1"), aNode("n2")];

const order = (first: string, then: string, changes: Partial<OrderConstraint> = {}) => ({
  id: `${first}-${then}`,
  first,
  firstAction: "start" as const,
  then,
  thenAction: "start" as const,
  kind: "mandatory" as const,
  symmetrical: true,
  requireAll: true,
  ...changes,
});

const group = (id: string, ...members: SchedulerPrimitiveInput[]): SchedulerGroupInput => ({
  kind: "group",
  id,
  meta: {},
  defaults: {},
  members,
});

const clone = (
  id: string,
  child: SchedulerPrimitiveInput | SchedulerGroupInput,
  meta: ResourceMetaAttributes,
): SchedulerCloneInput => ({
  kind: "clone",
  id,
  meta,
  defaults: {},
  child,
});

const cluster = (
  resources: readonly SchedulerResourceInput[],
  orders: readonly OrderConstraint[],
  facts: readonly ResourceStateOnNode[],
): SchedulerInput => {
  const input = aCluster(TWO, resources, facts);
  return { ...input, constraints: { ...input.constraints, orders } };
};

/**
 * Plans and orders the actions that put each resource on a given node. `places` maps resource ids
 * to node names. A resource without an entry is stopped.
 */
function plan(input: SchedulerInput, places: Record<string, string>): WorkingSet {
  const working = unpackWorkingSet(input);
  unpackOrderConstraints(working);
  addInternalConstraints(working);
  scheduleActionsForConfigChanges(working);
  for (const resource of working.byId.values()) {
    const node = working.nodeByName.get(places[resource.id] ?? "") ?? null;
    resource.unassigned = false;
    if (resource.kind !== "primitive") continue;
    resource.assignedTo = node;
    resource.nextRole = node === null ? "stopped" : "started";
  }
  for (const resource of working.resources) createResourceActions(working, resource);
  resolveAndPropagateOrderings(working);
  selectActionsForPlan(working);
  return working;
}

/** Lists the plan's actions in a valid execution order, without pseudo-actions. */
function steps(working: WorkingSet): string[] {
  const plannedSteps: string[] = [];
  const done = new Set<number>();
  const open = working.actions.filter(({ inPlan }) => inPlan);
  while (open.length > 0) {
    const next = open.findIndex(({ before }) =>
      before.every(({ state, action }) => state !== "inPlan" || done.has(action.id))
    );
    if (next === -1) return [...plannedSteps, "a loop"];
    const [action] = open.splice(next, 1);
    if (action === undefined) break;
    done.add(action.id);
    if (!action.pseudo) {
      plannedSteps.push(`${action.task} ${action.resource?.id} ${action.node?.name}`);
    }
  }
  return plannedSteps;
}

const [a, b, c] = [aPrimitive("a"), aPrimitive("b"), aPrimitive("c")];
const onOne = (id: string, changes: Partial<ResourceStateOnNode> = {}) => aFact(id, "n1", changes);
const redefined = { definition: "restart" as const };

Deno.test("with a mandatory order constraint, restarting the first resource stops the second resource beforehand and starts it afterwards", () => {
  const facts = [onOne("a", redefined), onOne("b")];
  const working = plan(cluster([a, b], [order("a", "b")], facts), { a: "n1", b: "n1" });
  assertEquals(steps(working), ["stop b n1", "stop a n1", "start a n1", "start b n1"]);
  assertEquals(
    working.byId.get("b")?.actions.find(({ task }) => task === "start")?.reason,
    "required a start",
  );
});

Deno.test("if an order constraint is optional or asymmetrical, restarting the first resource does not restart the second resource", () => {
  const facts = [onOne("a", redefined), onOne("b")];
  for (const changes of [{ kind: "optional" as const }, { symmetrical: false }]) {
    const working = plan(cluster([a, b], [order("a", "b", changes)], facts), { a: "n1", b: "n1" });
    assertEquals(steps(working), ["stop a n1", "start a n1"]);
  }
});

Deno.test("if a resource is ordered after a resource that has no node to run on, it stops or stays stopped", () => {
  const orders = [order("a", "b")];
  const stopped = plan(cluster([a, b], orders, []), { b: "n1" });
  assertEquals(steps(stopped), []);
  const running = plan(cluster([a, b], orders, [onOne("b")]), { b: "n1" });
  assertEquals(steps(running), ["stop b n1"]);
});

Deno.test("restarting a group member stops the later members first and starts them again afterwards", () => {
  const facts = [onOne("a"), onOne("b", redefined), onOne("c")];
  const working = plan(cluster([group("g", a, b, c)], [], facts), { a: "n1", b: "n1", c: "n1" });
  assertEquals(steps(working), ["stop c n1", "stop b n1", "start b n1", "start c n1"]);
});

Deno.test("if a clone instance restarts, interleave limits the restart of a dependent clone to the same node", () => {
  const plannedSteps = (interleave: boolean): string[] => {
    const clones = [clone("A", a, { interleave }), clone("B", b, { interleave })];
    const facts = ["n1", "n2"].flatMap((node) => [aFact("a", node), aFact("b", node)]);
    const input = cluster(clones, [order("A", "B")], [
      ...facts.filter(({ resource, node }) => resource !== "a" || node !== "n1"),
      onOne("a", redefined),
    ]);
    const working = unpackWorkingSet(input);
    const places: Record<string, string> = {};
    for (const { id, kind, runningOn } of working.byId.values()) {
      if (kind === "primitive") places[id] = runningOn[0]?.name ?? "";
    }
    return steps(plan(input, places)).map((step) => step.replace(/:\d/, ""));
  };
  assertEquals(plannedSteps(true), ["stop b n1", "stop a n1", "start a n1", "start b n1"]);
  assertEquals(plannedSteps(false).filter((step) => step.endsWith("n2")), [
    "stop b n2",
    "start b n2",
  ]);
});

Deno.test("with require-all = false, a resource ordered after a clone starts if any instance of the clone can run", () => {
  const clones = [clone("A", a, { cloneMax: 2 }), b];
  const places = { "a:0": "n1", b: "n2" };
  const plannedSteps = (requireAll: boolean) =>
    steps(plan(cluster(clones, [order("A", "b", { requireAll })], []), places));
  assertEquals(plannedSteps(false), ["start a:0 n1", "start b n2"]);
  assertEquals(plannedSteps(true), ["start a:0 n1", "start b n2"]);
  const nowhere = plan(cluster(clones, [order("A", "b", { requireAll: false })], []), { b: "n2" });
  assertEquals(steps(nowhere), []);
});

Deno.test("with notify = true, running clone instances are notified before and after another instance starts", () => {
  const input = cluster([clone("A", a, { notify: true })], [], [onOne("a")]);
  const working = plan(input, { "a:0": "n1", "a:1": "n2" });
  assertEquals(steps(working), [
    "notify a:0 n1",
    "start a:1 n2",
    "notify a:0 n1",
    "notify a:1 n2",
  ]);
  const { meta } = working.byId.get("a:1")?.actions.find(({ task }) => task === "notify") ?? {};
  const names = ["notify_type", "notify_operation", "notify_start_resource", "notify_start_uname"];
  assertEquals(names.map((name) => meta?.get(name)), ["post", "start", "a:1", "n2"]);
  assertEquals(meta?.get("notify_active_resource"), "a:0");
  assertEquals(meta?.get("notify_promote_resource"), " ");
});
