/**
 * Ranks the nodes on which a resource has failed, so that it uses them only as a last resort. A
 * lower rank is better, and `assign/last_resort.ts` applies the ranks.
 *
 * A resource whose health check fails moves to each node once per incident, and then stays on the
 * last of them. No rank forbids a node, so a check that fails everywhere never stops the resource.
 */
import { baseResourceId } from "../../../executor/mod.ts";
import type { ClusterNodeState, NodeName, ResourceId, RetryStatus } from "../../../../model/mod.ts";
import type { PlannerLocationConstraint, SchedulerInput } from "../../input.ts";
import { nodesWithFewerPingNodes, nodesWithWorseConnectivity } from "../input/added_locations.ts";
import { colocationClosureOf } from "../input/configured_input.ts";
import { lastActiveNode } from "../input/last_active.ts";
import { isActiveStatus, resourceStatusOn } from "../input/resource_status.ts";
import { cloneConfigOf, retryStatusesOn } from "./retries.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

const RANK = {
  healthy: 0,
  checkFailedEarlier: 1,
  retryOverdue: 2,
  /**
   * The health check is failing on the resource's current node. Staying there is better than moving
   * to a node on which it has just failed too.
   */
  checkFailingHere: 3,
  checkFailedRecently: 4,
  retry: 5,
  /**
   * The node has worse network connectivity than others. This rank is the worst, so that failures
   * elsewhere never keep a resource on a node that clients cannot reach.
   */
  disconnected: 6,
} as const;

/**
 * Returns, by resource and node, the ranks that make nodes with recent failures a last resort. A
 * resource that one of hb's temporary `locations` pins to its node gets no ranks.
 */
export function lastResortRanksOf(
  input: ScheduleInput,
  locations: readonly PlannerLocationConstraint[],
): NonNullable<SchedulerInput["lastResorts"]> {
  const ranks = new Map<string, Map<NodeName, number>>();
  const raise = (id: string, node: NodeName, rank: number): void => {
    const byNode = ranks.get(id) ?? new Map<NodeName, number>();
    if (rank > (byNode.get(node) ?? RANK.healthy)) ranks.set(id, byNode.set(node, rank));
  };
  for (const node of input.nodes) {
    for (const [id, retry] of retryStatusesOn(node)) {
      raise(baseResourceId(id), node.name, rankOf(id, retry, node, input));
    }
  }
  if (ranks.size === 0) return ranks;
  const affected = colocationClosureOf(input.config, ranks.keys());
  const reachingFewer = nodesWithFewerPingNodes(input.nodes);
  for (const unit of input.units.filter(({ name }) => affected.has(name))) {
    for (const node of reachingFewer.union(nodesWithWorseConnectivity(unit, input.nodes))) {
      for (const { id } of unit.members) raise(id, node, RANK.disconnected);
    }
  }
  for (const id of pinnedIn(input, locations)) ranks.delete(id);
  return ranks;
}

function rankOf(
  id: ResourceId,
  { cause, stage }: RetryStatus,
  node: ClusterNodeState,
  input: ScheduleInput,
): number {
  const clone = cloneConfigOf(id, input);
  const report = node.resources?.[id];
  const status = resourceStatusOn(node, { id });
  if (cause !== "check") {
    // No rank is needed: either the fail count still bans the node, or the resource already runs
    // there.
    if (report?.failcount !== 0 || isActiveStatus(status)) return RANK.healthy;
    return stage === "overdue" ? RANK.retryOverdue : RANK.retry;
  }
  // An unpromoted instance of a promotable clone is running, but does not provide the service.
  const serves = clone?.meta.promotable === true ? status.promoted : isActiveStatus(status);
  if (report?.check?.state === "failing" || status.state === "failed") {
    return serves ? RANK.checkFailingHere : RANK.checkFailedRecently;
  }
  const action = node.ordered[id] ?? report?.busy;
  const isLeaving = action === "stop" || action === "demote";
  const isStarting = serves && !isLeaving && (report?.check !== undefined || status.changing);
  // A starting service counts as healthy. A restarted clone instance must first pass its check, so
  // that it does not attract colocated resources.
  if (isStarting && (clone === null || clone.meta.promotable === true)) return RANK.healthy;
  if (stage !== "waiting") return RANK.checkFailedEarlier;
  return lastActiveNode(id, input) === node.name ? RANK.checkFailingHere : RANK.checkFailedRecently;
}

/** Resources that an administrator's move, a split brain or a blocked start keeps on one node. */
const pinnedIn = (
  { config, moves, kept }: ScheduleInput,
  locations: readonly PlannerLocationConstraint[],
): ReadonlySet<string> =>
  colocationClosureOf(config, [
    ...Object.entries(moves).flatMap(([unit, { to }]) => to === null ? [] : unit),
    ...Object.keys(kept),
    ...locations.flatMap(({ aim, resource }) => aim === "stay" ? resource : []),
  ]);
