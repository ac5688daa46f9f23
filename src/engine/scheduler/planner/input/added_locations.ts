/**
 * Builds the temporary location constraints that hb adds to the configured ones for each plan. They
 * cover:
 * - an administrator's moves and bans;
 * - the ban of a node that reaches no ping node;
 * - the ban of a node on which a group's stateless member does not run;
 * - the back-off after a failed promotion, and the pin of a last copy;
 * - the ban on promoting an outdated replica;
 * - a preference for the node on which a resource last ran.
 */
import {
  banAppliesToNode,
  type ClusterNodeState,
  formatClearBanCommand,
  INFINITY,
  isFailbackAllowed,
  type NodeName,
  type ResourceRole,
  type Score,
  stripInstanceSuffix,
  type Unit,
} from "../../../../model/mod.ts";
import type { PlannerLocationConstraint } from "../../input.ts";
import { locationConstraintForNode, stickinessOf } from "./configured_input.ts";
import { lastActiveNodeOfResource } from "./last_active.ts";
import { membersBannedByConfigMismatch } from "../rules/other_config.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "./resource_status.ts";
import type { ScheduleInput } from "./schedule_input.ts";
import { bansFromNodesAwaitingUnfencing } from "../rules/unfencing.ts";
import { bansWithoutInstance } from "../rules/stateless.ts";
import { bansOfOutdatedReplicas } from "../rules/outdated_replicas.ts";

/**
 * The conditions that decide whether resources can move:
 * - `obstructed` lists the resources that cannot start on any node now.
 * - `mayMove` returns true for a resource that may leave its node despite stickiness.
 */
interface MoveConditions {
  readonly obstructed: ReadonlySet<string>;
  readonly mayMove: (id: string) => boolean;
}

export const locationConstraintsAddedPerPlan = (
  input: ScheduleInput,
  marked: MoveConditions,
): readonly PlannerLocationConstraint[] => [
  ...input.units.flatMap((unit) => locationsOf(unit, input, marked)),
  ...bansOfUnknown(input),
  ...runtimeBans(input),
  ...input.units.flatMap((
    unit,
  ) => [...promotionBackoffs(unit, input), ...sparedCopies(unit, input)]),
  ...bansOfOutdatedReplicas(input),
  ...bansFromNodesAwaitingUnfencing(input),
];

/**
 * Converts the bans that an administrator has set at run time to location constraints. Each
 * constraint's name includes the command that lifts the ban, because hb shows the name when it
 * explains a placement.
 */
const runtimeBans = ({ bans = [], nodes }: ScheduleInput): readonly PlannerLocationConstraint[] =>
  bans.flatMap((ban) =>
    nodes.filter(({ name }) => banAppliesToNode(ban, name)).map(({ name }) => ({
      ...locationConstraintForNode(
        `${ban.id} (${formatClearBanCommand(ban)})`,
        ban.resource,
        name,
        -INFINITY,
      ),
      role: ban.promoted ? "promoted" : null,
    }))
  );

const isMemberOf = ({ members }: Unit, instance: string): boolean =>
  members.some(({ id }) => id === stripInstanceSuffix(instance));

function promotionBackoffs(
  unit: Unit,
  { nodes }: ScheduleInput,
): readonly PlannerLocationConstraint[] {
  if (!unit.clone?.meta.promotable) return [];
  return nodes.filter(({ resources }) =>
    Object.entries(resources ?? {}).some(([id, one]) =>
      one.promotionBackoff && isMemberOf(unit, id)
    )
  ).map(({ name }) => ({
    ...locationConstraintForNode("back-off after a failed promotion", unit.name, name, -INFINITY),
    role: "promoted",
  }));
}

/** Pins the spared copies that would move. A restart in place needs no pin. */
const sparedCopies = (
  unit: Unit,
  { spared = [] }: ScheduleInput,
): readonly PlannerLocationConstraint[] =>
  spared.filter(({ resource, because }) => isMemberOf(unit, resource) && because.kind !== "failed")
    .map(({ kind, node }) => ({
      ...locationConstraintForNode("kept here until it can be replaced", unit.name, node, INFINITY),
      aim: "stay",
      role: kind === "demote" ? "promoted" : null,
    }));

function locationsOf(
  unit: Unit,
  input: ScheduleInput,
  { obstructed, mayMove }: MoveConditions,
): readonly PlannerLocationConstraint[] {
  const kept = input.kept[unit.name];
  if (kept !== undefined) {
    return [
      locationConstraintForNode("kept here while duplicates stop", unit.name, kept, INFINITY),
    ];
  }
  const activeNodes = input.nodes.filter((node) =>
    unit.members.some((member) => isActiveFailedOrChanging(resourceStatusOn(node, member)))
  );
  const stays = pinWhileStartBlocked(unit, activeNodes, obstructed);
  return [
    ...stays,
    ...stays.length > 0 ? [] : bansWithoutPingNodes(unit, input),
    ...stays.length > 0 ? [] : bansWithoutInstance(unit, activeNodes, input),
    ...preferLastActiveNode(unit, activeNodes, input, mayMove),
    ...byMove(unit, activeNodes, input),
  ];
}

