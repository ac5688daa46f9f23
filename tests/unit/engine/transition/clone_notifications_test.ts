/**
 * Tests that the DC sends clone notifications correctly across several plans, each of which it
 * computes from scratch.
 */
import "../../../support/pure.ts";
import { assertEquals } from "@std/assert";
import {
  asNodeName,
  asResourceId,
  type NodeName,
  type ResourceId,
  type ResourceReport,
} from "../../../../src/model/mod.ts";
import type { PlannedAction, TransitionPlan } from "../../../../src/engine/scheduler/mod.ts";
import { CloneNotificationTracker } from "../../../../src/engine/transition/mod.ts";
import { STOPPED } from "../scheduler/schedule_scenario.ts";

const [N1, N2] = [asNodeName("n1"), asNodeName("n2")] as const;
const DB = asResourceId("db");

function action(id: string, ...after: readonly string[]): PlannedAction {
  const [kind = "", ...rest] = id.split(" ");
  const notice = kind === "notify" ? (rest.shift() ?? "").split("-") : [];
  return {
    id,
    kind: kind as PlannedAction["kind"],
    resource: DB,
    node: asNodeName(rest.at(-1) ?? ""),
    after,
    waits: false,
    meta: notice.length === 0 ? {} : {
      notify_type: notice[0] as string,
      notify_operation: notice[1] as string,
    },
    because: { kind: "plan" },
  };
}

const plan = (...actions: readonly PlannedAction[]): TransitionPlan => ({
  actions,
  fences: [],
  blocked: [],
  placements: [],
});

/** A plan that promotes db on n2, and notifies the instance on n1 before and after. */
const PROMOTION = plan(
  action("notify pre-promote db on n1"),
  action("promote db on n2", "notify pre-promote db on n1"),
  action("notify post-promote db on n1", "promote db on n2"),
);

class Cluster {
  readonly notices = new CloneNotificationTracker();
  readonly underWay = new Set<string>();
  readonly reports = new Map<NodeName, Record<ResourceId, ResourceReport>>([
    [N1, { [DB]: { ...STOPPED, state: "started" } }],
    [N2, { [DB]: { ...STOPPED, state: "started" } }],
  ]);

  /** Dispatches the plan's ready actions, and returns their IDs. */
  next(transition: TransitionPlan): readonly string[] {
    const prepared = this.notices.prepare(
      transition,
      (node) => this.reports.get(node) ?? null,
      (resource, node) => this.underWay.has(`${resource} ${node}`),
    );
    const ready = prepared.actions.filter(({ after, waits, resource, node }) =>
      after.length === 0 && !waits && !this.underWay.has(`${resource} ${node}`)
    );
    this.notices.begin(ready, transition);
    for (const { resource, node } of ready) this.underWay.add(`${resource} ${node}`);
    return ready.map(({ id }) => id);
  }

  end(node: NodeName, change: Partial<ResourceReport> = {}): void {
    this.underWay.delete(`${DB} ${node}`);
    const before = this.reports.get(node)?.[DB] ?? STOPPED;
    this.reports.set(node, { [DB]: { ...before, ...change } });
  }
}

Deno.test("the DC sends a clone's pre-promote notification once, and waits for the result before it promotes", () => {
  const cluster = new Cluster();
  assertEquals(cluster.next(PROMOTION), ["notify pre-promote db on n1"]);
  assertEquals(cluster.next(PROMOTION), []);
  cluster.end(N1);
  assertEquals(cluster.next(PROMOTION), ["promote db on n2"]);
});

Deno.test("after a clone instance is promoted, the DC sends the post-promote notification even though the next plan is empty", () => {
  const cluster = new Cluster();
  cluster.next(PROMOTION);
  cluster.end(N1);
  cluster.next(PROMOTION);
  assertEquals(cluster.next(plan()), []);
  cluster.end(N2, { promoted: true });
  assertEquals(cluster.next(plan()), ["notify post-promote db on n1"]);
  cluster.end(N1);
  assertEquals(cluster.next(plan()), []);
});

Deno.test("a clone's next action waits for its pending post-notifications", () => {
  const cluster = new Cluster();
  cluster.next(PROMOTION);
  cluster.end(N1);
  cluster.next(PROMOTION);
  cluster.end(N2, { promoted: true });
  const then = plan(action("demote db on n2"));
  assertEquals(cluster.next(then), ["notify post-promote db on n1"]);
  cluster.end(N1);
  assertEquals(cluster.next(then), ["demote db on n2"]);
});

Deno.test("the DC sends no clone post-notification if the operation failed, or if the instance to notify no longer exists", () => {
  const failed = new Cluster();
  failed.next(PROMOTION);
  failed.end(N1);
  failed.next(PROMOTION);
  failed.end(N2, { state: "failed" });
  assertEquals(failed.next(plan()), []);

  const gone = new Cluster();
  gone.next(PROMOTION);
  gone.end(N1);
  gone.next(PROMOTION);
  gone.end(N2, { promoted: true });
  gone.reports.set(N1, {});
  assertEquals(gone.next(plan()), []);
});

Deno.test("if nodes are briefly unreachable during a clone's promotion, the DC still sends the post-promote notification after they return", () => {
  const cluster = new Cluster();
  cluster.next(PROMOTION);
  cluster.end(N1);
  cluster.next(PROMOTION);
  // When nodes become unreachable, the DC forgets their reports and the actions that it has sent to
  // them.
  const reports = new Map(cluster.reports);
  cluster.underWay.clear();
  cluster.reports.clear();
  assertEquals(cluster.next(plan()), []);
  for (const [node, report] of reports) cluster.reports.set(node, report);
  cluster.reports.set(N2, { [DB]: { ...STOPPED, state: "unknown" } });
  assertEquals(cluster.next(plan()), []);
  cluster.end(N2, { state: "started", promoted: true });
  assertEquals(cluster.next(plan()), ["notify post-promote db on n1"]);
});

Deno.test("if a new plan changes the notify_* variables, the DC sends the clone's pre-promote notification again", () => {
  const cluster = new Cluster();
  cluster.next(PROMOTION);
  cluster.end(N1);
  const [first, ...rest] = PROMOTION.actions as [PlannedAction, ...PlannedAction[]];
  const other = { ...first, meta: { ...first.meta, notify_promote_uname: "n3" } };
  assertEquals(cluster.next(plan(other, ...rest)), ["notify pre-promote db on n1"]);
});

Deno.test("if the DC plans a clone's promotion a second time, it sends the pre-promote notification again", () => {
  const cluster = new Cluster();
  cluster.next(PROMOTION);
  cluster.end(N1);
  assertEquals(cluster.next(PROMOTION), ["promote db on n2"]);
  assertEquals(cluster.next(PROMOTION), []);
  cluster.end(N2, { promoted: false });
  assertEquals(cluster.next(PROMOTION), ["notify pre-promote db on n1"]);
});
