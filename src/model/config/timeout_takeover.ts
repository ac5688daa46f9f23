/**
 * Decides which resources a node may take over after a mere timeout.
 *
 * A silent node may still run its resources: behind a network partition, with a hung daemon, or in
 * a slow stop. A resource that must run once therefore *needs proof* of its stop, unless the file
 * accepts the risk. The proof is a fencing, a watchdog's reset, a clean shutdown or
 * `hb fence confirm`. The addresses of such a resource need it too, because they would otherwise
 * lead clients away from a copy that still works.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import { serviceOfAgent } from "../known_services.ts";
import type { ResourceId } from "../names.ts";
import { NO_RUNTIME_RESOURCE_OVERRIDES } from "../state/overrides.ts";
import { isServiceAgent, isStorageAgent } from "./agent_ref.ts";
import { type ClusterConfig, mustStopWithoutQuorum } from "./cluster.ts";
import { colocatedUnits, isBinding, namesOfUnit } from "./colocation_graph.ts";
import type { ColocationConstraint } from "./constraint.ts";
import { replicatedAddressesOf } from "./replication.ts";
import { effectiveMetaAttributes, resourceHierarchyByName } from "./part.ts";
import { resourcesThatMustRunOnce, runsEverywhere } from "./run_once.ts";
import { safetyPolicyOf } from "./safety_policy.ts";
import { servicesBehind } from "./services_behind.ts";
import { type Unit, unitsOf } from "./unit.ts";

/** The resources that must run once, and for which the file does not accept a second copy. */
export function protectedResources(config: ClusterConfig): readonly ResourceId[] {
  const { defaults, fencing, heartbeat, nodes } = config;
  const acceptsRisk = !fencing.enabled || !mustStopWithoutQuorum(config) || heartbeat !== null;
  if (acceptsRisk || nodes.filter(({ witness }) => !witness).length < 2) return [];
  const parts = resourceHierarchyByName(config);
  return [...resourcesThatMustRunOnce(config)].filter((id) => {
    const part = parts.get(id);
    const { requires } = part
      ? effectiveMetaAttributes(part, defaults, NO_RUNTIME_RESOURCE_OVERRIDES)
      : defaults;
    return requires !== "nothing" && requires !== "quorum";
  });
}

/** The resources whose takeover waits for an administrator, because nothing else gives proof. */
export function resourcesWithoutFailover(config: ClusterConfig): readonly ResourceId[] {
  const { fences, needsLease } = safetyPolicyOf(config);
  return fences || (needsLease && config.watchdog !== null) ? [] : protectedResources(config);
}

/** The ways to give such a resource its failover. `overlap` is no advice for one with data. */
export function unprotectedRemedy(id: ResourceId, config: ClusterConfig): string {
  const { clones, resources } = config;
  const isUnknown = clones.every(({ of }) => of !== id) &&
    resources.some((one) =>
      one.id === id && !isStorageAgent(one.agent) && serviceOfAgent(one.agent) === undefined
    );
  const condition = replicatedAddressesOf(config).has(id)
    ? "the servers have their own quorum, as in Galera"
    : "a second copy can lose no write";
  const overlap = `If ${condition}, run: hb set resource.${id}.overlap true. `;
  return "add a fence device (hb fence add --help) or, on physical hosts, a [watchdog] and a " +
    "third vote. " +
    `${isUnknown ? overlap : ""}To accept a split brain, run: hb set fencing.enabled false`;
}

const NEED_PROOF = new WeakMap<ClusterConfig, ReadonlySet<ResourceId>>();

/** The protected resources, and all that run only together with one of them. */
export const resourcesNeedingProof = (config: ClusterConfig): ReadonlySet<ResourceId> =>
  getOrInsertComputed(NEED_PROOF, config, () => {
    const units = unitsTiedTo(protectedResources(config), config);
    return new Set(units.flatMap(({ members }) => members.map(({ id }) => id)));
  });

/** The resources, and all that run only together with one of them, without clones. */
export const unclonedResourcesTiedTo = (
  resources: readonly ResourceId[],
  config: ClusterConfig,
): readonly ResourceId[] =>
  unitsTiedTo(resources, config).filter(({ clone }) => clone === null)
    .flatMap(({ members }) => members.map(({ id }) => id));

/** True if a timeout alone lets some resource move, although others may wait for proof. */
export const hasTakeoverWithoutProof = (config: ClusterConfig): boolean =>
  unitsOf(config).some((unit) =>
    !runsEverywhere(unit, config) &&
    unit.members.some(({ id }) => !resourcesNeedingProof(config).has(id))
  );

/** True if a node that is lost, or has not been seen, holds back some takeover until it is off. */
export const needsStopProof = (config: ClusterConfig): boolean =>
  safetyPolicyOf(config).fences || resourcesNeedingProof(config).size > 0;

/**
 * A dependent follows its primary. A primary stays with its dependent only if it is a bare address:
 * a web server must not wait for a job that is colocated with it.
 */
function unitsTiedTo(
  resources: readonly ResourceId[],
  config: ClusterConfig,
): readonly Unit[] {
  const units = new Map(
    unitsOf(config).flatMap((unit) => namesOfUnit(unit).map((name) => [name, unit] as const)),
  );
  const isOnOneNode = (name: string, role: ColocationConstraint["withRole"]): boolean => {
    const unit = units.get(name);
    if (unit === undefined || runsEverywhere(unit, config)) return false;
    return !unit.clone?.meta.promotable || role === "promoted";
  };
  const isTie = (one: ColocationConstraint): boolean =>
    isBinding({ ...one, resourceRole: null }) && isOnOneNode(one.resource, one.resourceRole) &&
    isOnOneNode(one.with, one.withRole);
  const isBare = (name: string): boolean =>
    servicesBehind(name, config).length === 0 &&
    units.get(name)?.members.some(({ agent }) => isServiceAgent(agent)) === false;
  const own = colocatedUnits(
    config,
    resources,
    "primaries",
    (one) => isTie(one) && isBare(one.with),
  );
  return colocatedUnits(config, own.map(({ name }) => name), "dependents", isTie);
}
