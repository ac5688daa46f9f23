/**
 * Completes the moves and restarts that administrators requested. A move ends once the resource,
 * and all resources colocated with it, run on the new node. A restart stops the resource
 * everywhere, then starts it on its previous node.
 */
import { resourceIdWithoutInstanceNumber } from "../executor/mod.ts";
import {
  type ClusterConfig,
  type ClusterNodeState,
  colocationClosureOf,
  isUnitFullyActiveOnNode,
  type NodeName,
  resourceHierarchyByName,
  type ResourceId,
  type RuntimeSettingsByKey,
  servingMembers,
  type Unit,
} from "../../model/mod.ts";
import {
  type PlacementDecision,
  type PlannedAction,
  type TransitionPlan,
} from "../scheduler/mod.ts";
import {
  clearPendingMove,
  nodeToRestartOn,
  pendingMoves,
  runtimeOverridesIn,
  setPendingMove,
  setRuntimeOverride,
} from "../settings/mod.ts";

export interface MoveAndRestartContext {
  readonly self: NodeName;
  readonly config: ClusterConfig;
  readonly units: readonly Unit[];
}

/**
 * Cancels each requested move whose resource, group or clone no longer exists, or whose target node
 * is not online.
 */
export const endImpossibleMoves = (
  settings: RuntimeSettingsByKey,
  { units, self }: MoveAndRestartContext,
  nodes: readonly ClusterNodeState[],
): RuntimeSettingsByKey =>
  pendingMoves(settings).reduce((all, { unit: name, to }) => {
    const unit = units.find((each) => each.name === name);
    const target = nodes.find((node) => node.name === to);
    const canGo = unit !== undefined && (to === null || target?.standing === "online");
    return canGo ? all : clearPendingMove(all, name, self, 0);
  }, settings);

const hasArrived = ({ members, clone }: Unit, target: ClusterNodeState | undefined): boolean =>
  isUnitFullyActiveOnNode(
    members.map(({ id }) => target?.resources?.[id]),
    clone?.meta.promotable === true,
  );

/** Whether the plan promotes a clone instance on the target node that is not promoted there now. */
const gainsPromotedRole = (
  { members }: Unit,
  target: ClusterNodeState | undefined,
  actions: readonly PlannedAction[],
): boolean =>
  actions.some(({ kind, node, resource }) =>
    kind === "promote" && node === target?.name && !target.resources?.[resource]?.promoted &&
    members.some(({ id }) => id === resourceIdWithoutInstanceNumber(resource))
  );

/**
 * Updates the moves that administrators requested, using the latest plan. A move ends if it is
 * complete, or if no node can take the resources. A move without a destination gets the node that
 * the plan chose.
 *
 * A move does not end while a related resource has pending actions, for two reasons:
 * - Those actions may free capacity for the moving resources.
 * - A colocated resource that has not moved yet would pull them back to the old node.
 *
 * A failed start on the target ends it regardless, or a retry there would precede the return.
 */
