/**
 * Location constraints that no file has: hb adds them for one plan. They say where a unit is to be, or
 * not to be, for now: where an operator moves it, where more ping nodes are reached, where its address has a
 * cable, where it has been.
 */
import {
  bansNode,
  clearCommand,
  type ClusterNodeState,
  CONNECTIVITIES,
  connectivityOf,
  failsBack,
  INFINITY,
  type NodeName,
  type Role,
  type Score,
  type Unit,
} from "../../../../model/mod.ts";
import type { AimedLocation } from "../../input.ts";
import { atNode, stickinessOf } from "./configured_input.ts";
import { lastActiveNode } from "./last_active.ts";
import { bannedMembers } from "../rules/other_config.ts";
import { isActive, statusOn } from "./resource_status.ts";
import type { ScheduleInput } from "./schedule_input.ts";
import { unfencingBans } from "../rules/unfencing.ts";

/** Resources whose start has an obstacle on every node, and resources that may leave their nodes. */
interface Marked {
  readonly obstructed: ReadonlySet<string>;
  readonly mayMove: (id: string) => boolean;
}

export const addedLocations = (
  input: ScheduleInput,
  marked: Marked,
): readonly AimedLocation[] => [
  ...input.units.flatMap((unit) => locationsOf(unit, input, marked)),
  ...bansOfUnknown(input),
  ...runtimeBans(input),
  ...unfencingBans(input),
];

/** The name of each constraint appears in explanations, so it includes the command that lifts it. */
const runtimeBans = ({ bans = [], nodes }: ScheduleInput): readonly AimedLocation[] =>
  bans.flatMap((ban) =>
    nodes.filter(({ name }) => bansNode(ban, name)).map(({ name }) => ({
      ...atNode(`${ban.id} (${clearCommand(ban)})`, ban.resource, name, -INFINITY),
      role: ban.promoted ? "promoted" : null,
    }))
  );

function locationsOf(
  unit: Unit,
  input: ScheduleInput,
  { obstructed, mayMove }: Marked,
): readonly AimedLocation[] {
  const kept = input.kept[unit.name];
  if (kept !== undefined) {
    return [atNode("kept here while duplicates stop", unit.name, kept, INFINITY)];
  }
  const holders = input.nodes.filter((node) =>
    unit.members.some((member) => isActive(statusOn(node, member)))
  );
  const stays = stayInDoubt(unit, holders, obstructed);
  return [
    ...stays,
    ...byPingNodes(unit, input, holders, stays.length > 0),
    ...byCables(unit, input),
    ...comeBack(unit, holders, input, mayMove),
    ...byMove(unit, holders, input),
  ];
}

/**
 * A unit that runs well is not stopped for a better node while its start there has an obstacle. Once a
 * member has begun to move, the move goes on.
 */
function stayInDoubt(
  unit: Unit,
  holders: readonly ClusterNodeState[],
  obstructed: ReadonlySet<string>,
): readonly AimedLocation[] {
  const [holder] = holders;
  if (unit.clone !== null || holder === undefined || holders.length > 1) return [];
  if (!unit.members.some(({ id }) => obstructed.has(id))) return [];
  const isWhole = unit.members.every((member) => {
    const { state, busy } = statusOn(holder, member);
    return state === "on" && !busy;
  });
  if (!isWhole) return [];
  const stay = atNode("kept here until it can start elsewhere", unit.name, holder.name, INFINITY);
  return [{ ...stay, aim: "stay" }];
}

/**
 * A resource that is stopped only to be started again comes back to its node. Stickiness held it there
 * while it ran. The plan is made anew after the stop, and must find as much in favour of that node.
 */
function comeBack(
  { clone, members }: Unit,
  holders: readonly ClusterNodeState[],
  input: ScheduleInput,
  mayMove: (id: string) => boolean,
): readonly AimedLocation[] {
  if (clone !== null) return [];
  return members.flatMap((member) => {
    const node = lastActiveNode(member.id, input);
    if (node === undefined) return [];
    if (holders.some((holder) => isActive(statusOn(holder, member)))) return [];
    if (holders.length > 0 && !holders.some(({ name }) => name === node)) return [];
    const score = stickinessOf(member, failsBack(input), mayMove);
    return [atNode("last active node", member.id, node, score)];
  });
}

/** Above the sum of preferences; below INFINITY, which would hide all other differences of nodes. */
const MOVE_SCORE: Score = INFINITY / 2;

/** An operator moves the unit to a node, or away from where it is. */
function byMove(
  unit: Unit,
  holders: readonly ClusterNodeState[],
  { moves, nodes }: ScheduleInput,
): readonly AimedLocation[] {
  const move = moves[unit.name];
  if (move === undefined) return [];
  // Of a promotable clone the promoted instance moves.
  const role: Role | null = unit.clone?.meta.promotable === true ? "promoted" : null;
  const toNode = (name: NodeName): AimedLocation => ({
    ...atNode("move", unit.name, name, MOVE_SCORE),
    aim: "move",
    role,
  });
  if (move.to !== null) return [toNode(move.to)];
  const from = holders.filter(({ resources }) =>
    role === null || unit.members.some(({ id }) => resources?.[id]?.promoted === true)
  );
  // In favour of the others, not against its node: where no other can have it, it stays.
  const others = nodes.flatMap((node) => from.includes(node) ? [] : [toNode(node.name)]);
  // An agent gives a replica with outdated data a negative promotion score, or none.
  return role === null ? others : others.map((one) => ({ ...one, onlyIfEligible: true }));
}

