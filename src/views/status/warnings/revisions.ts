/** Warnings about configuration revisions that have not reached all nodes. */
import { type Condition, conditionOf } from "../../../model/mod.ts";
import {
  type ClusterStatusSnapshot,
  outdatedTwoNodePeerWarning,
} from "../../../engine/node/mod.ts";
import { isNodeUp } from "../queries.ts";

export const describeDiscardedConfigRevision = (number: number, backup: string): string =>
  `Configuration change discarded: revision ${number} conflicts with a change that was made in ` +
  `another partition. This node saved it as cluster.toml${backup}. Compare the files and repeat ` +
  "the change if you need it";

export function configRevisionWarnings(
  { revisions, nodes, node: self }: ClusterStatusSnapshot,
): readonly Condition[] {
  if (revisions === undefined) return [];
  const { loaded, installs, discarded, uncommitted, twoNodePeer } = revisions;
  const warnings = [
    ...twoNodePeer === undefined ? [] : [
      conditionOf("two_node_peer_outdated", outdatedTwoNodePeerWarning(twoNodePeer), {
        node: twoNodePeer,
      }),
    ],
    ...installs.filter(({ state }) => state === "failed").map(({ node, number, why }) =>
      conditionOf(
        "config_not_installed",
        `Configuration revision ${number} not installed on ${node}: ${why}`,
        { node },
      )
    ),
    ...discarded === null ? [] : [
      conditionOf(
        "config_discarded",
        describeDiscardedConfigRevision(discarded.number, discarded.backup),
        { node: self },
      ),
    ],
  ];
  if (uncommitted === undefined) return warnings;
  const text = `Configuration not committed: offline nodes will not receive revision ` +
    `${loaded.number}, because ${uncommitted}`;
  return [
    ...warnings,
    nodes.every(isNodeUp)
      ? conditionOf("config_commit_pending", text)
      : conditionOf("config_not_committed", text),
  ];
}
