/**
 * The one rule for a peer that precedes the last release.
 *
 * Ignoring such a peer would cause a split brain, so membership never reads a version: the peer
 * votes, holds a lease and may be the DC. But hb no longer knows what it does with a new
 * configuration, a ban, a deployment or a restart, and refuses these while it is online.
 */
import type { NodeName } from "./names.ts";
import { type HbReleaseInfo, LAST_RELEASE, precedesRelease } from "./version.ts";

export interface NodeRelease {
  readonly name: NodeName;
  /** Null if the node is offline. */
  readonly hb: Pick<HbReleaseInfo, "version"> | null;
}

const isTooOld = ({ version }: Pick<HbReleaseInfo, "version">): boolean =>
  version === null || precedesRelease(version, LAST_RELEASE);

/** Returns null unless one of the nodes is too old. */
export function explainOldPeers(nodes: readonly NodeRelease[]): string | null {
  const old = nodes.flatMap(({ name, hb }) => hb && isTooOld(hb) ? { name, ...hb } : []);
  if (old.length === 0) return null;
  const versions = old.map(({ name, version }) =>
    `${name} runs ${version ? `hb ${version}` : "an old hb"}`
  );
  return `${versions.join(", ")}. Upgrade ${
    old.length > 1 ? "them" : "it"
  } to ${LAST_RELEASE} first`;
}
