/** Keeps resources off the nodes that are not unfenced. */
import { INFINITY } from "../../../../model/mod.ts";
import type { BlockedTask, PlannerLocationConstraint } from "../../input.ts";
import { type ConfiguredInstance, locationConstraintForNode } from "../input/configured_input.ts";
import { activeNodesOf } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export const tasksBlockedUntilUnfenced = (
  { nodes }: ScheduleInput,
  instances: readonly ConfiguredInstance[],
): readonly BlockedTask[] =>
  nodes.flatMap(({ name: node, unfencing }) =>
    unfencing === undefined
      ? []
      : instances.flatMap(({ resource }) =>
        ["start", "promote"].map((task): BlockedTask => ({
          resource: resource.id,
          task,
          node,
          reason: { kind: "notUnfenced", node },
          passing: unfencing === "pending",
        }))
      )
  );

/**
 * Returns bans for nodes that are not unfenced. While the unfencing is only pending, a stopped unit
 * gets no ban and waits, so that it starts on its preferred node. A unit that runs elsewhere gets a
 * ban, as does every unit that is not active on a node whose unfencing is blocked.
 */
export const unfencingBans = (
  { nodes, units }: ScheduleInput,
): readonly PlannerLocationConstraint[] =>
  nodes.flatMap(({ name, unfencing }) =>
    unfencing === undefined ? [] : units.filter((unit) => {
      const active = activeNodesOf(unit, nodes);
      return !active.includes(name) && (unfencing === "blocked" || active.length > 0);
    }).map((unit) =>
      locationConstraintForNode(`${name} is not unfenced`, unit.name, name, -INFINITY)
    )
  );
