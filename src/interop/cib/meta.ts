/** Parses the meta attributes of resources for the scheduler. An invalid value counts as unset. */
import { getOwnProperty } from "../../base/mod.ts";
import {
  INFINITY,
  parsePacemakerBoolean,
  parsesAsBooleanTrue,
  type ResourceMetaAttributes,
} from "../../model/mod.ts";
import type { NodeHealthColorScores } from "../../engine/scheduler/mod.ts";
import type { NvPairs } from "./nvpairs.ts";
import {
  readCibEnumValue,
  readCibInteger,
  readCibInterval,
  readCibRole,
  readCibScore,
} from "./value.ts";

export function readResourceMeta(
  pairs: NvPairs,
  health: NodeHealthColorScores,
): ResourceMetaAttributes {
  let meta: ResourceMetaAttributes = {};
  for (const [name, value] of pairs) {
    const normal = value.toLowerCase() === "default"
      ? getOwnProperty(NORMAL, name) ?? value
      : value;
    const read = getOwnProperty(READERS, name)?.(normal, health);
    // If an attribute is set under both its current and its deprecated name, the value of the
    // current name wins.
    meta = FORMER.has(name) ? { ...read, ...meta } : { ...meta, ...read };
  }
  return meta;
}

/**
 * Built-in defaults of meta attributes. If a resource sets one of these attributes to the keyword
 * `default`, it gets the value listed here, not the one from `rsc_defaults`.
 */
const NORMAL: Readonly<Record<string, string>> = {
  "is-managed": "true",
  "resource-stickiness": "0",
  "migration-threshold": "INFINITY",
};

/** The names of `promoted-max` and `promoted-node-max` before Pacemaker 2.1. */
const FORMER: ReadonlySet<string> = new Set(["master-max", "master-node-max"]);

type Reader = (value: string, health: NodeHealthColorScores) => ResourceMetaAttributes;

const number = (key: keyof ResourceMetaAttributes): Reader => (value) => {
  const read = readCibInteger(value);
  return read === null ? {} : { [key]: Math.max(0, read) };
};

const flag = (key: keyof ResourceMetaAttributes): Reader => (value) => ({
  [key]: parsesAsBooleanTrue(value),
});

const READERS: Readonly<Record<string, Reader>> = {
  priority: (value, health) => ({ priority: readCibScore(value, health) }),
  critical: flag("critical"),
  "target-role": (value) => {
    const role = readCibRole(value);
    return role === null || role === "unknown" ? {} : { targetRole: role };
  },
  "is-managed": flag("managed"),
  maintenance: flag("maintenance"),
  "resource-stickiness": (value, health) => ({ stickiness: readCibScore(value, health) }),
  requires: (value) => {
    const requires = readCibEnumValue(value, ["nothing", "quorum", "fencing", "unfencing"]);
    return requires === null ? {} : { requires };
  },
  "migration-threshold": (value, health) => {
    const threshold = readCibScore(value, health);
    return { migrationThreshold: threshold < 0 ? 1 : Math.min(threshold, INFINITY) };
  },
  // Pacemaker truncates the timeout to whole seconds.
  "failure-timeout": (value) => ({
    failureTimeout: Math.floor(readCibInterval(value) / 1000) * 1000,
  }),
  "multiple-active": (value) => ({
    multipleActive: readCibEnumValue(value, ["stop_only", "block", "stop_unexpected"]) ??
      "stop_start",
  }),
  "restart-type": (value) => ({ restartType: readCibEnumValue(value, ["restart"]) ?? "ignore" }),
  "allow-migrate": flag("allowMigrate"),
  "allow-unhealthy-nodes": flag("allowUnhealthyNodes"),
  // The remaining attributes apply only to groups and clones.
  "clone-max": number("cloneMax"),
  "clone-node-max": number("cloneNodeMax"),
  "clone-min": number("cloneMin"),
  "promoted-max": number("promotedMax"),
  "promoted-node-max": number("promotedNodeMax"),
  "master-max": number("promotedMax"),
  "master-node-max": number("promotedNodeMax"),
  "globally-unique": flag("globallyUnique"),
  notify: flag("notify"),
  ordered: (value) => ({ ordered: parsePacemakerBoolean(value) ?? false }),
  collocated: flag("colocated"),
  interleave: flag("interleave"),
  promotable: flag("promotable"),
  // Only hb reads these attributes. Pacemaker accepts and ignores them.
  "promote-outdated": flag("promoteOutdated"),
  "auto-rejoin": flag("autoRejoin"),
};
