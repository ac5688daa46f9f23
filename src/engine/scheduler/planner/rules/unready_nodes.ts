/**
 * Keeps resources off unready nodes, unless no other node remains. A node is unready if its own
 * check shows that it could not start the resource.
 *
 * Scores cannot express this rule. A negative score would forbid the node completely. A bonus for
 * the other nodes would move running resources and override opt-in constraints. Instead, if a plan
 * uses an unready node, the scheduler runs again with that node banned. A ban is dropped if it
 * would stop or displace any resource.
 *
 * This rule does not apply to clones. Their instances already run, and only the agent knows which
 * one is safe to promote.
 */
import {
  type ClusterNodeState,
  INFINITY,
  isUnitFullyActiveOnNode,
  type Unit,
} from "../../../../model/mod.ts";
import type { PlannerLocationConstraint } from "../../input.ts";
import { runSchedulerInStages } from "../../run.ts";
import type { Primitive } from "../../state/resource.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import {
  nodesReachingFewerPingNodes,
  nodesWithWorseVipConnectivity,
} from "../input/added_locations.ts";
import { colocationClosureOf, locationConstraintForNode } from "../input/configured_input.ts";
import type { LiveClusterSchedulerInput } from "../input/scheduler_input.ts";
import { unitPrimitivesIn } from "../output/placements.ts";
import { lastActiveNodeOfResource } from "../input/last_active.ts";
import { nodesWithActiveUnitMember } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

/**
 * Runs the scheduler. If the plan uses a node that is not ready to start a resource, runs it again
 * with the resource banned from that node. Returns the input and the result of the run that is
 * used.
 */
export function* runSchedulerAvoidingUnreadyNodes(
  live: LiveClusterSchedulerInput,
  input: ScheduleInput,
): Generator<void, readonly [LiveClusterSchedulerInput, WorkingSet]> {
  const plain = yield* runSchedulerInStages(live, true);
  if (input.nodes.every((node) => nodeReadinessComparisonKey(node) === "")) return [live, plain];
  // Add no bans for resources that an administrator has moved to a specific node. Either that node
  // was ready when hb accepted the move, or the administrator forced the move.
  const directed = colocationClosureOf(
    input.config,
    Object.entries(input.moves).flatMap(([unit, { to }]) => to === null ? [] : unit),
  );
  let bans = input.units.flatMap((unit) =>
    unit.clone !== null || directed.has(unit.name) ? [] : bansFor(unit, plain, input)
  );
  while (bans.some((ban) => isViolated(ban, plain))) {
    yield;
    const locations = [...live.constraints.locations, ...bans];
    const restricted = { ...live, constraints: { ...live.constraints, locations } };
    const trial = yield* runSchedulerInStages(restricted, true);
    const harmed = [...degraded(plain, trial), ...stranded(plain, trial, input)];
    if (harmed.length === 0) return [restricted, trial];
    const tied = colocationClosureOf(input.config, harmed);
    const remaining = bans.filter(({ resource }) => !tied.has(resource));
    bans = remaining.length < bans.length ? remaining : [];
  }
  return [live, plain];
}

/**
 * Returns a string that lists the resources that the node is not ready to start, or "" if there are
 * none. The string changes only when the scheduler might produce a different plan.
 */
export const nodeReadinessComparisonKey = (
  { readiness }: Pick<ClusterNodeState, "readiness">,
): string => readiness?.state === "starting" ? "*" : Object.keys(readiness?.failed ?? {}).join();

function bansFor(
  unit: Unit,
  plain: WorkingSet,
  input: ScheduleInput,
): readonly PlannerLocationConstraint[] {
  const { nodes } = input;
  const planned = unitPrimitivesIn(plain, unit);
  const wanted = unit.members.filter((_, index) => planned[index]?.assignedTo);
  const [first] = wanted;
  if (first === undefined) return [];
  const activeNodes = nodesWithActiveUnitMember(unit, nodes);
  const current = activeNodes.length > 0
    ? activeNodes
    : [lastActiveNodeOfResource(first.id, input)];
  const others = nodes.filter(({ name }) => !current.includes(name));
  const target = others.find(({ name }) => name === planned[0]?.assignedTo?.name);
  const isHealthy = nodes.some(({ resources }) =>
    isUnitFullyActiveOnNode(wanted.map(({ id }) => resources?.[id]), false)
  );
  // A node that has just started has not yet checked whether it can start the resources. Do not
  // move healthy resources there until it reports the result.
  if (isHealthy && target?.readiness?.state === "starting") {
    const why = `waiting for the readiness of ${target.name}`;
    return others.map(({ name }) => locationConstraintForNode(why, first.id, name, -INFINITY));
  }
  return others.flatMap(({ name, readiness }) => {
    const failed = wanted.find(({ id }) => readiness?.failed[id] !== undefined);
    return failed
      ? [locationConstraintForNode(`not ready to run ${failed.id}`, first.id, name, -INFINITY)]
      : [];
  });
}

const isViolated = (
  { resource, where }: PlannerLocationConstraint,
  { byId }: WorkingSet,
): boolean => where.kind === "node" && byId.get(resource)?.assignedTo?.name === where.node;

const stays = ({ assignedTo, runningOn }: Primitive): boolean =>
  assignedTo !== null && runningOn.includes(assignedTo);

/**
 * Compares two plans, and returns the resources that `trial` stops, moves or leaves unpromoted
 * although `plain` does not.
 * @param plain the normal plan.
 * @param trial a plan that bans resources from the nodes that are not ready to start them.
 */
const degraded = (plain: WorkingSet, trial: WorkingSet): readonly string[] =>
  [...plain.byId].flatMap(([id, before]) => {
    const after = trial.byId.get(id);
    if (before.kind !== "primitive" || after?.kind !== "primitive") return [];
    const isWorse = (before.assignedTo !== null && after.assignedTo === null) ||
      (stays(before) && !stays(after)) ||
      (before.nextRole === "promoted" && after.nextRole !== "promoted");
    return isWorse ? [before.baseId] : [];
  });

/**
 * Returns the resources and groups that would be harmed by bans from the nodes that are not ready
 * to start them. There are two kinds of harm:
 * - The resource would stay on its node although a move was requested.
 * - The resource would go to a node with worse connectivity.
 */
function stranded(
  plain: WorkingSet,
  trial: WorkingSet,
  { units, nodes, moves }: ScheduleInput,
): readonly string[] {
  const disconnected: ReadonlySet<string> = nodesReachingFewerPingNodes(nodes);
  return units.filter((unit) => {
    const [[before], [after]] = [unitPrimitivesIn(plain, unit), unitPrimitivesIn(trial, unit)];
    if (!after?.assignedTo || after.assignedTo.name === before?.assignedTo?.name) return false;
    return (unit.name in moves && stays(after)) ||
      disconnected.union(nodesWithWorseVipConnectivity(unit, nodes)).has(after.assignedTo.name);
  }).map(({ name }) => name);
}
