/** Reads the cluster properties (`crm_config`). Names and defaults follow Pacemaker 2.1. */
import { INFINITY, parsePacemakerBoolean, parsesAsBooleanTrue } from "../../model/mod.ts";
import {
  nodeHealthColorScoresFor,
  type SchedulerClusterProperties,
} from "../../engine/scheduler/mod.ts";
import { elementAtPath, type XmlElement } from "./element.ts";
import { mergeNvSets, type NvPairs } from "./nvpairs.ts";
import type { CibReadContext } from "./reading.ts";
import { readCibEnumValue, readCibInterval, readCibScore } from "./value.ts";

export function readClusterProperties(reading: CibReadContext): NvPairs {
  const element = elementAtPath(reading.configuration, "crm_config");
  const spec = { sets: "cluster_property_set", first: "cib-bootstrap-options" };
  return mergeNvSets(reading, element, spec, new Map());
}

/**
 * Converts a CIB's cluster properties to the scheduler's options, and fills in Pacemaker's
 * defaults.
 *
 * @param unfencing true if any resource requires unfencing or any fence device provides it.
 */
export function schedulerOptionsFromCibProperties(
  cib: XmlElement,
  properties: NvPairs,
  unfencing: boolean,
): SchedulerClusterProperties {
  const flag = (name: string, byDefault: boolean): boolean =>
    parsePacemakerBoolean(properties.get(name)) ?? byDefault;
  const fencingEnabled = flag("stonith-enabled", true);
  return {
    clusterName: properties.get("cluster-name") ?? null,
    noQuorumPolicy: readNoQuorumPolicy(cib, properties.get("no-quorum-policy"), fencingEnabled),
    symmetric: flag("symmetric-cluster", true),
    stopAllResources: flag("stop-all-resources", false),
    maintenanceMode: flag("maintenance-mode", false),
    enableStartupProbes: flag("enable-startup-probes", true),
    fencingEnabled,
    fencingAction: ["off", "poweroff"].includes(properties.get("stonith-action") ?? "")
      ? "off"
      : "reboot",
    startupFencing: fencingEnabled && flag("startup-fencing", true),
    concurrentFencing: flag("concurrent-fencing", false),
    priorityFencingDelay: readCibInterval(properties.get("priority-fencing-delay") ?? "0"),
    watchdogFencing: flag("have-watchdog", false),
    stopOrphanResources: flag("stop-orphan-resources", true),
    stopOrphanActions: flag("stop-orphan-actions", true),
    removeAfterStop: flag("remove-after-stop", false),
    nodeHealth: readNodeHealth(properties),
    placementStrategy: PLACEMENTS.find((one) => one === properties.get("placement-strategy")) ??
      "default",
    shutdownLock: flag("shutdown-lock", false)
      ? readCibInterval(properties.get("shutdown-lock-limit") ?? "0")
      : null,
    unfencing,
  };
}

/**
 * Parses `no-quorum-policy`. The value `suicide` takes effect only if fencing is enabled and the
 * partition has had quorum. In all other cases it is treated as `stop`.
 */
function readNoQuorumPolicy(
  cib: XmlElement,
  value: string | undefined,
  fencingEnabled: boolean,
): SchedulerClusterProperties["noQuorumPolicy"] {
  const policy = readCibEnumValue(value, ["ignore", "freeze", "demote", "suicide"]) ?? "stop";
  if (policy !== "suicide") return policy;
  const once = parsesAsBooleanTrue(cib.attributes["no-quorum-panic"]) ||
    parsesAsBooleanTrue(cib.attributes["have-quorum"]);
  return fencingEnabled && once ? "fence" : "stop";
}

function readNodeHealth(properties: NvPairs): SchedulerClusterProperties["nodeHealth"] {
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
