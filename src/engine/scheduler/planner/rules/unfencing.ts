/**
 * Keeps resources from starting on a node until it has been unfenced. Unfencing restores a node's
 * access to shared storage.
 */
import { INFINITY } from "../../../../model/mod.ts";
import type { BlockedResourceAction, PlannerLocationConstraint } from "../../input.ts";
import {
  type ConfiguredResourceInstance,
  locationConstraintForNode,
} from "../input/configured_input.ts";
import { nodesWithActiveUnitMember } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export const actionsAwaitingUnfencing = (
  { nodes }: ScheduleInput,
  instances: readonly ConfiguredResourceInstance[],
): readonly BlockedResourceAction[] =>
  nodes.flatMap(({ name: node, unfencing }) =>
    unfencing === undefined
      ? []
      : instances.flatMap(({ resource }) =>
        ["start", "promote"].map((task): BlockedResourceAction => ({
          resource: resource.id,
          task,
          node,
          reason: { kind: "notUnfenced", node },
          passing: unfencing === "pending",
        }))
      )
  );

/**
 * Returns the location bans that keep resources off nodes that still need unfencing. A resource is
 * never banned from a node on which it is already active.
 *
 * - If the node's unfencing is blocked, all other resources are banned from it.
 * - If unfencing is only pending, only resources that run elsewhere are banned. A stopped resource
 *   waits for the unfencing instead, so that it can start on its preferred node.
 */
export const bansFromNodesAwaitingUnfencing = (
  { nodes, units }: ScheduleInput,
): readonly PlannerLocationConstraint[] =>
  nodes.flatMap(({ name, unfencing }) =>
    unfencing === undefined ? [] : units.filter((unit) => {
      const active = nodesWithActiveUnitMember(unit, nodes);
      return !active.includes(name) && (unfencing === "blocked" || active.length > 0);
    }).map((unit) =>
      locationConstraintForNode(`${name} is not unfenced`, unit.name, name, -INFINITY)
    )
  );