export const updateRequestedMoves = (
  settings: RuntimeSettingsByKey,
  { placements, actions, blocked }: TransitionPlan,
  { units, self, config }: MoveAndRestartContext,
  nodes: readonly ClusterNodeState[],
): RuntimeSettingsByKey =>
  pendingMoves(settings).reduce((all, { unit: name, to }) => {
    const placement = placements.find((each) => each.unit === name);
    const candidates = placement?.candidates ?? [];
    const bestFit = Math.max(1, ...candidates.map(({ room }) => room));
    const whole = units.find((each) => each.name === name);
    const { targetRoles } = runtimeOverridesIn(settings);
    const unit = whole && {
      ...whole,
      members: servingMembers(
        whole.members,
        ({ id, meta }) => (targetRoles[id] ?? meta.targetRole) === "stopped",
      ),
    };
    const isDestination = ({ node, parts }: PlacementDecision["candidates"][number]): boolean => {
      if (to !== null) return node === to;
      return unit?.clone?.meta.promotable === true
        ? gainsPromotedRole(unit, nodes.find((each) => each.name === node), actions)
        : parts.some(({ kind }) => kind === "move");
    };
    const destinations = candidates.filter((one) => one.room === bestFit && isDestination(one))
      .map(({ node }) => node);
    const target = nodes.find((node) => node.name === to);
    // The promoted role stays elsewhere if the target is not eligible. The move must not wait for a
    // later promotion score, and then interrupt the service unasked.
    const isDeclined = to !== null && unit?.clone?.meta.promotable === true &&
      !blocked.some((one) => one.unit === name) && nodes.some((node) => hasArrived(unit, node));
    if (destinations.length === 0 || unit === undefined || hasArrived(unit, target) || isDeclined) {
      const tied = colocationClosureOf(config, [name]);
      const isTied = (id: string) => tied.has(resourceIdWithoutInstanceNumber(id as ResourceId));
      const hasPendingActions = actions.some(({ resource }) => isTied(resource)) ||
        nodes.some(({ ordered }) => Object.keys(ordered).some(isTied));
      // A stateless start ends on any HTTP response, and the move waits for its check instead.
      const awaitsCheck = unit !== undefined && !hasArrived(unit, target) &&
        Object.entries(target?.resources ?? {})
          .some(([id, { check }]) => check?.isStarting && isTied(id));
      const hasFailed = destinations.length === 0 && Object.entries(target?.resources ?? {})
        .some(([id, { failcount, lastFailure }]) =>
          failcount > 0 && lastFailure?.action === "start" && isTied(id)
        );
      // The target may become eligible only because the unit is back, and the move would repeat.
      const returns = destinations.length === 0 && to !== null && unit?.clone === null &&
        actions.some(({ kind, node, resource }) =>
          kind === "start" && node !== to && unit.members.some(({ id }) => id === resource)
        );
      const lasts = !hasFailed && !returns && (hasPendingActions || awaitsCheck);
      return lasts ? all : clearPendingMove(all, name, self, 0);
    }
    if (to !== null) return all;
    const chosen = destinations.find((node) => node === placement?.node) ??
      destinations[0] as NodeName;
    return setPendingMove(all, name, chosen, self, 0);
  }, settings);

/**
 * Ends the stop phase of each requested restart once its resources have stopped on all nodes. The
 * resources may then start again, on their previous node if possible. A restart is dropped if its
 * resources are no longer configured.
 */
export function advanceRestartsToStartPhase(
  settings: RuntimeSettingsByKey,
  { self, config, units }: MoveAndRestartContext,
  nodes: readonly ClusterNodeState[],
): RuntimeSettingsByKey {
  const { restarting } = runtimeOverridesIn(settings);
  if (restarting.length === 0) return settings;
  const parts = resourceHierarchyByName(config);
  return restarting.reduce((all, name) => {
    const resources = new Set(parts.get(name)?.resources);
    if (nodes.some((node) => isActiveOn(node, resources))) return all;
    const ended = setRuntimeOverride(all, { kind: "restart", name, value: null }, self, 0);
    const previousNode = nodeToRestartOn(all, name);
    const unit = units.find(({ members }) => members.some(({ id }) => resources.has(id)));
    return previousNode === null || !canReturn(unit, previousNode, nodes)
      ? ended
      : setPendingMove(ended, unit.name, previousNode, self, 0);
  }, settings);
}

/**
 * Whether a restarted resource can be sent back to its previous node. That node must be online. For
 * a clone, this is possible only if it is promotable.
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
 * Whether any of the resources is active on the node or has a pending operation there. A node
 * without a usable report counts as running none. That is safe, because the scheduler never starts
 * a resource that such a node may still be running.
 */
const isActiveOn = (
  { resources, ordered }: ClusterNodeState,
  wanted: ReadonlySet<ResourceId>,
): boolean =>
  Object.keys(ordered).some((id) =>
    wanted.has(resourceIdWithoutInstanceNumber(id as ResourceId))
  ) ||
  Object.entries(resources ?? {}).some(([id, { state, busy }]) =>
    wanted.has(resourceIdWithoutInstanceNumber(id as ResourceId)) &&
    (state !== "stopped" || busy !== null)
  );
