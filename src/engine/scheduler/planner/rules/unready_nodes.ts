/**
 * Keeps resources off nodes that failed their readiness verification, unless no other node remains.
 *
 * A score cannot express this: a negative score forbids a node, and a bonus for the other nodes would
 * move running resources and override opt-in constraints. So if a plan uses an unready node, the
 * scheduler runs again with bans. It drops the bans that would stop or displace any resource.
 *
 * Clones are exempt. Their instances already run, and only the agent knows which one is safe to promote.
 */
import { type ClusterNodeState, INFINITY, isHeld, type Unit } from "../../../../model/mod.ts";
import type { AimedLocation } from "../../input.ts";
import { runInStages } from "../../run.ts";
import type { Primitive } from "../../state/resource.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import { nodesReachingFewer, nodesWithoutCable } from "../input/added_locations.ts";
import { atNode, tiedTo } from "../input/configured_input.ts";
import type { LiveInput } from "../input/scheduler_input.ts";
import { membersIn } from "../output/placements.ts";
import { lastActiveNode } from "../input/last_active.ts";
import { activeNodesOf } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

/** Runs the scheduler. Returns its final input and the result. */
export function* runAvoidingUnready(
  live: LiveInput,
  input: ScheduleInput,
): Generator<void, readonly [LiveInput, WorkingSet]> {
  const plain = yield* runInStages(live, true);
  if (input.nodes.every((node) => readinessKey(node) === "")) return [live, plain];
  // The administrator's choice of a node was checked, or forced, when the move was accepted.
  const directed = tiedTo(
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
    const trial = yield* runInStages(restricted, true);
    const harmed = [...degraded(plain, trial), ...stranded(plain, trial, input)];
    if (harmed.length === 0) return [restricted, trial];
    const tied = tiedTo(input.config, harmed);
    const remaining = bans.filter(({ resource }) => !tied.has(resource));
    bans = remaining.length < bans.length ? remaining : [];
  }
  return [live, plain];
}

/**
 * A comparison key for the part of a node's readiness that affects plans. Empty if the node is
 * fully ready.
 */
export const readinessKey = ({ readiness }: Pick<ClusterNodeState, "readiness">): string =>
  readiness?.state === "starting" ? "*" : Object.keys(readiness?.failed ?? {}).join();

function bansFor(
  unit: Unit,
  plain: WorkingSet,
  input: ScheduleInput,
): readonly AimedLocation[] {
  const { nodes } = input;
  const planned = membersIn(plain, unit);
  const wanted = unit.members.filter((_, index) => planned[index]?.assignedTo);
  const [first] = wanted;
  if (first === undefined) return [];
  const holders = activeNodesOf(unit, nodes);
  const current = holders.length > 0 ? holders : [lastActiveNode(first.id, input)];
  const others = nodes.filter(({ name }) => !current.includes(name));
  const target = others.find(({ name }) => name === planned[0]?.assignedTo?.name);
  const isHealthy = nodes.some(({ resources }) =>
    isHeld(wanted.map(({ id }) => resources?.[id]), false)
  );
  // A failback waits for the first result of a node that has just started.
  if (isHealthy && target?.readiness?.state === "starting") {
    const why = `waiting for the readiness of ${target.name}`;
    return others.map(({ name }) => atNode(why, first.id, name, -INFINITY));
  }
  return others.flatMap(({ name, readiness }) => {
    const failed = wanted.find(({ id }) => readiness?.failed[id] !== undefined);
    return failed ? [atNode(`not ready to run ${failed.id}`, first.id, name, -INFINITY)] : [];
  });
}

const isViolated = ({ resource, where }: AimedLocation, { byId }: WorkingSet): boolean =>
  where.kind === "node" && byId.get(resource)?.assignedTo?.name === where.node;

const stays = ({ assignedTo, runningOn }: Primitive): boolean =>
  assignedTo !== null && runningOn.includes(assignedTo);

/** Resources that the bans would stop, move off their node, or deprive of a promotion. */
const degraded = (plain: WorkingSet, trial: WorkingSet): readonly string[] =>
  [...plain.byId].flatMap(([id, before]) => {
    const after = trial.byId.get(id);
    if (before.kind !== "primitive" || after?.kind !== "primitive") return [];
    const isWorse = (before.assignedTo !== null && after.assignedTo === null) ||
      (stays(before) && !stays(after)) ||
      (before.nextRole === "promoted" && after.nextRole !== "promoted");
    return isWorse ? [before.baseId] : [];
  });

/** Resources that the bans would keep in place despite a requested move or lost connectivity. */
function stranded(
  plain: WorkingSet,
  trial: WorkingSet,
  { units, nodes, moves }: ScheduleInput,
): readonly string[] {
  const disconnected: ReadonlySet<string> = nodesReachingFewer(nodes);
  return units.filter((unit) => {
    const [[before], [after]] = [membersIn(plain, unit), membersIn(trial, unit)];
    if (!after?.assignedTo || after.assignedTo.name === before?.assignedTo?.name) return false;
    return (unit.name in moves && stays(after)) ||
      disconnected.union(nodesWithoutCable(unit, nodes)).has(after.assignedTo.name);
  }).map(({ name }) => name);
}
