/**
 * Selects the resources that a node leaves running when it stops its resources because of a
 * shutdown or a loss of quorum.
 */
import {
  type Executor,
  type LocalStopOrDemoteStep,
  localStopOrder,
  resourceIdWithoutInstanceNumber,
} from "../../executor/mod.ts";
import { lastHeartbeatOfAlivePeer, type Membership } from "../../membership/mod.ts";
import type { ActiveConfig } from "../../reconfiguration/mod.ts";
import type { FullHeartbeatMessage } from "../../wire/mod.ts";
import { getOrInsertComputed } from "../../../base/mod.ts";
import {
  type ClusterConfig,
  digestListsOverlap,
  type ResourceId,
  resourcesNeedingProof,
  resourcesNeedingProofByDefault,
  runsEverywhere,
  safetyPolicyOf,
  statelessResourcesOf,
  unclonedResourcesTiedTo,
  unitsOf,
} from "../../../model/mod.ts";

/**
 * Returns the active resources that are unmanaged or whose stop has failed, together with their
 * dependencies.
 */
export function resourcesToLeaveRunning(
  config: ClusterConfig,
  executor: Executor,
  isUnmanaged: (id: ResourceId) => boolean,
): readonly ResourceId[] {
  const active = executor.active();
  const kept = new Set([...active.filter(isUnmanaged), ...executor.stuck()]);
  if (kept.size === 0) return [];
  const needed = dependenciesOf(new Set([...kept].map(resourceIdWithoutInstanceNumber)), config);
  return active.filter((id) => kept.has(id) || needed.has(resourceIdWithoutInstanceNumber(id)));
}

/** The stateless resources that depend only on stateless ones. They run without a lease. */
export const leaseFreeResources = (config: ClusterConfig): ReadonlySet<ResourceId> =>
  getOrInsertComputed(LEASE_FREE, config, () => {
    const stateless = statelessResourcesOf(config);
    return new Set(
      [...stateless].filter((id) => dependenciesOf(new Set([id]), config).isSubsetOf(stateless)),
    );
  });

/**
 * The resources that a node of a pair keeps on a one-way link, because the deaf peer would not take
 * them over. With fencing, `awaitsFencing` decides instead.
 */
export function resourcesThatPeerAwaits(
  membership: Membership,
  { config, configDigest }: Pick<ActiveConfig, "config" | "configDigest">,
): ReadonlySet<ResourceId> {
  const { allowsSurvivor, distrustsUnheard, fences } = safetyPolicyOf(config);
  const heartbeat = heartbeatOfEqualPeer(membership, configDigest);
  if (!allowsSurvivor || fences || heartbeat === null) return new Set();
  const awaited = distrustsUnheard ? resourcesNeedingProof(config) : new Set<ResourceId>();
  return withDependencies(awaited, config).union(
    resourcesThatPeerSpares(membership, { config, configDigest }),
  );
}

/** The resources that the peer leaves here because they answer it (`safeguards/service_hold.ts`). */
export function resourcesThatPeerSpares(
  membership: Membership,
  { config, configDigest }: Pick<ActiveConfig, "config" | "configDigest">,
): ReadonlySet<ResourceId> {
  const spares = heartbeatOfEqualPeer(membership, configDigest)?.spares;
  if (spares === undefined) return new Set();
  const held = new Set(unclonedResourcesTiedTo(spares, config));
  // A service may need a clone without an order, and the peer has its own instance.
  const clones = unitsOf(config).filter((unit) => runsEverywhere(unit, config))
    .flatMap(({ members }) => members.map(({ id }) => id));
  // The peer may start whatever it does not hold back, so that must be free to overlap.
  const needed = withDependencies(held.union(new Set(clones)), config);
  return held.union(needed.difference(resourcesNeedingProofByDefault(config)));
}

/** The last heartbeat of a pair's other node, if it is alive and has this configuration. */
function heartbeatOfEqualPeer(
  membership: Membership,
  configDigest: ActiveConfig["configDigest"],
): FullHeartbeatMessage | null {
  const [name] = membership.names;
  const heartbeat = name === undefined ? null : lastHeartbeatOfAlivePeer(membership.peer(name));
  return heartbeat && digestListsOverlap(heartbeat.configDigest, configDigest) ? heartbeat : null;
}

const withDependencies = (
  resources: ReadonlySet<ResourceId>,
  config: ClusterConfig,
): ReadonlySet<ResourceId> =>
  resources.size === 0 ? resources : resources.union(dependenciesOf(resources, config));

const LEASE_FREE = new WeakMap<ClusterConfig, ReadonlySet<ResourceId>>();

/**
 * Returns the resources that `resources` depend on, through groups or mandatory order constraints.
 * They must keep running until `resources` have stopped.
 */
function dependenciesOf(
  resources: ReadonlySet<ResourceId>,
  config: ClusterConfig,
): ReadonlySet<ResourceId> {
  const found = new Set<ResourceId>();
  const blocked = new Set<LocalStopOrDemoteStep>();
  for (const step of getOrInsertComputed(ORDERS, config, mandatoryStopOrder)) {
    const waits = step.after.some((earlier) => blocked.has(earlier));
    if (waits) found.add(step.resource);
    if (waits || (step.action === "stop" && resources.has(step.resource))) blocked.add(step);
  }
  return found;
}

const ORDERS = new WeakMap<ClusterConfig, readonly LocalStopOrDemoteStep[]>();

const mandatoryStopOrder = (config: ClusterConfig): readonly LocalStopOrDemoteStep[] =>
  localStopOrder({
    ...config,
    orders: config.orders.filter(({ kind }) => kind === "mandatory"),
    orderSets: config.orderSets.filter(({ kind }) => kind === "mandatory"),
  });
