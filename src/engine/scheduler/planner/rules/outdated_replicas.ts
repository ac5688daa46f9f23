/** Keeps the promoted role off outdated replicas. A running primary is never demoted for that. */
import { findOutdatedReplica, type OutdatedReplica, type Unit } from "../../../../model/mod.ts";
import type { Wait } from "../../problem.ts";
import type { Copy } from "../../terms.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export const excludedReplicas = (unit: Unit, input: ScheduleInput): readonly OutdatedReplica[] =>
  unit.clone === null ? [] : input.nodes.flatMap((node) => {
    const replica = findOutdatedReplica(input, unit.name, node.name);
    return replica && !unit.members.some((one) => resourceStatusOn(node, one).promoted)
      ? replica
      : [];
  });

/** If the clone can run only on outdated replicas, names the one that has missed the least. */
export function onlyOutdatedReplicas(
  unit: Unit,
  chosen: readonly Copy[],
  input: ScheduleInput,
): readonly Wait[] {
  const online = excludedReplicas(unit, input).filter(({ node }) =>
    input.nodes.some(({ name, standing }) => name === node && standing === "online")
  );
  const [replica] = online.toSorted((one, other) => (other.since ?? 0) - (one.since ?? 0));
  const isOutdated = ({ host }: Copy): boolean => online.some(({ node }) => node === host.name);
  if (replica === undefined || !chosen.every(isOutdated)) return [];
  // The node with the writes may be about to join.
  const passing = input.nodes.some(({ standing }) => standing === "joining");
  return [{ reason: { kind: "outdatedReplica", replica }, passing }];
}
