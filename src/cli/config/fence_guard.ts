/** Keeps commands from configuring a fence device that would power off the wrong node. */
import {
  type ClusterConfig,
  describeWrongNodeFencingRisk,
  findWrongNodeFencingRisks,
  type WrongNodeFencingRisk,
} from "../../model/mod.ts";

/**
 * Describes the fence device conflicts, such as two nodes on one plug, that a configuration change
 * introduces. Existing conflicts are ignored, so that an administrator can repair them one at a
 * time.
 */
export function describeIntroducedFenceConflicts(
  before: ClusterConfig | null,
  after: ClusterConfig,
): readonly string[] {
  const keyOf = ({ device, target, plug }: WrongNodeFencingRisk): string =>
    [device, target, plug].join();
  const known = before === null ? [] : findWrongNodeFencingRisks(before.fencing).map(keyOf);
  return findWrongNodeFencingRisks(after.fencing).filter((conflict) =>
    !known.includes(keyOf(conflict))
  )
    .map(describeWrongNodeFencingRisk);
}
