/**
 * Lets a group follow the instances of its stateless members. The colocation alone falls short,
 * because it accepts a node whose instance has yet to start.
 */
import {
  type ClusterNodeState,
  INFINITY,
  type ResourceId,
  statelessClonesOf,
  type Unit,
} from "../../../../model/mod.ts";
import type { PlannerLocationConstraint } from "../../input.ts";
import { locationConstraintForNode } from "../input/configured_input.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

/**
 * While another node can serve, the group leaves an instance that has failed, and does not move to
 * one that is still starting. A first start waits for the preferred node. The ban ends as soon as
 * the instance runs.
 */
export function bansWithoutInstance(
  unit: Unit,
  activeNodes: readonly ClusterNodeState[],
  input: ScheduleInput,
): readonly PlannerLocationConstraint[] {
  const ids = statelessClonesOf(input.config, unit.name).map(({ of }) => of as ResourceId);
  const missingOn = (node: ClusterNodeState): readonly ResourceId[] =>
    ids.filter((id) => {
      const { state, changing } = resourceStatusOn(node, { id });
      return state !== "on" || changing;
    });
  const online = input.nodes.filter(({ standing }) => standing === "online");
  if (online.every((node) => missingOn(node).length > 0)) return [];
  return online.flatMap((node) => {
    const wouldMoveHere = activeNodes.length > 0 && !activeNodes.includes(node);
    return missingOn(node).filter((id) => wouldMoveHere || isRecovering(id, node)).map((id) =>
      locationConstraintForNode(`${id} is not running`, unit.name, node.name, -INFINITY)
    );
  });
}

function isRecovering(id: ResourceId, node: ClusterNodeState): boolean {
  const { state } = resourceStatusOn(node, { id });
  return state !== "on" && state !== "unknown" && (node.resources?.[id]?.failcount ?? 0) > 0;
}

/** A stateless instance that hangs must not keep another node's instance from starting. */
export const independentResources = ({ units }: ScheduleInput): ReadonlySet<ResourceId> =>
  new Set(
    units.filter(({ clone }) => clone !== null && !clone.meta.ordered && !clone.meta.notify)
      .flatMap(({ members }) => members.filter(({ stateless }) => stateless).map(({ id }) => id)),
  );
