/**
 * Builds the temporary location constraints that hb adds to the configured ones for each plan. They
 * cover:
 * - an administrator's moves and bans;
 * - the number of ping nodes that each node reaches;
 * - the network connectivity of virtual IPs;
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
  type Unit,
  VIP_CONNECTIVITY_LEVELS,
  virtualIpConnectivityOf,
} from "../../../../model/mod.ts";
import type { PlannerLocationConstraint } from "../../input.ts";
import { locationConstraintForNode, stickinessOf } from "./configured_input.ts";
import { lastActiveNodeOfResource } from "./last_active.ts";
import { membersBannedByConfigMismatch } from "../rules/other_config.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "./resource_status.ts";
import type { ScheduleInput } from "./schedule_input.ts";
import { bansFromNodesAwaitingUnfencing } from "../rules/unfencing.ts";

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
    ...byPingNodes(unit, input, activeNodes, stays.length > 0),
    ...byConnectivity(unit, input),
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
    const node = lastActiveNodeOfResource(member.id, input);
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
 * The location score that `hb move` gives the target node. It exceeds the sum of all configured
 * preferences. It is less than INFINITY, so that other scores can still break a tie between nodes.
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
  const others = nodes.flatMap((node) => from.includes(node) ? [] : [toNode(node.name)]);
  // If the move concerns the promoted role, raise the score only for instances that are eligible
  // for promotion. An instance with a negative or missing promotion score may have outdated data.
  return role === null ? others : others.map((one) => ({ ...one, onlyIfEligible: true }));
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

/**
 * Returns location constraints that prefer the nodes that reach more ping nodes, like Heartbeat's
 * ipfail. A node that reaches fewer gets a lower score, but can still run the resource. A node that
 * reaches none is banned, if another node reaches one.
 *
 * @param stays true if the resource must stay on its current node. In that case, no node is banned.
 */
function byPingNodes(
  unit: Unit,
  { nodes }: ScheduleInput,
  activeNodes: readonly ClusterNodeState[],
  stays: boolean,
): readonly PlannerLocationConstraint[] {
  const best = bestIn(nodes);
  const worst = worstIn(nodes, best.reach);
  if (worst === undefined || missingOn(worst, best.reach) === 0) return [];
  const roles: readonly (ResourceRole | null)[] = unit.clone?.meta.promotable
    ? [null, "promoted"]
    : [null];
  // If a node's ping results are unknown, they must not cause a move to or from that node. So it
  // gets a ping score only if it already runs the resource.
  const isCompared = (node: ClusterNodeState) => node.reach !== null || activeNodes.includes(node);
  return nodes.filter((node) => node.standing === "online" && isCompared(node)).flatMap((node) => {
    const missing = missingOn(node, best.reach);
    const more = PING_NODE_SCORE * (missingOn(worst, best.reach) - missing);
    const isBanned = node.reach === 0 && missing > 0 && !stays;
    const none = `reaches no ping node, ${best.name} reaches ${best.reach}`;
    return roles.flatMap((role) => [
      ...more === 0 ? [] : [{
        ...locationConstraintForNode(
          `reaches more ping nodes than ${worst.name}`,
          unit.name,
          node.name,
          more,
        ),
        role,
      }],
      ...isBanned
        ? [{ ...locationConstraintForNode(none, unit.name, node.name, -INFINITY), role }]
        : [],
    ]);
  });
}

/**
 * Returns location constraints that make a resource or group prefer the nodes on which its virtual
 * IPs have the best connectivity. No node is banned. The resource therefore stays where it is if no
 * preferred node can run it.
 */
function byConnectivity(
  unit: Unit,
  { nodes }: ScheduleInput,
): readonly PlannerLocationConstraint[] {
  const without = nodesWithWorseVipConnectivity(unit, nodes);
  const [worse] = without;
  return worse === undefined
    ? []
    : nodes.filter(({ name }) => !without.has(name)).map(({ name }) =>
      locationConstraintForNode(
        `the virtual IP's interface has lost connectivity on ${worse}`,
        unit.name,
        name,
        MAX_PING_DIFFERENCE * PING_NODE_SCORE,
      )
    );
}

/**
 * Compares the online nodes by the network connectivity that they offer to the virtual IPs of a
 * resource or group. Returns the nodes that are worse than the best node.
 */
export function nodesWithWorseVipConnectivity(
  { clone, members }: Unit,
  nodes: readonly ClusterNodeState[],
): ReadonlySet<NodeName> {
  if (clone !== null) return new Set();
  const ranked = nodes.filter(({ standing }) => standing === "online").map((
    { name, attributes },
  ) => ({
    name,
    rank: Math.max(
      ...members.map(({ id }) =>
        VIP_CONNECTIVITY_LEVELS.indexOf(virtualIpConnectivityOf(id, attributes))
      ),
    ),
  }));
  const best = Math.min(...ranked.map(({ rank }) => rank));
  return new Set(ranked.flatMap(({ name, rank }) => rank > best ? [name] : []));
}

/** Returns the online nodes that cannot reach as many ping nodes as the best-connected node can. */
export function nodesReachingFewerPingNodes(
  nodes: readonly ClusterNodeState[],
): ReadonlySet<NodeName> {
  const { reach: bestReach } = bestIn(nodes);
  return new Set(nodes.flatMap((node) => missingOn(node, bestReach) > 0 ? node.name : []));
}

/**
 * Returns the node that reaches the fewest ping nodes. Returns null unless it reaches fewer of them
 * than the node `target` does.
 */
export function nodeReachingFewerPingNodesThan(
  target: string,
  nodes: readonly ClusterNodeState[],
): NodeName | null {
  const { reach: bestReach } = bestIn(nodes);
  const node = nodes.find(({ name }) => name as string === target);
  const worst = worstIn(nodes, bestReach);
  const isCompared = node !== undefined && node.standing === "online" && node.reach !== null;
  return isCompared && worst !== undefined &&
      missingOn(worst, bestReach) > missingOn(node, bestReach)
    ? worst.name
    : null;
}

/**
 * The location score per reachable ping node. A node earns it for each ping node that it reaches
 * more than the worst-connected node does, at most four times. Four times this score outweighs all
 * configured preferences, but not an administrator's `hb move`.
 */
const PING_NODE_SCORE: Score = INFINITY / 10;
const MAX_PING_DIFFERENCE = 4;

const bestIn = (nodes: readonly ClusterNodeState[]) =>
  nodes.reduce(
    (best, { name, standing, reach }) =>
      standing === "online" && reach !== null && reach > best.reach ? { name, reach } : best,
    { name: "", reach: 0 },
  );

const worstIn = (
  nodes: readonly ClusterNodeState[],
  bestReach: number,
): ClusterNodeState | undefined =>
  nodes.toSorted((one, other) => missingOn(other, bestReach) - missingOn(one, bestReach))[0];

/**
 * Returns the number of ping nodes that the best-connected node reaches, minus the number that this
 * node reaches. The result is at most `MAX_PING_DIFFERENCE`.
 */
const missingOn = ({ standing, reach }: ClusterNodeState, bestReach: number): number =>
  standing === "online" && reach !== null ? Math.min(MAX_PING_DIFFERENCE, bestReach - reach) : 0;
