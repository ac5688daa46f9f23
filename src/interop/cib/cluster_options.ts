/** Reads the cluster properties (`crm_config`). Names and defaults follow Pacemaker 2.1. */
import {
  INFINITY,
  type Millis,
  parsePacemakerBoolean,
  parsesAsBooleanTrue,
} from "../../model/mod.ts";
import { nodeHealthColorScoresFor, type Policy } from "../../engine/scheduler/mod.ts";
import { descendantsOf, elementAtPath, type XmlElement } from "./element.ts";
import { mergeNvSets, type NvPairs } from "./nvpairs.ts";
import type { CibReadContext } from "./reading.ts";
import { readCibEnumValue, readCibInterval, readCibScore } from "./value.ts";

export interface CibOptions {
  /** `fencing` follows `stonith-enabled`, even if no device exists. */
  readonly policy: Policy;
  readonly quorum: boolean;
  readonly clusterName: string | null;
  readonly fenceAction: "off" | "reboot";
  readonly fencesUnseenNodes: boolean;
  readonly hasWatchdog: boolean;
  readonly usesUnfencing: boolean;
  readonly probes: boolean;
  readonly stopsOrphans: boolean;
  readonly deletesAfterStop: boolean;
  readonly keepsRemovedMonitors: boolean;
  /** How long a shutdown lock lasts, with 0 for ever. Null without shutdown locks. */
  readonly lockLimit: Millis | null;
}

export function readCibOptions(reading: CibReadContext, cib: XmlElement): CibOptions {
  const element = elementAtPath(reading.configuration, "crm_config");
  const spec = { sets: "cluster_property_set", first: "cib-bootstrap-options" };
  const properties = mergeNvSets(reading, element, spec, new Map());
  const flag = (name: string, byDefault: boolean): boolean =>
    parsePacemakerBoolean(properties.get(name)) ?? byDefault;
  const interval = (name: string): Millis => readCibInterval(properties.get(name));
  const fences = flag("stonith-enabled", true);
  const fencing = {
    priorityDelay: interval("priority-fencing-delay"),
    isConcurrent: flag("concurrent-fencing", false),
  };
  return {
    policy: {
      noQuorum: readNoQuorumPolicy(cib, properties.get("no-quorum-policy"), fences),
      symmetric: flag("symmetric-cluster", true),
      stopAllResources: flag("stop-all-resources", false),
      maintenance: flag("maintenance-mode", false),
      fencing: fences ? fencing : null,
      nodeHealth: readNodeHealth(properties),
      placementStrategy: PLACEMENTS.find((one) => one === properties.get("placement-strategy")) ??
        "default",
      stickinessName: "stickiness",
    },
    quorum: parsesAsBooleanTrue(cib.attributes["have-quorum"]),
    clusterName: properties.get("cluster-name") ?? null,
    fenceAction: ["off", "poweroff"].includes(properties.get("stonith-action") ?? "")
      ? "off"
      : "reboot",
    fencesUnseenNodes: fences && flag("startup-fencing", true),
    hasWatchdog: flag("have-watchdog", false),
    usesUnfencing: fences && usesUnfencing(reading.configuration),
    probes: flag("enable-startup-probes", true),
    stopsOrphans: flag("stop-orphan-resources", true),
    deletesAfterStop: flag("remove-after-stop", false),
    keepsRemovedMonitors: !flag("stop-orphan-actions", true),
    lockLimit: flag("shutdown-lock", false) ? interval("shutdown-lock-limit") : null,
  };
}

/** True if a resource or `rsc_defaults` provides or requires unfencing, whatever its rules. */
const usesUnfencing = (configuration: XmlElement): boolean =>
  [...descendantsOf(configuration)].some(({ name, children }) =>
    name === "meta_attributes" &&
    children.some(({ attributes: { name, value } }) =>
      value === "unfencing" && (name === "provides" || name === "requires")
    )
  );

/**
 * Parses `no-quorum-policy`. The value `suicide` takes effect only if fencing is enabled and the
 * partition has had quorum. In all other cases it is treated as `stop`.
 */
function readNoQuorumPolicy(
  cib: XmlElement,
  value: string | undefined,
  fencingEnabled: boolean,
): Policy["noQuorum"] {
  const policy = readCibEnumValue(value, ["ignore", "freeze", "demote", "suicide"]) ?? "stop";
  if (policy !== "suicide") return policy;
  const once = parsesAsBooleanTrue(cib.attributes["no-quorum-panic"]) ||
    parsesAsBooleanTrue(cib.attributes["have-quorum"]);
  return fencingEnabled && once ? "fence" : "stop";
}

function readNodeHealth(properties: NvPairs): Policy["nodeHealth"] {
  const score = (name: string, byDefault: number): number => {
    const value = properties.get(name);
    return value === undefined ? byDefault : readCibScore(value);
  };
  const strategies = ["only-green", "migrate-on-red", "progressive", "custom"] as const;
  const health = {
    strategy: readCibEnumValue(properties.get("node-health-strategy"), strategies) ?? "none",
    base: score("node-health-base", 0),
    red: score("node-health-red", -INFINITY),
    yellow: score("node-health-yellow", 0),
    green: score("node-health-green", 0),
  } as const;
  return { ...health, ...nodeHealthColorScoresFor(health) };
}

/** Unlike other options, `placement-strategy` is case-sensitive. */
const PLACEMENTS = ["utilization", "minimal", "balanced"] as const;
