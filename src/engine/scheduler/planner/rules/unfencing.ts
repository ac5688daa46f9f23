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
 * Returns location bans for the nodes that still need unfencing. A resource is never banned from a
 * node on which it is already active.
 *
 * - If a node's unfencing is blocked, every resource that is not active there is banned from it.
 * - If its unfencing is pending, only the resources that run on other nodes are banned. A stopped
 *   resource waits for the unfencing, so that it can start on its preferred node.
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
