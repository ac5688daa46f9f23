/** Units that are not as they should be, and stay so after the plan: one reason for each. */
import { baseOf } from "../../../executor/mod.ts";
import { assert, own } from "../../../../base/mod.ts";
import {
  isPending,
  lackingIn,
  type NoQuorumPolicy,
  type Reason,
  type ResourceId,
  stripNumber,
  type Unit,
  type UnitName,
} from "../../../../model/mod.ts";
import type { BlockReason, Obstacle, ResourceFact, SchedulerInput } from "../../input.ts";
import type { GraphAction } from "../../state/action.ts";
import { cloneOf, type Primitive, rank } from "../../state/resource.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import type { Action, Blocked, Placement } from "../../transition_plan.ts";
import { uncleanOn } from "../rules/fencing.ts";
import { unknownOn } from "../rules/obstacles.ts";
import { membersIn } from "./placements.ts";
import { reportedAs } from "./read_plan.ts";
import { isActive, statusOn } from "../input/resource_status.ts";
import { withNextAttempt } from "../rules/retries.ts";
import { type ScheduleInput, unitsByMember } from "../input/schedule_input.ts";

/** A reason that lasts comes before one that ends by itself. */
export function blockedUnits(
  working: WorkingSet,
  live: SchedulerInput,
  input: ScheduleInput,
  placements: readonly Placement[],
  actions: readonly Action[],
): readonly Blocked[] {
  const lacking = lackingIn(input.config, input.units, input.wishes);
  const obstacles = live.obstacles ?? [];
  const isChanging = actions.length > 0 || obstacles.some(({ passing }) => passing);
  const waiting = actions.filter(({ waits }) => waits);
  const unitOf = unitsByMember(input);
  const waitingOf = Map.groupBy(waiting, ({ resource }) => unitOf.get(resource));
  const primitives = [...working.byId.values()].filter((one) => one.kind === "primitive");
  const instancesOf = Map.groupBy(primitives, ({ baseId }) => unitOf.get(baseId));
  const obstaclesOf = Map.groupBy(obstacles, ({ resource }) => unitOf.get(resource));
  return input.units.flatMap((unit, index): readonly Blocked[] => {
    const placement = placements[index];
    assert(placement !== undefined, "a unit has no placement");
    const instances = instancesOf.get(unit) ?? [];
    const all = [
      ...stopsOutOfReach(instances),
      ...duplicatesOutOfReach(unit, input),
      ...heldByObstacles(instances, obstaclesOf.get(unit) ?? [], placement),
      ...notProbed(unit, placement, input),
      ...leftFailed(unit, live, input),
      ...afterOperation(waitingOf.get(unit) ?? []),
      ...withoutPlace(working, unit, placement, input, lacking, isChanging),
    ];
    const lasting = all.find(({ passing }) => !passing) ?? all[0];
    // What cannot be done is told only if nothing above explains it, and no operator wanted it so.
    const isWanted = lacking(unit.name) !== null || instances.some(({ managed }) => !managed);
    const chosen = lasting ?? (isWanted ? null : notRunnable(unit, instances, isChanging));
    return chosen === null ? [] : [{ unit: unit.name, ...chosen }];
  });
}

/** A resource on a node that takes no orders cannot be stopped there. */
const outOfReach = (resource: string, node: string): BlockReason => ({
  reason: { kind: "outOfReach", resource, node },
  passing: true,
});

const stopsOutOfReach = (instances: readonly Primitive[]): readonly BlockReason[] =>
  instances.flatMap((resource) =>
    resource.actions.flatMap(({ task, optional, node }): readonly BlockReason[] => {
      if (task !== "stop" || optional || !node?.pending) return [];
      return [outOfReach(resource.baseId, node.name)];
    })
  );

const duplicatesOutOfReach = (
  unit: Unit,
  { kept, nodes }: ScheduleInput,
): readonly BlockReason[] =>
  unit.name in kept
    ? nodes.flatMap((node) => {
      if (!isPending(node) || node.name === kept[unit.name]) return [];
      const active = unit.members.find((member) => isActive(statusOn(node, member)));
      return active === undefined ? [] : [outOfReach(active.id, node.name)];
    })
    : [];

/** A start or promotion has an obstacle, or the unit stays where it is because of one. */
function heldByObstacles(
  instances: readonly Primitive[],
  obstacles: readonly Obstacle[],
  placement: Placement,
): readonly BlockReason[] {
  const stays = staysInDoubt(placement);
  return obstacles.filter(({ resource, task, node }) =>
    stays && node === null ||
    instances.some((one) => reportedAs(one) as string === resource && isHeld(one, task, node))
  ).map(({ reason, passing }) => ({ reason, passing }));
}

const isHeld = (resource: Primitive, task: string, node: string | null): boolean =>
  resource.actions.some((action) =>
    action.task === task && !action.optional && !action.inPlan &&
    (node === null || action.node?.name === node)
  );

/** Another node would have the unit, if it did not stay because its start there is in doubt. */
function staysInDoubt({ node, candidates }: Placement): boolean {
  const holder = candidates.find((one) => one.node === node);
  if (!holder?.parts.some(({ kind }) => kind === "stay")) return false;
  const own = holder.parts.filter(({ kind }) => kind !== "stay")
    .reduce((sum, { score }) => sum + score, 0);
  return candidates.some(({ node: other, room, total }) =>
    other !== node && room === holder.room && total > own
  );
}

