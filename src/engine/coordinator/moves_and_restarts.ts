/**
 * Completes the moves and restarts that administrators requested. A move ends once the unit and the
 * resources colocated with it run on the new node. A restart stops the resource everywhere, then
 * starts it on its previous node.
 */
import { baseResourceId } from "../executor/mod.ts";
import {
  type ClusterConfig,
  type ClusterNodeState,
  configPartsByName,
  isFullyActive,
  type NodeName,
  type ResourceId,
  type Settings,
  type Unit,
} from "../../model/mod.ts";
import {
  colocationClosureOf,
  type Placement,
  type PlannedAction,
  type Transition,
} from "../scheduler/mod.ts";
import {
  clearMove,
  overridesIn,
  pendingMoves,
  requestMove,
  restartNodeOf,
  setOverride,
} from "../settings/mod.ts";

export interface OperatorRequestView {
  readonly self: NodeName;
  readonly config: ClusterConfig;
  readonly units: readonly Unit[];
}

/** Removes the moves whose unit no longer exists or whose target is not online. */
export const endImpossibleMoves = (
  settings: Settings,
  { units, self }: OperatorRequestView,
  nodes: readonly ClusterNodeState[],
): Settings =>
  pendingMoves(settings).reduce((all, { unit: name, to }) => {
    const unit = units.find((each) => each.name === name);
    const target = nodes.find((node) => node.name === to);
    const canGo = unit !== undefined && (to === null || target?.standing === "online");
    return canGo ? all : clearMove(all, name, self, 0);
  }, settings);

const hasArrived = ({ members, clone }: Unit, target: ClusterNodeState | undefined): boolean =>
  isFullyActive(members.map(({ id }) => target?.resources?.[id]), clone?.meta.promotable === true);

/** Whether the plan promotes an instance on a node that does not have the promoted role now. */
const gainsPromotedRole = (
  { members }: Unit,
  target: ClusterNodeState | undefined,
  actions: readonly PlannedAction[],
): boolean =>
  actions.some(({ kind, node, resource }) =>
    kind === "promote" && node === target?.name && !target.resources?.[resource]?.promoted &&
    members.some(({ id }) => id === baseResourceId(resource))
  );

/**
 * Updates the pending moves after a plan. A move ends if it is complete or no node can accept the
 * unit, and a move without a target gets the node that the plan chose.
 *
 * No move ends while a related resource has pending actions. Capacity may soon be free, and a
 * colocated resource that has not followed yet would pull the unit back.
 */
export const updatePendingMoves = (
  settings: Settings,
  { placements, actions }: Transition,
  { units, self, config }: OperatorRequestView,
  nodes: readonly ClusterNodeState[],
): Settings =>
  pendingMoves(settings).reduce((all, { unit: name, to }) => {
    const placement = placements.find((each) => each.unit === name);
    const candidates = placement?.candidates ?? [];
    const bestFit = Math.max(1, ...candidates.map(({ room }) => room));
    const unit = units.find((each) => each.name === name);
    const isDestination = ({ node, parts }: Placement["candidates"][number]): boolean => {
      if (to !== null) return node === to;
      return unit?.clone?.meta.promotable === true
        ? gainsPromotedRole(unit, nodes.find((each) => each.name === node), actions)
        : parts.some(({ kind }) => kind === "move");
    };
    const destinations = candidates.filter((one) => one.room === bestFit && isDestination(one))
      .map(({ node }) => node);
    const target = nodes.find((node) => node.name === to);
    if (destinations.length === 0 || unit === undefined || hasArrived(unit, target)) {
      const tied = colocationClosureOf(config, [name]);
      const isTied = (id: string) => tied.has(baseResourceId(id as ResourceId));
      const hasPendingActions = actions.some(({ resource }) => isTied(resource)) ||
        nodes.some(({ ordered }) => Object.keys(ordered).some(isTied));
      return hasPendingActions ? all : clearMove(all, name, self, 0);
    }
    if (to !== null) return all;
    const chosen = destinations.find((node) => node === placement?.node) ??
      destinations[0] as NodeName;
    return requestMove(all, name, chosen, self, 0);
  }, settings);

/**
 * Ends the stop phase of each restart whose resources are inactive or no longer configured, and
 * requests a move back to the previous node.
 */
export function endRestartStopPhases(
  settings: Settings,
  { self, config, units }: OperatorRequestView,
  nodes: readonly ClusterNodeState[],
): Settings {
  const { restarting } = overridesIn(settings);
  if (restarting.length === 0) return settings;
  const parts = configPartsByName(config);
  return restarting.reduce((all, name) => {
    const resources = new Set(parts.get(name)?.resources);
    if (nodes.some((node) => isActiveOn(node, resources))) return all;
    const ended = setOverride(all, { kind: "restart", name, value: null }, self, 0);
    const previousNode = restartNodeOf(all, name);
    const unit = units.find(({ members }) => members.some(({ id }) => resources.has(id)));
    return previousNode === null || !canReturn(unit, previousNode, nodes)
      ? ended
      : requestMove(ended, unit.name, previousNode, self, 0);
  }, settings);
}

/**
 * Whether a restarted unit can return to its node. The node must be online, and the unit must not
 * be an ordinary clone.
 */
function canReturn(
  unit: Unit | undefined,
  previousNode: NodeName,
  nodes: readonly ClusterNodeState[],
): unit is Unit {
  if (unit === undefined || (unit.clone !== null && unit.clone.meta.promotable !== true)) {
    return false;
  }
  return nodes.some(({ name, standing }) => name === previousNode && standing === "online");
}

/**
 * Whether the node runs or operates on one of the resources. An unreachable node does not count,
 * because the planner blocks the start of anything that it may run.
 */
const isActiveOn = (
  { resources, ordered }: ClusterNodeState,
  wanted: ReadonlySet<ResourceId>,
): boolean =>
  Object.keys(ordered).some((id) => wanted.has(baseResourceId(id as ResourceId))) ||
  Object.entries(resources ?? {}).some(([id, { state, busy }]) =>
    wanted.has(baseResourceId(id as ResourceId)) && (state !== "stopped" || busy !== null)
  );
