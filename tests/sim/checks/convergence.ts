/** Decides whether a cluster has converged after the faults. */
import { resourceIdWithoutInstanceNumber } from "../../../src/engine/executor/mod.ts";
import {
  findOutdatedReplica,
  type Millis,
  type NodeName,
  type ResourceId,
  type Unit,
  unitsOf,
} from "../../../src/model/mod.ts";
import type { Node } from "../../../src/engine/node/mod.ts";
import { describeQuorumConfig } from "../generate/config_files.ts";
import type { RunContext } from "../generate/unscheduled_run.ts";
import type { SimulatedHost } from "../cluster/host.ts";
import { promotionScoreOf } from "../../../src/engine/scheduler/mod.ts";

/**
 * Returns null if there is one DC, its plan is empty, and every resource runs as planned. Otherwise
 * returns the reason.
 */
export function findConvergenceProblem(context: RunContext): string | null {
  const { cluster, load } = context;
  const coordinators = [...cluster.daemons.values()].filter(({ node }) => node.lastPlan !== null);
  if (coordinators.length !== 1) return `expected one DC, found ${coordinators.length}`;
  const plan = coordinators[0]?.node.lastPlan;
  if (plan?.transition.actions.length !== 0) {
    return `pending actions: ${JSON.stringify(plan?.transition)}`;
  }
  const { blocked, fences } = plan.transition;
  if (fences.length > 0) return `pending fencing: ${JSON.stringify(fences)}`;
  const lasting = load === "groups" ? blocked : blocked.filter(({ passing }) => passing);
  if (lasting.length !== 0) return JSON.stringify(lasting);
  const behind = outdatedConfig(context) ?? expiringFailure(plan.input) ??
    replicaCatchingUp(plan.input, context) ??
    frozenService(plan.input, context) ??
    unsavedState(context);
  if (behind !== null) return behind;
  for (const unit of unitsOf(context.config)) {
    const problem = load === "groups"
      ? notWhole(unit, activeHostsOf(unit, context))
      : notAsPlanned(unit, activeHostsOf(unit, context), plan);
    if (problem !== null) return problem;
  }
  return null;
}

/** hb restarts every frozen service, except a primary that no other instance can replace. */
function frozenService(input: Plan["input"], { cluster }: RunContext): string | null {
  const isReplaceable = (id: ResourceId): boolean => {
    const unit = input.units.find(({ members }) => members.some((member) => member.id === id));
    return unit === undefined || input.nodes.some(({ name, attributes }) => {
      const { running, promoted, frozenServices } = cluster.host(name);
      const isEligible = !isConstrained(unit, input) &&
        (promotionScoreOf(unit, attributes) ?? -1) >= 0;
      return running.has(id) && !frozenServices.has(id) && (promoted.has(id) || isEligible);
    });
  };
  for (const [name, { frozenServices, running, promoted }] of cluster.hosts) {
    for (const id of frozenServices.intersection(running)) {
      if (!promoted.has(id) || isReplaceable(id)) return `${id} is still frozen on ${name}`;
    }
  }
  return null;
}

/** A replica that runs beside a primary with a score must become current, and may then replace it. */
function replicaCatchingUp(input: Plan["input"], context: RunContext): string | null {
  for (const unit of input.units) {
    const { whole, promoted } = activeHostsOf(unit, context);
    const waiting = input.nodes.find(({ name, attributes }) =>
      findOutdatedReplica(input, unit.name, name) && promoted.length > 0 && whole.includes(name) &&
      (promotionScoreOf(unit, attributes) ?? -1) >= 0
    );
    if (waiting !== undefined) return `${unit.name} is still outdated on ${waiting.name}`;
  }
  return null;
}

/**
 * Checks that each node whose disk works has saved its current state to that disk. Returns a
 * message that names a node with outdated saved state, or null.
 */
function unsavedState({ cluster }: RunContext): string | null {
  const outdated = [...cluster.daemons.keys()].find((name) => {
    const { disk, runtime } = cluster.host(name);
    return disk.writeError === null && disk.busyUntil < cluster.now && disk.saved !== runtime.saved;
  });
  return outdated === undefined ? null : `the saved state of ${outdated} is outdated`;
}

/**
 * If a failed resource's `failure_timeout` is at most this long, the simulation waits for the
 * failure to expire before it considers the cluster converged.
 */
const SHORT_FAILURE_TIMEOUT: Millis = 10_000;

/**
 * Finds a failed resource with a short `failure_timeout`, and returns a message about it, or null.
 * The cluster has not converged yet in that case, because the resource may start when its failure
 * expires.
 */
function expiringFailure({ config, nodes }: Plan["input"]): string | null {
  const brief = new Set<string>(
    config.resources.filter(({ failureTimeout }) =>
      failureTimeout > 0 && failureTimeout <= SHORT_FAILURE_TIMEOUT
    )
      .map(({ id }) => id),
  );
  for (const { name, resources } of nodes) {
    for (const [id, { failcount }] of Object.entries(resources ?? {})) {
      const isBrief = brief.has(resourceIdWithoutInstanceNumber(id as ResourceId));
      if (failcount > 0 && isBrief) return `a failure of ${id} on ${name} has not expired yet`;
    }
  }
  return null;
}

