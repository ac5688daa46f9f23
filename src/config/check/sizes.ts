/** Limits the number of tables of each kind. A file that exceeds a limit gets no further checks. */
import { MAX_NODES, MAX_RESOURCE_INSTANCES } from "../../model/mod.ts";
import type { ConfigProblemList } from "../toml/problem.ts";
import type { ParsedConfigTables } from "../schema/cluster_schema.ts";
import { sourcePositionOf, type TomlTableTree } from "../toml/tree.ts";

const MAX_TABLES: Readonly<Partial<Record<keyof ParsedConfigTables, number>>> = {
  node: MAX_NODES,
  link: 64,
  ping: 64,
  fence: 8 * MAX_NODES,
  resource: MAX_RESOURCE_INSTANCES,
  group: MAX_RESOURCE_INSTANCES,
  clone: MAX_RESOURCE_INSTANCES,
  template: MAX_RESOURCE_INSTANCES,
  tag: MAX_RESOURCE_INSTANCES,
  location: MAX_RESOURCE_INSTANCES,
  colocation: MAX_RESOURCE_INSTANCES,
  order: MAX_RESOURCE_INSTANCES,
};

/**
 * Reports each exceeded limit. Returns true if the file is small enough for the remaining checks.
 */
export function checkTomlTableCountLimits(
  draft: ParsedConfigTables,
  root: TomlTableTree,
  problems: ConfigProblemList,
): boolean {
  const excess = Object.entries(MAX_TABLES).flatMap(([name, most]) => {
    const tables = draft[name as keyof ParsedConfigTables];
    return Array.isArray(tables) && tables.length > most
      ? [{ name, most, all: tables.length }]
      : [];
  });
  for (const { name, most, all } of excess) {
    const at = sourcePositionOf(root, [name, most]);
    problems.error(at, `Cannot use ${all} [[${name}]] tables: the maximum is ${most}`);
  }
  return excess.length === 0;
}
