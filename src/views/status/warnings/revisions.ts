/** Warnings about configuration revisions that have not reached all nodes. */
import {
  type ClusterStatusSnapshot,
  outdatedTwoNodePeerWarning,
} from "../../../engine/node/mod.ts";
import { lowSeverityWarning, mediumSeverityWarning, type StatusWarning } from "../document.ts";
import { isNodeUp } from "../queries.ts";

export const describeDiscardedConfigRevision = (number: number, backup: string): string =>
  `Configuration change discarded: revision ${number} conflicts with a change that was made in ` +
  `another partition. This node saved it as cluster.toml${backup}. Compare the files and repeat ` +
  "the change if you need it";

export function configRevisionWarnings(
  { revisions, nodes }: ClusterStatusSnapshot,
): readonly StatusWarning[] {
  if (revisions === undefined) return [];
  const { loaded, installs, discarded, uncommitted, twoNodePeer } = revisions;
  const warnings = [
    ...twoNodePeer === undefined ? [] : [outdatedTwoNodePeerWarning(twoNodePeer)],
    ...installs.filter(({ state }) => state === "failed").map(({ node, number, why }) =>
      `Configuration revision ${number} not installed on ${node}: ${why}`
    ),
    ...discarded === null
      ? []
      : [describeDiscardedConfigRevision(discarded.number, discarded.backup)],
  ].map(mediumSeverityWarning);
  if (uncommitted === undefined) return warnings;
  const text = `Configuration not committed: offline nodes will not receive revision ` +
    `${loaded.number}, because ${uncommitted}`;
  return [
    ...warnings,
    nodes.every(isNodeUp) ? lowSeverityWarning(text) : mediumSeverityWarning(text),
  ];
}