/**
 * Reports a node on which the last configuration of the simulation run is not active. Returns null
 * if there is none.
 */
function outdatedConfig({ cluster, last }: RunContext): string | null {
  if (last === null) return null;
  const quorumConfig = describeQuorumConfig(last);
  const behind = last.nodes.find(({ name }) => {
    const kept = cluster.host(name).disk.config;
    return kept === null || kept.next !== null ||
      describeQuorumConfig(kept.active) !== quorumConfig;
  });
  return behind === undefined ? null : `${behind.name} has not activated the latest configuration`;
}

/**
 * Checks that all members of each group run together on exactly one host. Returns a message about
 * the first group that does not, or null.
 */
export function findIncompleteGroup(context: RunContext): string | null {
  for (const unit of unitsOf(context.config)) {
    const problem = notWhole(unit, activeHostsOf(unit, context));
    if (problem !== null) return problem;
  }
  return null;
}

/**
 * Returns true if the resource runs on the node. For a member of a group, the whole group must run
 * there.
 */
export function isUnitFullyActiveOn(id: ResourceId, name: NodeName, context: RunContext): boolean {
  const unit = unitsOf(context.config).find(({ members }) =>
    members.some((member) => member.id === resourceIdWithoutInstanceNumber(id))
  );
  return unit !== undefined && activeHostsOf(unit, context).whole.includes(name);
}

interface ActiveHosts {
  readonly any: readonly NodeName[];
  readonly whole: readonly NodeName[];
  readonly promoted: readonly NodeName[];
}

function activeHostsOf({ members }: Unit, { cluster }: RunContext): ActiveHosts {
  const where = (holds: (host: SimulatedHost) => boolean) =>
    cluster.names.filter((name) => holds(cluster.host(name)));
  return {
    any: where(({ running }) => members.some(({ id }) => isIn(running, id))),
    whole: where(({ running }) => members.every(({ id }) => isIn(running, id))),
    promoted: where(({ promoted }) => members.some(({ id }) => isIn(promoted, id))),
  };
}

const isIn = (active: ReadonlySet<ResourceId>, id: ResourceId): boolean =>
  active.has(id) ||
  [...active].some((instance) => resourceIdWithoutInstanceNumber(instance) === id);

const notWhole = (unit: Unit, { any, whole }: ActiveHosts): string | null =>
  any.length === 1 && whole.length === 1
    ? null
    : `${unit.name} is active on ${any.join(" ")}, fully active on ${whole.join(" ")}`;

type Plan = NonNullable<Node["lastPlan"]>;

/**
 * Checks that a resource, group or clone runs where the plan places it. Returns a description of
 * the mismatch, or null. It accepts two exceptions: the plan lists the resource as blocked, or it
 * runs nowhere and some resource is disabled.
 */
function notAsPlanned(
  unit: Unit,
  { any, whole, promoted }: ActiveHosts,
  { transition: { placements, blocked }, input }: Plan,
): string | null {
  const { name, clone } = unit;
  const at = placements.find((each) => each.unit === name)?.node ?? null;
  const isBlocked = blocked.some((each) => each.unit === name);
  // If any resource is disabled (target role "stopped"), accept that this resource runs nowhere. It
  // may depend on the disabled one.
  if (isBlocked || (anyStopped(input) && any.length === 0)) return null;
  if (at === null) {
    return `${name} has no placement and runs on ${any.join(" ")}, but the plan gives no reason`;
  }
  if (clone === null && !whole.includes(at)) {
    return `${name} should run on ${at}, but runs on ${any.join(" ") || "none"}`;
  }
  if (any.length === 0) {
    return `${name} should run on ${at} but runs nowhere, and the plan gives no reason`;
  }
  if (clone === null) {
    return any.length === 1 ? null : `${name} runs on several nodes: ${any.join(" ")}`;
  }
  const roles = clone.meta.promotable === true && promoted.length === 0;
  return roles && !isConstrained(unit, input) && !anyStopped(input)
    ? `${name} has no promoted instance, and the plan gives no reason`
    : null;
}

/**
 * Returns true if any constraint names this resource, group or clone. Such a constraint may be the
 * reason why no instance is promoted.
 */
const isConstrained = ({ name }: Unit, { config }: Plan["input"]): boolean =>
  [...config.locations, ...config.colocations].some(({ resource }) => resource === name) ||
  config.colocations.some((one) => one.with === name) ||
  config.orders.some((one) => one.then === name || one.first === name);

const anyStopped = ({ wishes, config }: Plan["input"]): boolean =>
  Object.values(wishes.targetRoles).includes("stopped") ||
  [...config.resources, ...config.groups, ...config.clones].some(({ meta }) =>
    meta.targetRole === "stopped"
  );
