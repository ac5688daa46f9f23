/**
 * Relates Pacemaker's property `stonith-enabled` to a file without a fence device.
 *
 * If it is true, Pacemaker never takes over without fencing, whatever `no-quorum-policy` is. In hb,
 * a `no_quorum` of "ignore" or "freeze" accepts that risk by itself.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import type { ResourceId } from "../names.ts";
import { type ClusterConfig, mustStopWithoutQuorum } from "./cluster.ts";
import { resourcesNeedingProof } from "./timeout_takeover.ts";

const BY_DEFAULT = new WeakMap<ClusterConfig, ReadonlySet<ResourceId>>();

/** The resources that would need proof of their stop if the cluster's settings accepted no risk. */
export const resourcesNeedingProofByDefault = (config: ClusterConfig): ReadonlySet<ResourceId> =>
  getOrInsertComputed(BY_DEFAULT, config, () => resourcesNeedingProof({
    ...config,
    heartbeat: null,
    noQuorum: "stop",
    fencing: { ...config.fencing, enabled: true },
  }));

/** True if only `no_quorum` lets a resource that must run once fail over without fencing. */
const isUnfencedByQuorumPolicy = (config: ClusterConfig): boolean =>
  config.fencing.enabled && config.fencing.devices.length === 0 && !mustStopWithoutQuorum(config) &&
  resourcesNeedingProofByDefault(config).size > 0;

/** The value for listings. Setting the property to this value changes no takeover. */
export const stonithEnabledOf = (config: ClusterConfig): boolean =>
  config.fencing.enabled && !isUnfencedByQuorumPolicy(config);
