/** Versions of hb on the nodes, and whether they understand each other. */
import type { NodeName, Release } from "../../../model/mod.ts";
import type { Snapshot } from "../../../engine/node/mod.ts";
import { isUp } from "../queries.ts";
import { critical, type Warning, warning } from "../document.ts";
import { listOf } from "../format.ts";

const MIXED = "MIXED-VERSION";

/** Nodes that are up, by version. The status of an older daemon may lack it. */
const versionsIn = ({ nodes }: Snapshot): ReadonlyMap<string, readonly NodeName[]> => {
  const known = nodes.filter(isUp).flatMap(({ name, hb }) => hb ? { name, hb } : []);
  const groups = Map.groupBy(known, ({ hb }) => versionOf(hb));
  return new Map([...groups].map(([version, group]) => [version, group.map(({ name }) => name)]));
};

export const isMixed = (snapshot: Snapshot): boolean => versionsIn(snapshot).size > 1;

/** crm_mon's word, before `partition with quorum`; empty: all nodes have one version. */
export const mixedWord = (snapshot: Snapshot): string => isMixed(snapshot) ? `${MIXED} ` : "";

export function warnOfVersions(snapshot: Snapshot): readonly Warning[] {
  const versions = [...versionsIn(snapshot)].map(([version, on]) => `${version} on ${listOf(on)}`);
  const mixed = isMixed(snapshot)
    ? [warning(`${MIXED}: ${versions.join("; ")}. Upgrade all nodes to the same version`)]
    : [];
  const apart = snapshot.nodes.flatMap(({ name, hb }) =>
    hb?.understood === false
      ? critical(
        `Incompatible versions: ${name} runs ${versionOf(hb)} (protocol ${levelsWord(hb)}) ` +
          "and cannot communicate with this node. Upgrade the older node",
      )
      : []
  );
  return [...apart, ...mixed];
}

/** `hb 1.2.0` */
export const versionOf = ({ version }: Release): string =>
  version === null ? "an unknown hb version" : `hb ${version}`;

/** `level 1`, `levels 1 to 2` */
export const levelsWord = ({ lowest, highest }: Release): string =>
  lowest === highest ? `level ${lowest}` : `levels ${lowest} to ${highest}`;