/**
 * A resource that could not be stopped, or has failed with `on_fail = "block"`. Its node is fenced, or
 * it is left as it is until an administrator has looked.
 */
const leftFailed = (
  unit: Unit,
  { facts }: SchedulerInput,
  { nodes }: ScheduleInput,
): readonly BlockReason[] =>
  nodes.flatMap((node) =>
    unit.members.flatMap(({ id }): readonly BlockReason[] => {
      const { state } = statusOn(node, { id });
      if (state !== "stopFailed" && state !== "failed") return [];
      const asksFor = (reaction: ResourceFact["reaction"]) =>
        facts.some((fact) =>
          baseOf(fact.resource as ResourceId) === id && fact.node === node.name &&
          fact.reaction === reaction
        );
      if (state === "failed" && !asksFor("block")) return [];
      if (!asksFor("fence")) {
        const kind = state === "failed" ? "leftFailed" : "notStopped";
        return [{ reason: { kind, resource: id, node: node.name }, passing: false }];
      }
      const kind = state === "failed" ? "failedThere" : "notStoppedThere";
      return [uncleanOn(node, { kind, resource: id })];
    })
  );

/** A member on the unit's node counts as running until it has been probed. */
const notProbed = (
  unit: Unit,
  placement: Placement,
  { nodes }: ScheduleInput,
): readonly BlockReason[] =>
  nodes.filter(({ name }) => name === placement.node).flatMap((node) =>
    unit.members.flatMap(({ id }): readonly BlockReason[] => {
      if (statusOn(node, { id }).state !== "unknown") return [];
      return [node.standing === "unclean" ? uncleanOn(node) : unknownOn(id, node.name)];
    })
  );

/** An action waits for an operation that is under way. After that the plan is made anew. */
const afterOperation = ([first]: readonly Action[]): readonly BlockReason[] => {
  if (first === undefined) return [];
  return [{ reason: { kind: "before", action: first.id }, passing: true }];
};

/** No node may have the unit, or one of its members. */
function withoutPlace(
  working: WorkingSet,
  unit: Unit,
  { candidates }: Placement,
  input: ScheduleInput,
  lacking: (unit: UnitName) => string | null,
  isChanging: boolean,
): readonly BlockReason[] {
  const { quorum, config } = input;
  const all = membersIn(working, unit);
  // An operator has stopped a member: those after it are as they should be.
  const end = all.findIndex(({ meta }) => meta.targetRole === "stopped");
  const members = end < 0 ? all : all.slice(0, end);
  const homeless = members.find((member) =>
    member.managed && (member.assignedTo === null || member.nextRole === "stopped")
  );
  const isQuorumLost = !quorum && config.noQuorum !== "ignore";
  if (homeless === undefined) {
    const isStartHeld = members.some(({ managed, actions }) =>
      managed && actions.some(({ task, runnable }) => task === "start" && !runnable)
    );
    return isQuorumLost && isStartHeld ? [withoutQuorum(config.noQuorum)] : [];
  }
  if (lacking(unit.name) !== null) return [];
  if (isQuorumLost) return [withoutQuorum(config.noQuorum)];
  if (config.options.stopAllResources) {
    return [{ reason: { kind: "stopAll" }, passing: false }];
  }
  const objections = candidates.flatMap(({ against }) =>
    against === null ? [] : withNextAttempt(against, working, input)
  );
  // The unit that it must run with may still be starting, or its instance be promoted.
  const passing = isChanging && objections.some(({ kind }) => kind === "constraint");
  return [{ reason: { kind: "nowhere", what: homeless.baseId, objections }, passing }];
}

const withoutQuorum = (policy: NoQuorumPolicy): BlockReason => ({
  reason: { kind: "noQuorum", policy },
  passing: false,
});

/**
 * A start or promotion that has its node, and waits for an action that cannot be done. Of a clone it is
 * told only while no instance is started, or promoted. `passing`: that action may still become possible.
 */
function notRunnable(
  { clone }: Unit,
  instances: readonly Primitive[],
  passing: boolean,
): BlockReason | null {
  for (const task of ["start", "promote"] as const) {
    const role = task === "start" ? "started" : "promoted";
    if (clone !== null && instances.some((one) => hasRole(one, role, task))) continue;
    for (const one of instances) {
      const held = one.managed
        ? one.actions.find((action) =>
          action.task === task && !action.optional && !action.runnable && action.node !== null
        )
        : undefined;
      if (held === undefined) continue;
      const [resource, node] = [one.baseId, held.node?.name ?? ""];
      const because = awaitedBy(held);
      return { reason: { kind: "unrunnable", resource, role, node, because }, passing };
    }
  }
  return null;
}

/** The instance has the role already, or the plan gives it the role. */
const hasRole = (one: Primitive, role: "started" | "promoted", task: string): boolean =>
  rank(one.role) >= rank(role) && cloneOf(one) !== null ||
  one.actions.some((action) => action.task === task && action.inPlan);

const DONE: Readonly<Record<string, string>> = {
  start: "started",
  running: "started",
  promote: "promoted",
  demote: "demoted",
  stop: "stopped",
};

function awaitedBy({ reason, awaits }: GraphAction): Reason {
  if (awaits?.resource) {
    const role = own(DONE, awaits.task) ?? awaits.task;
    return { kind: "waitsUntil", resource: stripNumber(awaits.resource.id), role };
  }
  return { kind: "told", text: reason ?? "a prerequisite action cannot run" };
}
