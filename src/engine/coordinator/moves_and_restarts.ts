/**
 * Completes the moves and restarts that administrators requested. A move ends once the unit and the
 * resources colocated with it run on the new node. A restart stops the resource everywhere, then
 * starts it on its previous node.
 */
import { baseOf } from "../executor/mod.ts";
import {
  type ClusterConfig,
  type ClusterNodeState,
  isHeld,
  type NodeName,
  partsOf,
  type ResourceId,
  type Settings,
  type Unit,
} from "../../model/mod.ts";
import { type Action, type Placement, tiedTo, type Transition } from "../scheduler/mod.ts";
import {
  askMove,
  endMove,
  overridesIn,
  pendingMoves,
  restartsAt,
  setOverride,
} from "../settings/mod.ts";

export interface OperatorWishView {
  readonly self: NodeName;
  readonly config: ClusterConfig;
  readonly units: readonly Unit[];
}

/** Removes the moves whose unit no longer exists or whose target is not online. */
export const endMoves = (
  settings: Settings,
  { units, self }: OperatorWishView,
  nodes: readonly ClusterNodeState[],
): Settings =>
  pendingMoves(settings).reduce((all, { unit: name, to }) => {
    const unit = units.find((each) => each.name === name);
    const target = nodes.find((node) => node.name === to);
    const canGo = unit !== undefined && (to === null || target?.standing === "online");
    return canGo ? all : endMove(all, name, self, 0);
  }, settings);

const hasArrived = ({ members, clone }: Unit, target: ClusterNodeState | undefined): boolean =>
  isHeld(members.map(({ id }) => target?.resources?.[id]), clone?.meta.promotable === true);

/** Whether the plan promotes an instance on a node that does not have the promoted role now. */
const gainsPromotedRole = (
  { members }: Unit,
  target: ClusterNodeState | undefined,
  actions: readonly Action[],
): boolean =>
  actions.some(({ kind, node, resource }) =>
    kind === "promote" && node === target?.name && !target.resources?.[resource]?.promoted &&
    members.some(({ id }) => id === baseOf(resource))
  );

/**
 * Updates the pending moves after a plan. A move ends if it is complete or no node can accept the
 * unit, and a move without a target gets the node that the plan chose.
 *
 * No move ends while a related resource has pending actions. Capacity may soon be free, and a
 * colocated resource that has not followed yet would pull the unit back.
 */
export const settleMoves = (
  settings: Settings,
  { placements, actions }: Transition,
  { units, self, config }: OperatorWishView,
  nodes: readonly ClusterNodeState[],
): Settings =>
  pendingMoves(settings).reduce((all, { unit: name, to }) => {
    const placement = placements.find((each) => each.unit === name);
    const candidates = placement?.candidates ?? [];
    const most = Math.max(1, ...candidates.map(({ room }) => room));
    const unit = units.find((each) => each.name === name);
    const isDestination = ({ node, parts }: Placement["candidates"][number]): boolean => {
      if (to !== null) return node === to;
      return unit?.clone?.meta.promotable === true
        ? gainsPromotedRole(unit, nodes.find((each) => each.name === node), actions)
        : parts.some(({ kind }) => kind === "move");
    };
    const able = candidates.filter((one) => one.room === most && isDestination(one))
      .map(({ node }) => node);
    const target = nodes.find((node) => node.name === to);
    if (able.length === 0 || unit === undefined || hasArrived(unit, target)) {
      const tied = tiedTo(config, [name]);
      const isTied = (id: string) => tied.has(baseOf(id as ResourceId));
      const isOnItsWay = actions.some(({ resource }) => isTied(resource)) ||
        nodes.some(({ ordered }) => Object.keys(ordered).some(isTied));
      return isOnItsWay ? all : endMove(all, name, self, 0);
    }
    if (to !== null) return all;
    const chosen = able.find((node) => node === placement?.node) ?? able[0] as NodeName;
    return askMove(all, name, chosen, self, 0);
  }, settings);

/**
 * Ends the stop phase of each restart whose resources are inactive or no longer configured, and
 * requests a move back to the previous node.
 */
export function endRestarts(
  settings: Settings,
  { self, config, units }: OperatorWishView,
  nodes: readonly ClusterNodeState[],
): Settings {
  const { restarting } = overridesIn(settings);
  if (restarting.length === 0) return settings;
  const parts = partsOf(config);
  return restarting.reduce((all, name) => {
    const resources = new Set(parts.get(name)?.resources);
    if (nodes.some((node) => isActiveOn(node, resources))) return all;
    const ended = setOverride(all, { kind: "restart", name, value: null }, self, 0);
    const place = restartsAt(all, name);
    const unit = units.find(({ members }) => members.some(({ id }) => resources.has(id)));
    return place === null || !canReturn(unit, place, nodes)
      ? ended
      : askMove(ended, unit.name, place, self, 0);
  }, settings);
}

/**
 * Whether a restarted unit can return to its node. The node must be online, and the unit must not
 * be an ordinary clone.
 */
function canReturn(
  unit: Unit | undefined,
  place: NodeName,
  nodes: readonly ClusterNodeState[],
): unit is Unit {
  if (unit === undefined || (unit.clone !== null && unit.clone.meta.promotable !== true)) {
    return false;
  }
  return nodes.some(({ name, standing }) => name === place && standing === "online");
}

/**
 * Whether the node runs or operates on one of the resources. An unreachable node does not count,
 * because the planner blocks the start of anything that it may run.
 */
const isActiveOn = (
  { resources, ordered }: ClusterNodeState,
  wanted: ReadonlySet<ResourceId>,
): boolean =>
  Object.keys(ordered).some((id) => wanted.has(baseOf(id as ResourceId))) ||
  Object.entries(resources ?? {}).some(([id, { state, busy }]) =>
    wanted.has(baseOf(id as ResourceId)) && (state !== "stopped" || busy !== null)
  );
