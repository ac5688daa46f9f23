/**
 * Suggests `hb fence confirm --override-quorum` in a partition without quorum, and warns while that
 * override is in effect.
 */
import { type Condition, conditionOf, type NodeName } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { mayBeOff } from "../fence_state.ts";
import { joinWithAnd } from "../format.ts";
import { isNodeUp } from "../queries.ts";

export const quorumOverrideCommand = (nodes: readonly NodeName[]): string =>
  `hb fence confirm ${nodes.join(" ")} --override-quorum`;

export const unreachableNodeNames = ({ nodes }: ClusterStatusSnapshot): readonly NodeName[] =>
  nodes.filter((node) => !isNodeUp(node) || node.because === "unseen").map(({ name }) => name);

/**
 * Returns a hint for the no-quorum warning that suggests running `hb fence confirm
 * --override-quorum`. Returns "" if that command cannot help, or if the unreachable nodes are
 * probably running.
 */
export function quorumOverrideSuggestion(snapshot: ClusterStatusSnapshot): string {
  const { arbiter, config, links, properties, quorum } = snapshot;
  const missing = unreachableNodeNames(snapshot);
  const isPeerRunning = snapshot.nodes.some((node) =>
    missing.includes(node.name) &&
    (!mayBeOff(node) || (arbiter?.problem === null && node.name === arbiter.holder))
  );
  const isDisconnected = links.every(({ up }) => !up);
  const isUseless = missing.length === 0 || quorum.votes * 2 > quorum.of || isDisconnected ||
    config.outdated || isPeerRunning ||
    properties["no-quorum-policy"] === "ignore";
  return isUseless
    ? ""
    : `. If you are sure that ${areOff(missing)}, run: ${quorumOverrideCommand(missing)}`;
}

const areOff = (nodes: readonly NodeName[]): string =>
  `${joinWithAnd(nodes)} ${nodes.length === 1 ? "is" : "are"} powered off`;

export function warnOfQuorumOverride(
  { quorum: { override } }: ClusterStatusSnapshot,
): readonly Condition[] {
  if (override === undefined) return [];
  const { proxy, nodes } = override;
  return [
    conditionOf(
      "quorum_overridden",
      `Quorum overridden: an administrator confirmed that ${
        areOff(nodes)
      }. Start such a node only ` +
        `if it can reach ${proxy}, or resources can run twice. The override ends when a majority ` +
        `is online, or when ${proxy} reboots`,
    ),
  ];
}