const bansOfUnknown = (input: ScheduleInput): readonly AimedLocation[] =>
  input.nodes.flatMap((node) =>
    input.units.flatMap((unit) => bannedMembers(unit, node, input))
      .map((id) => atNode(`${node.name} has a different configuration`, id, node.name, -INFINITY))
  );

/**
 * Units are to run where more ping nodes are reached (Heartbeat: ipfail). Nodes that reach more get a
 * score. Those that reach fewer get no ban: they still run what no other node can. Only a node that
 * reaches none gives its units up, unless these stay for another reason.
 */
function byPingNodes(
  unit: Unit,
  { nodes }: ScheduleInput,
  holders: readonly ClusterNodeState[],
  stays: boolean,
): readonly AimedLocation[] {
  const best = bestIn(nodes);
  const worst = worstIn(nodes, best.reach);
  if (worst === undefined || missingOn(worst, best.reach) === 0) return [];
  const roles: readonly (Role | null)[] = unit.clone?.meta.promotable ? [null, "promoted"] : [null];
  // A node that has not said what it reaches neither gets units for that nor loses them.
  const isCompared = (node: ClusterNodeState) => node.reach !== null || holders.includes(node);
  return nodes.filter((node) => node.standing === "online" && isCompared(node)).flatMap((node) => {
    const missing = missingOn(node, best.reach);
    const more = A_PING_NODE * (missingOn(worst, best.reach) - missing);
    const isBanned = node.reach === 0 && missing > 0 && !stays;
    const none = `reaches no ping node, ${best.name} reaches ${best.reach}`;
    return roles.flatMap((role) => [
      ...more === 0 ? [] : [{
        ...atNode(`reaches more ping nodes than ${worst.name}`, unit.name, node.name, more),
        role,
      }],
      ...isBanned ? [{ ...atNode(none, unit.name, node.name, -INFINITY), role }] : [],
    ]);
  });
}

/** A virtual IP prefers the nodes with the best connectivity. If none of them can run it, it stays. */
function byCables(unit: Unit, { nodes }: ScheduleInput): readonly AimedLocation[] {
  const without = nodesWithoutCable(unit, nodes);
  const [worse] = without;
  return worse === undefined
    ? []
    : nodes.filter(({ name }) => !without.has(name)).map(({ name }) =>
      atNode(
        `the virtual IP's interface has lost connectivity on ${worse}`,
        unit.name,
        name,
        MOST * A_PING_NODE,
      )
    );
}

/** Online nodes on which the unit's virtual IPs have worse connectivity than on the best one. */
export function nodesWithoutCable(
  { clone, members }: Unit,
  nodes: readonly ClusterNodeState[],
): ReadonlySet<NodeName> {
  if (clone !== null) return new Set();
  const ranked = nodes.filter(({ standing }) => standing === "online").map((
    { name, attributes },
  ) => ({
    name,
    rank: Math.max(
      ...members.map(({ id }) => CONNECTIVITIES.indexOf(connectivityOf(id, attributes))),
    ),
  }));
  const best = Math.min(...ranked.map(({ rank }) => rank));
  return new Set(ranked.flatMap(({ name, rank }) => rank > best ? [name] : []));
}

/** Online nodes that reach fewer ping nodes than the best one. */
export function nodesReachingFewer(nodes: readonly ClusterNodeState[]): ReadonlySet<NodeName> {
  const { reach: most } = bestIn(nodes);
  return new Set(nodes.flatMap((node) => missingOn(node, most) > 0 ? node.name : []));
}

/** A node that reaches fewer ping nodes than `target`; null: there is none. */
export function nodeReachingLess(
  target: string,
  nodes: readonly ClusterNodeState[],
): NodeName | null {
  const { reach: most } = bestIn(nodes);
  const node = nodes.find(({ name }) => name as string === target);
  const worst = worstIn(nodes, most);
  const isCompared = node !== undefined && node.standing === "online" && node.reach !== null;
  return isCompared && worst !== undefined && missingOn(worst, most) > missingOn(node, most)
    ? worst.name
    : null;
}

/** Four of them are above all preferences, and below an operator's move. */
const A_PING_NODE: Score = INFINITY / 10;
const MOST = 4;

const bestIn = (nodes: readonly ClusterNodeState[]) =>
  nodes.reduce(
    (best, { name, standing, reach }) =>
      standing === "online" && reach !== null && reach > best.reach ? { name, reach } : best,
    { name: "", reach: 0 },
  );

const worstIn = (nodes: readonly ClusterNodeState[], most: number): ClusterNodeState | undefined =>
  nodes.toSorted((one, other) => missingOn(other, most) - missingOn(one, most))[0];

/** How many ping nodes fewer than `most` it reaches, as far as that counts. */
const missingOn = ({ standing, reach }: ClusterNodeState, most: number): number =>
  standing === "online" && reach !== null ? Math.min(MOST, most - reach) : 0;
