/** Keeps the promoted role off outdated replicas. A running primary is never demoted for that. */
import {
  describeOutdatedReplica,
  findOutdatedReplica,
  INFINITY,
  type OutdatedReplica,
  type Unit,
} from "../../../../model/mod.ts";
import type { BlockedActionReason, PlannerLocationConstraint } from "../../input.ts";
import type { Primitive } from "../../state/resource.ts";
import { locationConstraintForNode } from "../input/configured_input.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

const excludedReplicas = (unit: Unit, input: ScheduleInput): readonly OutdatedReplica[] =>
  unit.clone === null ? [] : input.nodes.flatMap((node) => {
    const replica = findOutdatedReplica(input, unit.name, node.name);
    return replica && !unit.members.some((one) => resourceStatusOn(node, one).promoted)
      ? replica
      : [];
  });

export const bansOfOutdatedReplicas = (
  input: ScheduleInput,
): readonly PlannerLocationConstraint[] =>
  input.units.flatMap((unit) => excludedReplicas(unit, input)).map((one) => ({
    ...locationConstraintForNode(describeOutdatedReplica(one), one.unit, one.node, -INFINITY),
    role: "promoted",
  }));

/** If the clone can run only on outdated replicas, names the one that has missed the least. */
export function onlyOutdatedReplicas(
  unit: Unit,
  instances: readonly Primitive[],
  input: ScheduleInput,
): readonly BlockedActionReason[] {
  const online = excludedReplicas(unit, input).filter(({ node }) =>
    input.nodes.some(({ name, standing }) => name === node && standing === "online")
  );
  const [replica] = online.toSorted((one, other) => (other.since ?? 0) - (one.since ?? 0));
  const isBlocked = replica !== undefined &&
    instances.every(({ managed, meta: { targetRole }, assignedTo }) =>
      managed && targetRole !== "stopped" && targetRole !== "unpromoted" &&
      (assignedTo === null || online.some(({ node }) => node === assignedTo.name))
    );
  if (!isBlocked || input.config.options.stopAllResources) return [];
  // The node with the writes may be about to join.
  const passing = input.nodes.some(({ standing }) => standing === "joining");
  return [{ reason: { kind: "outdatedReplica", replica }, passing }];
}
