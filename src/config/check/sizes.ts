/** The greatest number of tables of each kind. A file with more is not checked any further. */
import { MAX_INSTANCES, MAX_NODES } from "../../model/mod.ts";
import type { ProblemList } from "../toml/problem.ts";
import type { Draft } from "../schema/cluster_schema.ts";
import { locateIn, type TableTree } from "../toml/tree.ts";

const MOST: Readonly<Partial<Record<keyof Draft, number>>> = {
  node: MAX_NODES,
  link: 64,
  ping: 64,
  fence: 8 * MAX_NODES,
  resource: MAX_INSTANCES,
  group: MAX_INSTANCES,
  clone: MAX_INSTANCES,
  template: MAX_INSTANCES,
  tag: MAX_INSTANCES,
  location: MAX_INSTANCES,
  colocation: MAX_INSTANCES,
  order: MAX_INSTANCES,
};

/** Whether the file is small enough to be checked. */
export function checkSizes(draft: Draft, root: TableTree, problems: ProblemList): boolean {
  const excess = Object.entries(MOST).flatMap(([name, most]) => {
    const tables = draft[name as keyof Draft];
    return Array.isArray(tables) && tables.length > most
      ? [{ name, most, all: tables.length }]
      : [];
  });
  for (const { name, most, all } of excess) {
    const at = locateIn(root, [name, most]);
    problems.error(at, `Cannot use ${all} [[${name}]] tables: the maximum is ${most}`);
  }
  return excess.length === 0;
}
