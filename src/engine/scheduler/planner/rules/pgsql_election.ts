/**
 * Completes the election of PostgreSQL's agent, which ignores a peer that has not yet published its
 * position. Before the first promotion, no mark or record excludes a base backup that starts first.
 */
import {
  dataStatusName,
  findOutdatedReplica,
  isPgsql,
  type NodeName,
  type Unit,
} from "../../../../model/mod.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

/** The candidates with a running rival that is ahead, or whose next monitor may show that it is. */
export function contestedCandidates(
  { name: unit, clone, members }: Unit,
  input: ScheduleInput,
): readonly Readonly<Record<"node" | "rival", NodeName>>[] {
  const pgsql = clone?.meta.promotable && members.find(({ agent }) => isPgsql(agent));
  if (!pgsql || input.nodes.some((node) => resourceStatusOn(node, pgsql).promoted)) return [];
  const rivals = input.nodes.filter((node) =>
    node.standing === "online" && resourceStatusOn(node, pgsql).state === "on" &&
    !node.attributes[dataStatusName(pgsql.id)] && !findOutdatedReplica(input, unit, node.name)
  );
  // The values have 16 hexadecimal digits, so they compare as text.
  const position = `${pgsql.id}-xlog-loc`;
  return input.nodes.flatMap(({ name: node, attributes: { [position]: own } }) => {
    const rival = own &&
      rivals.find(({ attributes: { [position]: other } }) => !other || other > own);
    return rival ? { node, rival: rival.name } : [];
  });
}
