/** Warnings about configuration revisions that have not reached all nodes. */
import { outdatedTwoNodePeerWarning, type Snapshot } from "../../../engine/node/mod.ts";
import { noticeWarning, ordinaryWarning, type StatusWarning } from "../document.ts";
import { isNodeUp } from "../queries.ts";

export const describeDiscardedRevision = (number: number, backup: string): string =>
  `Configuration change discarded: revision ${number} conflicts with a change that was made in ` +
  `another partition. This node saved it as cluster.toml${backup}. Compare the files and repeat ` +
  "the change if you need it";

export function warnOfRevisionProblems({ revisions, nodes }: Snapshot): readonly StatusWarning[] {
  if (revisions === undefined) return [];
  const { loaded, installs, discarded, uncommitted, twoNodePeer } = revisions;
  const warnings = [
    ...twoNodePeer === undefined ? [] : [outdatedTwoNodePeerWarning(twoNodePeer)],
    ...installs.filter(({ state }) => state === "failed").map(({ node, number, why }) =>
      `Configuration revision ${number} not installed on ${node}: ${why}`
    ),
    ...discarded === null ? [] : [describeDiscardedRevision(discarded.number, discarded.backup)],
  ].map(ordinaryWarning);
  if (uncommitted === undefined) return warnings;
  const text = `Configuration not committed: offline nodes will not receive revision ` +
    `${loaded.number}, because ${uncommitted}`;
  return [...warnings, nodes.every(isNodeUp) ? noticeWarning(text) : ordinaryWarning(text)];
}