/**
 * Returns a location constraint that keeps a healthy resource or group on its current node, if no
 * other node can start it now. It returns none if a move has already begun.
 */
function pinWhileStartBlocked(
  unit: Unit,
  activeNodes: readonly ClusterNodeState[],
  obstructed: ReadonlySet<string>,
): readonly PlannerLocationConstraint[] {
  const [activeNode] = activeNodes;
  if (unit.clone !== null || activeNode === undefined || activeNodes.length > 1) return [];
  if (!unit.members.some(({ id }) => obstructed.has(id))) return [];
  const isWhole = unit.members.every((member) => {
    const { state, busy } = resourceStatusOn(activeNode, member);
    return state === "on" && !busy;
  });
  if (!isWhole) return [];
  const stay = locationConstraintForNode(
    "kept here until it can start elsewhere",
    unit.name,
    activeNode.name,
    INFINITY,
  );
  return [{ ...stay, aim: "stay" }];
}

/**
 * Makes a restarting resource prefer the node on which it last ran. Stickiness applies only to
 * running resources, so a plan made after the stop could choose another node. A location constraint
 * with the same score as the stickiness prevents that.
 */
function preferLastActiveNode(
  { clone, members }: Unit,
  activeNodes: readonly ClusterNodeState[],
  input: ScheduleInput,
  mayMove: (id: string) => boolean,
): readonly PlannerLocationConstraint[] {
  if (clone !== null) return [];
  return members.flatMap((member) => {
    const node = lastActiveNodeOfResource(member.id, input) ??
      input.nodes.find(({ resources }) => resources?.[member.id]?.interrupted)?.name;
    if (node === undefined) return [];
    if (
      activeNodes.some((activeNode) =>
        isActiveFailedOrChanging(resourceStatusOn(activeNode, member))
      )
    ) {
      return [];
    }
    if (activeNodes.length > 0 && !activeNodes.some(({ name }) => name === node)) return [];
    const score = stickinessOf(member, isFailbackAllowed(input), mayMove);
    return [locationConstraintForNode("last active node", member.id, node, score)];
  });
}

/**
 * The location score that `hb move` gives the target node. It exceeds any ordinary preference.
 * It is less than INFINITY, so that other scores can still break a tie between nodes.
 */
const MOVE_SCORE: Score = INFINITY / 2;

/**
 * Returns the location constraints that carry out a pending `hb move` of a resource, group or
 * clone. The move is either to a given node or away from the active node.
 */
function byMove(
  unit: Unit,
  activeNodes: readonly ClusterNodeState[],
  { moves, nodes }: ScheduleInput,
): readonly PlannerLocationConstraint[] {
  const move = moves[unit.name];
  if (move === undefined) return [];
  // For a promotable clone, a move applies to the promoted role.
  const role: ResourceRole | null = unit.clone?.meta.promotable === true ? "promoted" : null;
  const toNode = (name: NodeName): PlannerLocationConstraint => ({
    ...locationConstraintForNode("move", unit.name, name, MOVE_SCORE),
    aim: "move",
    role,
  });
  if (move.to !== null) return [toNode(move.to)];
  const from = activeNodes.filter(({ resources }) =>
    role === null || unit.members.some(({ id }) => resources?.[id]?.promoted === true)
  );
  // Raise the other nodes' scores instead of banning the current node. If no other node can run the
  // resource, it then keeps running where it is.
  return nodes.flatMap((node) => from.includes(node) ? [] : [toNode(node.name)]);
}

const bansOfUnknown = (input: ScheduleInput): readonly PlannerLocationConstraint[] =>
  input.nodes.flatMap((node) =>
    input.units.flatMap((unit) => membersBannedByConfigMismatch(unit, node, input))
      .map((id) =>
        locationConstraintForNode(
          `${node.name} has a different configuration`,
          id,
          node.name,
          -INFINITY,
        )
      )
  );

/** Bans the nodes that reach no ping node if another node reaches one, like Heartbeat's ipfail. */
function bansWithoutPingNodes(
  unit: Unit,
  { nodes }: ScheduleInput,
): readonly PlannerLocationConstraint[] {
  if (unit.members.every(({ stateless }) => stateless)) return [];
  const online = nodes.filter(({ standing }) => standing === "online");
  const better = online.find(({ reach }) => reach !== null && reach > 0);
  if (better === undefined) return [];
  const why = `reaches no ping node, ${better.name} reaches ${better.reach}`;
  return online.filter(({ reach }) => reach === 0)
    .map(({ name }) => locationConstraintForNode(why, unit.name, name, -INFINITY));
}
