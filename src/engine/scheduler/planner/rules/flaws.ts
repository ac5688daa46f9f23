/** Derives each node's flaws (`model/flaw.ts`) from its report. `ranks.ts` uses them. */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import { getOrInsertComputed } from "../../../../base/mod.ts";
import {
  type ClusterNodeState,
  type ClusterState,
  type Flaw,
  type ResourceId,
  type ResourceReport,
  type Unit,
  virtualIpConnectivityOf,
} from "../../../../model/mod.ts";
import { needsMoveForCheck } from "../input/check_comparison.ts";
import { configuredInstancesOf } from "../input/configured_input.ts";
import { lastActiveNodeOfResource } from "../input/last_active.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";
import { isRetryDue } from "./retries.ts";

export function flawsByResource(input: ScheduleInput): ReadonlyMap<string, readonly Flaw[]> {
  const flaws = input.nodes.filter(({ standing }) => standing === "online").flatMap((node) => {
    const isRetried = (id: ResourceId): boolean => isRetryDue(id, node, input);
    return input.units.flatMap((unit) => flawsOf(unit, node, input, isRetried));
  });
  return Map.groupBy(flaws, ({ resource }) => resource);
}

/** @param isRetried true if the resource's fail count no longer bans the node. */
export function flawsOf(
  unit: Unit,
  node: ClusterNodeState,
  state: ClusterState,
  isRetried = (_: ResourceId): boolean => false,
): readonly Flaw[] {
  const flaws: Flaw[] = [];
  const pings = pingFlaw(node, state.nodes);
  for (const { id: resource } of unit.members) {
    const add = (kind: Flaw["kind"] | null): void => {
      if (kind !== null) flaws.push({ kind, resource, node: node.name });
    };
    for (const id of unit.clone === null ? [resource] : instancesOf(resource, state)) {
      const report = node.resources?.[id];
      if (report === undefined) continue;
      add(checkFlaw(id, report, unit, node, state));
      add(failureFlaw(report, unit, node.ordered[id] === "start", isRetried(id)));
    }
    add(readinessFlaw(resource, node, state));
    if (unit.clone === null) add(CONNECTIVITY[virtualIpConnectivityOf(resource, node.attributes)]);
    flaws.push(...node.differences?.filter((one) => one.resource === resource) ?? []);
    if (pings !== null) flaws.push({ ...pings, resource, node: node.name });
  }
  return flaws;
}

const CONNECTIVITY = { full: null, subnet: "noRoute", none: "noCarrier" } as const;

const INSTANCES = new WeakMap<object, ReadonlyMap<ResourceId, readonly ResourceId[]>>();

const instancesOf = (id: ResourceId, { config }: ClusterState): readonly ResourceId[] =>
  getOrInsertComputed(INSTANCES, config, () =>
    Map.groupBy(
      configuredInstancesOf(config).map(({ resource }) => resource.id),
      resourceIdWithoutInstanceNumber,
    )).get(id) ?? [];

function failureFlaw(
  report: ResourceReport,
  { clone }: Unit,
  isStarting: boolean,
  isRetried: boolean,
): Flaw["kind"] | null {
  const { retry, failcount, failures, lastFailure, state } = report;
  if (failcount > 0 && !isRetried) {
    return failures.some(({ action }) => action === "promote") ? "failedEarlier" : null;
  }
  // A retry is due, or has begun and has reset the fail count.
  if (clone !== null) {
    if (lastFailure === null || lastFailure.checkInterval !== undefined) return null;
    // An instance is retried while its dependents work elsewhere, and must not attract them.
    return state === "stopped" ? "retryDue" : "failedEarlier";
  }
  if (retry?.cause !== "failures" || isStarting) return null;
  return retry.stage === "overdue" ? "retryOverdue" : "retryDue";
}

function checkFlaw(
  id: ResourceId,
  { retry, check, busy }: ResourceReport,
  { clone }: Unit,
  node: ClusterNodeState,
  state: ClusterState,
): Flaw["kind"] | null {
  if (retry?.cause !== "check") return null;
  const status = resourceStatusOn(node, { id });
  const isPromotable = clone?.meta.promotable === true;
  const serves = isPromotable ? status.promoted : isActiveFailedOrChanging(status);
  if (check?.state === "failing" || status.state === "failed") {
    if (!serves) return "checkFailedRecently";
    return needsMoveForCheck(id, node, state) ? "checkFailing" : "checkFailingAlike";
  }
  const action = node.ordered[id] ?? busy;
  const isLeaving = action === "stop" || action === "demote";
  const isStarting = serves && !isLeaving && (check !== undefined || status.changing);
  // A new attempt may finish. But a clone instance must pass before its dependents move to it.
  if (isStarting && (clone === null || isPromotable)) return null;
  if (retry.stage !== "waiting") return "checkFailedEarlier";
  return lastActiveNodeOfResource(id, state) === node.name ? "checkFailing" : "checkFailedRecently";
}

function readinessFlaw(
  id: ResourceId,
  { readiness, resources }: ClusterNodeState,
  { nodes }: ClusterState,
): Flaw["kind"] | null {
  if (readiness === undefined || resources?.[id]?.state === "started") return null;
  if (readiness.failed[id] !== undefined) return "unready";
  // Only a running resource can afford to wait for the first result.
  return readiness.state === "starting" &&
      nodes.some((other) => other.resources?.[id]?.state === "started")
    ? "unverified"
    : null;
}

function pingFlaw(
  { reach }: ClusterNodeState,
  nodes: readonly ClusterNodeState[],
): Pick<Flaw, "kind" | "missing"> | null {
  let [best, worst] = [0, Infinity];
  for (const other of nodes) {
    if (other.standing !== "online" || other.reach === null) continue;
    [best, worst] = [Math.max(best, other.reach), Math.min(worst, other.reach)];
  }
  const missing = best - (reach ?? worst);
  return missing > 0 ? { kind: reach === null ? "pingsUnknown" : "fewerPings", missing } : null;
}
