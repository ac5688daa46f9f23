/**
 * Finds the keys that a change adds and that an absent node would not know. Such a node could not
 * install the configuration, and would take nothing over. An online node rejects the change itself.
 */
import { type ConfigParseResult, parseConfig } from "../../config/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import { LAST_RELEASE, precedesRelease } from "../../model/mod.ts";
import { joinWithAnd } from "../../views/status/mod.ts";

export interface VersionConflict {
  /** False if the node's version is unknown. */
  readonly isCertain: boolean;
  readonly text: string;
}

export function findVersionConflicts(
  before: ConfigParseResult,
  after: ConfigParseResult,
  { nodes }: ClusterStatusSnapshot,
): readonly VersionConflict[] {
  const added = (after.syntax ?? []).filter(({ what, since }) =>
    !before.syntax?.some((old) => old.what === what && old.since === since)
  );
  return nodes.flatMap(({ name, hb, lastVersion }) => {
    if (hb?.understood || !after.config?.nodes.some((node) => node.name === name)) return [];
    const unknown = unknownTo(lastVersion ?? LAST_RELEASE, added);
    if (unknown.length === 0) return [];
    const version = lastVersion === undefined
      ? "its version is unknown"
      : `last ran hb ${lastVersion}`;
    return {
      isCertain: lastVersion !== undefined,
      text: `${name} is offline and ${version}. It needs ${joinWithAnd(unknown)}. With an older ` +
        `hb, ${name} cannot load the configuration and takes over no resources`,
    };
  });
}

/** Explains the rejection by an online node, which cannot tell a newer key from a mistyped one. */
export function adviseUpgrades(text: string, { nodes }: ClusterStatusSnapshot): readonly string[] {
  const { syntax } = parseConfig(text, "");
  const own = nodes.find(({ because }) => because === "self")?.hb?.version;
  return nodes.flatMap(({ name, hb }) => {
    const unknown = hb?.version && hb.version !== own ? unknownTo(hb.version, syntax) : [];
    return unknown.length === 0
      ? []
      : `upgrade ${name} first: it runs hb ${hb?.version}, and needs ${joinWithAnd(unknown)}`;
  });
}

const unknownTo = (version: string, syntax: ConfigParseResult["syntax"] = []): readonly string[] =>
  syntax.filter(({ since }) => precedesRelease(version, since))
    .map(({ what, since }) => `hb ${since} for ${what}`);
