/** Rejects target roles that a resource cannot have, and utilization that no node can provide. */
import { type ConfigValidationRule, definedEntriesWithIndex } from "./checking.ts";
import type { ParsedResourceTable } from "../schema/resource_schema.ts";

/** `target_role` must be a role that the resource can have. */
export const checkTargetRoles: ConfigValidationRule = (checking) => {
  const { directory } = checking;
  if (!directory.knowsAllNames) return;
  for (const kind of ["resource", "group", "clone"] as const) {
    const list = checking.draft[kind];
    for (
      const { index, value } of definedEntriesWithIndex<
        Pick<ParsedResourceTable, "name" | "target_role">
      >(list)
    ) {
      const { name, target_role } = value;
      const isOfPromotables = target_role === "promoted" || target_role === "unpromoted";
      if (!isOfPromotables || name === undefined || directory.isPromotable(name)) continue;
      checking.error(
        [kind, index, "target_role"],
        `Cannot use target_role = "${target_role}": ${name} is not promotable; this role ` +
          "requires a [[clone]] with promotable = true",
      );
    }
  }
};

/**
 * With a capacity-based placement strategy, some node must have enough capacity for each resource.
 */
export const checkUtilizationFitsNodes: ConfigValidationRule = (checking) => {
  const { draft, directory } = checking;
  const strategy = draft.cluster?.placement_strategy;
  if (strategy === undefined || draft.node?.some((node) => node?.utilization === undefined)) return;
  const nodes = definedEntriesWithIndex(draft.node).map(({ value }) => value.utilization ?? {});
  for (const { index, value: resource } of definedEntriesWithIndex(directory.resources)) {
    for (const [kind, needed = 0] of Object.entries(resource.utilization ?? {})) {
      const maxCapacity = Math.max(0, ...nodes.map((capacity) => capacity[kind] ?? 0));
      if (strategy === "default" || needed <= maxCapacity) continue;
      checking.error(
        ["resource", index, "utilization", kind],
        `Cannot run ${resource.name ?? "this resource"}: it needs ${kind} = ${needed}, and no ` +
          `node has more than ${maxCapacity}; add utilization = { ${kind} = … } to a [[node]]`,
      );
    }
  }
};
