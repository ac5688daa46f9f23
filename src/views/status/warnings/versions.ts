/** Warnings about mixed and incompatible hb versions. */
import {
  type Condition,
  conditionOf,
  explainOldPeers,
  type HbReleaseInfo,
  type NodeName,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView } from "../../../engine/node/mod.ts";
import { isNodeUp } from "../queries.ts";
import { joinWithAnd } from "../format.ts";

const MIXED = "MIXED-VERSION";

/** Groups the nodes that are up by version. */
const versionsIn = ({ nodes }: ClusterStatusSnapshot): ReadonlyMap<string, readonly NodeName[]> => {
  const known = nodes.filter(isNodeUp).flatMap(({ name, hb }) => hb ? { name, hb } : []);
  const groups = Map.groupBy(known, ({ hb }) => formatHbVersion(hb));
  return new Map([...groups].map(([version, group]) => [version, group.map(({ name }) => name)]));
};

export const hasMixedVersions = (snapshot: ClusterStatusSnapshot): boolean =>
  versionsIn(snapshot).size > 1;

/**
 * Returns `MIXED-VERSION `, which crm_mon prints before `partition with quorum`. Empty if all nodes
 * run the same version.
 */
export const crmMonMixedVersionLabel = (snapshot: ClusterStatusSnapshot): string =>
  hasMixedVersions(snapshot) ? `${MIXED} ` : "";

export function warnOfVersionMismatch(snapshot: ClusterStatusSnapshot): readonly Condition[] {
  const versions = [...versionsIn(snapshot)].map(([version, on]) =>
    `${version} on ${joinWithAnd(on)}`
  );
  const mixed = hasMixedVersions(snapshot)
    ? [
      conditionOf(
        "mixed_versions",
        `${MIXED}: ${versions.join("; ")}. Upgrade all nodes to the same version`,
      ),
    ]
    : [];
  const apart = snapshot.nodes.flatMap(({ name, hb }) => {
    const text = hb && explainIncompatibility(name, hb);
    return text
      ? conditionOf("incompatible_versions", `Incompatible versions: ${text}`, { node: name })
      : [];
  });
  return [...apart, ...mixed];
}

function explainIncompatibility(name: NodeName, hb: NonNullable<NodeView["hb"]>): string | null {
  if (!hb.understood) {
    return `${name} runs ${formatHbVersion(hb)} (protocol ${formatProtocolLevelRange(hb)}) ` +
      "and cannot communicate with this node. Upgrade the older node";
  }
  const old = explainOldPeers([{ name, hb }]);
  return old &&
    `${old}. Until then, hb refuses configuration changes, bans, deployments and restarts`;
}

/** Formats a version, such as `hb 1.2.0`. */
export const formatHbVersion = ({ version }: HbReleaseInfo): string =>
  version === null ? "an unknown hb version" : `hb ${version}`;

/** Formats the supported protocol levels: `level 1` or `levels 1 to 2`. */
export const formatProtocolLevelRange = ({ lowest, highest }: HbReleaseInfo): string =>
  lowest === highest ? `level ${lowest}` : `levels ${lowest} to ${highest}`;
