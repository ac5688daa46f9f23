/**
 * Checks each [[clone]]: the object that it clones, its instance counts, and whether its agents
 * support promotion.
 */
import { formatSpellingSuggestion } from "../../base/mod.ts";
import {
  isVirtualIp,
  MAX_RESOURCE_INSTANCES,
  MAX_TESTED_RESOURCE_INSTANCES,
  supportsUniqueClones,
} from "../../model/mod.ts";
import {
  type ConfigValidationContext,
  type ConfigValidationRule,
  definedEntriesWithIndex,
} from "./checking.ts";
import type { ParsedCloneTable } from "../schema/resource_schema.ts";
import type { TomlPath } from "../toml/tree.ts";

export const validateCloneTables: ConfigValidationRule = (checking) => {
  checkInstances(checking);
  for (const { index, value: clone } of definedEntriesWithIndex(checking.draft.clone)) {
    const path = ["clone", index];
    const { of } = clone;
    const reason = of === undefined ? null : explainCloned(checking, of, clone);
    if (reason !== null) checking.error([...path, "of"], `Cannot clone "${of}": ${reason}`);
    else if (of !== undefined) checkAgents(checking, path, of, clone);
    checkNumbers(checking, path, clone);
  }
};

/**
 * Checks the total number of resources and clone instances against hb's limits, and reports the
 * problem at the line of the largest clone.
 */
function checkInstances(checking: ConfigValidationContext): void {
  const { directory, draft } = checking;
  const clones = definedEntriesWithIndex(draft.clone).map(
    ({ index, value: { of, max, ...clone } }) => {
      const members = of === undefined ? [] : directory.membersOf(of);
      const each = Math.max(1, members.length);
      return { index, ...clone, each, instances: each * (max ?? draft.node?.length ?? 1) };
    },
  ).toSorted((one, other) => other.instances - one.instances);
  const all = clones.reduce(
    (sum, { instances, each }) => sum + instances - each,
    directory.resources.length,
  );
  if (all <= MAX_TESTED_RESOURCE_INSTANCES) return;
  const [largest] = clones;
  const path = largest === undefined ? ["resource"] : ["clone", largest.index];
  if (all <= MAX_RESOURCE_INSTANCES) {
    return checking.warning(
      path,
      `Untested cluster size: ${all} resources, including clone instances; hb is tested with ` +
        `${MAX_TESTED_RESOURCE_INSTANCES}. Delayed heartbeats can cause a false failover: allow at least 3s of ` +
        "deadtime for each 1000 resources, or split the cluster",
    );
  }
  checking.error(
    path,
    `Cannot run ${all} resources, including clone instances: the maximum is ${MAX_RESOURCE_INSTANCES}` +
      (largest === undefined
        ? ""
        : `; ${largest.name ?? "this clone"} has ${largest.instances} of them: lower its max`),
  );
}

function explainCloned(
  { directory }: ConfigValidationContext,
  of: string,
  clone: ParsedCloneTable,
): string | null {
  const kind = directory.kindOf(of);
  if (kind === null) {
    if (!directory.knowsAllNames) return null;
    const known = directory.namesOf("resource", "group");
    return `there is no such resource or group${formatSpellingSuggestion(of, known)}`;
  }
  if (kind !== "resource" && kind !== "group") {
    return `it is a ${kind}; only a resource or a group can be cloned`;
  }
  const group = kind === "resource" ? directory.groupOf(of) : undefined;
  if (group !== undefined) {
    return `it is a member of group ${group.name ?? ""}; clone the group, or remove the resource ` +
      "from it";
  }
  const other = directory.enclosingClone(of);
  return other === clone || other === undefined
    ? null
    : `it already belongs to clone ${other.name ?? ""}; remove one of the clones`;
}

/** Checks that the agent of each cloned resource supports cloning, `promotable` and `unique`. */
function checkAgents(
  checking: ConfigValidationContext,
  path: TomlPath,
  of: string,
  { promotable, unique }: ParsedCloneTable,
): void {
  const { directory } = checking;
  const members = directory.kindOf(of) === "group" ? directory.membersOf(of) : [of];
  for (const member of members) {
    const agent = directory.resource(member)?.agent;
    if (agent !== undefined && isVirtualIp(agent)) {
      checking.error(
        [...path, "of"],
        `Cannot clone "${of}": ${member} is a virtual IP, which can run on only one node; ` +
          "keep it outside the clone and add a [[colocation]]",
      );
    } else if (promotable && agent !== undefined && agent.class !== "ocf") {
      checking.error(
        [...path, "promotable"],
        `Cannot promote ${member}: ${agent.class} agents do not support promote and ` +
          "demote; use an ocf agent or remove promotable",
      );
    } else if (unique && agent !== undefined && !supportsUniqueClones(agent.class)) {
      checking.warning(
        [...path, "unique"],
        `unique has no effect: the ${agent.class} agent of ${member} cannot tell instances apart, ` +
          "so each node runs at most one; use an ocf agent or remove unique",
      );
    }
  }
}

const PROMOTABLE_ONLY = [
  "promoted_max",
  "promoted_node_max",
  "promote_outdated",
  "auto_rejoin",
] as const;

function checkNumbers(
  checking: ConfigValidationContext,
  path: TomlPath,
  clone: ParsedCloneTable,
): void {
  const refuse = (key: keyof ParsedCloneTable, reason: string) =>
    checking.error([...path, key], `Cannot use ${key} = ${clone[key]}: ${reason}`);
  const exceeds = (key: keyof ParsedCloneTable, limit: keyof ParsedCloneTable) => {
    const [value, maximum] = [clone[key], clone[limit]];
    if (typeof value === "number" && typeof maximum === "number" && value > maximum) {
      refuse(key, `it exceeds ${limit} (${maximum})`);
    }
  };
  for (const key of PROMOTABLE_ONLY) {
    if (clone[key] && (clone.promotable === null || clone.promotable === false)) {
      refuse(key, "this clone is not promotable; add promotable = true");
    }
  }
  for (const key of ["node_max", "promoted_node_max"] as const) {
    if ((clone[key] ?? 1) > 1 && (clone.unique === null || clone.unique === false)) {
      refuse(key, "multiple instances on one node require unique = true");
    }
  }
  if (clone.promotable) {
    exceeds("promoted_max", "max");
    exceeds("promoted_node_max", "node_max");
  }
  exceeds("min", "max");
}
