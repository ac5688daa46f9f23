/**
 * The safety rules that a configuration turns on. No majority of two nodes survives a failure, so
 * most rules differ for them. See "Two nodes" in src/engine/safety.md.
 */
import { isFencingEnabled } from "../fencing.ts";
import { type ClusterConfig, mustStopWithoutQuorum } from "./cluster.ts";
import { isTwoNodeCluster, MIN_DEADTIME_FOR_PING_ISOLATION } from "./pair.ts";
import { effectiveMetaAttributes, resourceHierarchyByName } from "./part.ts";
import { NO_RUNTIME_RESOURCE_OVERRIDES } from "../state/overrides.ts";
import { hasStorageOnlyFencingLevel } from "../unfencing.ts";

export interface SafetyPolicy {
  /** Either node may have quorum alone, so two quorums need not intersect. */
  readonly allowsSurvivor: boolean;
  readonly stopsWithoutQuorum: boolean;
  /** Every partition runs all resources. */
  readonly ignoresQuorum: boolean;
  /** A node runs resources only with a lease, so its expiry proves a stop. */
  readonly needsLease: boolean;
  readonly fences: boolean;
  /** A node that has not been seen since the start is fenced. */
  readonly fencesAtStartup: boolean;
  /** A node that has never sent a heartbeat is treated like one that has failed. */
  readonly distrustsUnheard: boolean;
  /** A node that reaches neither its peer nor a ping node gives up quorum. */
  readonly detectsIsolation: boolean;
  /**
   * A node that keeps its resources without a lease does no harm, because every takeover waits until
   * it is powered off. That is false with a primary, whose replica may miss the writes.
   */
  readonly powersOffFirst: boolean;
  /** For that reason, a node of a pair keeps its resources on a one-way link. */
  readonly awaitsFencing: boolean;
  /** Heartbeats that could be replays delay a takeover. */
  readonly hasTakeoverHold: boolean;
  /** A virtual IP that still answers blocks the takeover from a peer without heartbeats. */
  readonly hasAddressHold: boolean;
}

const policies = new WeakMap<ClusterConfig, SafetyPolicy>();

export function safetyPolicyOf(config: ClusterConfig): SafetyPolicy {
  let policy = policies.get(config);
  if (policy === undefined) policies.set(config, policy = derive(config));
  return policy;
}

function derive(config: ClusterConfig): SafetyPolicy {
  const isPair = isTwoNodeCluster(config);
  const stopsWithoutQuorum = mustStopWithoutQuorum(config);
  const ignoresQuorum = config.noQuorum === "ignore";
  const fences = isFencingEnabled(config.fencing);
  const fencesAtStartup = fences && config.fencing.startup;
  const powersOffFirst = fencesAtStartup && startedUnfenced(config) === null &&
    !config.nodes.some(({ name }) => hasStorageOnlyFencingLevel(config.fencing, name)) &&
    !config.clones.some(({ meta }) => meta.promotable);
  return {
    allowsSurvivor: isPair,
    stopsWithoutQuorum,
    ignoresQuorum,
    needsLease: !isPair && stopsWithoutQuorum,
    fences,
    fencesAtStartup,
    distrustsUnheard: config.fencing.startup,
    detectsIsolation: isPair && !ignoresQuorum && config.pings.length > 0 &&
      config.deadtime >= MIN_DEADTIME_FOR_PING_ISOLATION &&
      config.nodes.every(({ witness }) => !witness),
    powersOffFirst,
    awaitsFencing: isPair && powersOffFirst,
    hasTakeoverHold: isPair && !ignoresQuorum && !fencesAtStartup,
    hasAddressHold: isPair && stopsWithoutQuorum && !fences,
  };
}

/**
 * Returns the first resource that may fail over without waiting for fencing, because of its
 * `requires` setting. Returns null if there is none.
 */
export function startedUnfenced(config: ClusterConfig): string | null {
  const parts = resourceHierarchyByName(config);
  const unfencedResource = config.resources.find(({ id }) => {
    const part = parts.get(id);
    const requires = part &&
      effectiveMetaAttributes(part, config.defaults, NO_RUNTIME_RESOURCE_OVERRIDES).requires;
    return requires === "nothing" || requires === "quorum";
  });
  return unfencedResource?.id ?? null;
}
