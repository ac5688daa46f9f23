/** Decides whether a cluster has converged after the faults. */
import { baseOf } from "../../src/engine/executor/mod.ts";
import {
  type Millis,
  type NodeName,
  type ResourceId,
  type Unit,
  unitsOf,
} from "../../src/model/mod.ts";
import type { Node } from "../../src/engine/node/mod.ts";
import { describeFile } from "./files.ts";
import { stillFrozen } from "./frozen_services.ts";
import type { Stage } from "./scene.ts";
import type { Host } from "./world.ts";

/**
 * Returns null if there is one DC, its plan is empty, and every resource runs as planned. Otherwise
 * returns the reason.
 */
export function unsettled(scene: Stage): string | null {
  const { cluster, load } = scene;
  const leads = [...cluster.daemons.values()].filter(({ node }) => node.lastPlan !== null);
  if (leads.length !== 1) return `${leads.length} nodes coordinate`;
  const plan = leads[0]?.node.lastPlan;
  if (plan?.transition.actions.length !== 0) return `to do: ${JSON.stringify(plan?.transition)}`;
  const { blocked, fences } = plan.transition;
  if (fences.length > 0) return `to fence: ${JSON.stringify(fences)}`;
  const lasting = load === "groups" ? blocked : blocked.filter(({ passing }) => passing);
  if (lasting.length !== 0) return JSON.stringify(lasting);
  const behind = notInForce(scene) ?? soonForgotten(plan.input) ?? stillFrozen(scene) ??
    unsavedState(scene);
  if (behind !== null) return behind;
  for (const unit of unitsOf(scene.config)) {
    const problem = load === "groups"
      ? notWhole(unit, placesOf(unit, scene))
      : notAsPlanned(unit, placesOf(unit, scene), plan);
    if (problem !== null) return problem;
  }
  return null;
}

/** Reports a node that has not repeated a failed write although its disk has free space again. */
function unsavedState({ cluster }: Stage): string | null {
  const outdated = [...cluster.daemons.keys()].find((name) => {
    const { disk, runtime } = cluster.host(name);
    return disk.refuses === null && disk.busyUntil < cluster.now && disk.saved !== runtime.saved;
  });
  return outdated === undefined ? null : `the saved state of ${outdated} is outdated`;
}

/** The convergence check waits for failures whose `failure_timeout` is at most this long. */
const SOON: Millis = 10_000;

/**
 * Reports a failure that will expire soon and may then allow a start. Returns null if there is
 * none.
 */
function soonForgotten({ config, nodes }: Plan["input"]): string | null {
  const brief = new Set<string>(
    config.resources.filter(({ failureTimeout }) => failureTimeout > 0 && failureTimeout <= SOON)
      .map(({ id }) => id),
  );
  for (const { name, resources } of nodes) {
    for (const [id, { failcount }] of Object.entries(resources ?? {})) {
      const isBrief = brief.has(baseOf(id as ResourceId));
      if (failcount > 0 && isBrief) return `a failure of ${id} on ${name} is soon forgotten`;
    }
  }
  return null;
}

/**
 * Reports a node on which the run's final configuration is not active. Returns null if there is
 * none.
 */
function notInForce({ cluster, last }: Stage): string | null {
  if (last === null) return null;
  const terms = describeFile(last);
  const behind = last.nodes.find(({ name }) => {
    const kept = cluster.host(name).disk.config;
    return kept === null || kept.next !== null || describeFile(kept.inForce) !== terms;
  });
  return behind === undefined ? null : `${behind.name} has not the last file in force`;
}

/**
 * Reports a group that does not run completely on exactly one host. Returns null if there is none.
 */
export function unheld(scene: Stage): string | null {
  for (const unit of unitsOf(scene.config)) {
    const problem = notWhole(unit, placesOf(unit, scene));
    if (problem !== null) return problem;
  }
  return null;
}

/** Returns true if all members of the resource's unit run on the node. */
export function isWholeOn(id: ResourceId, name: NodeName, scene: Stage): boolean {
  const unit = unitsOf(scene.config).find(({ members }) =>
    members.some((member) => member.id === baseOf(id))
  );
  return unit !== undefined && placesOf(unit, scene).whole.includes(name);
}

interface Places {
  readonly any: readonly NodeName[];
  readonly whole: readonly NodeName[];
  readonly promoted: readonly NodeName[];
}

function placesOf({ members }: Unit, { cluster }: Stage): Places {
  const where = (holds: (host: Host) => boolean) =>
    cluster.names.filter((name) => holds(cluster.host(name)));
  return {
    any: where(({ running }) => members.some(({ id }) => isIn(running, id))),
    whole: where(({ running }) => members.every(({ id }) => isIn(running, id))),
    promoted: where(({ promoted }) => members.some(({ id }) => isIn(promoted, id))),
  };
}

const isIn = (active: ReadonlySet<ResourceId>, id: ResourceId): boolean =>
  active.has(id) || [...active].some((instance) => baseOf(instance) === id);

const notWhole = (unit: Unit, { any, whole }: Places): string | null =>
  any.length === 1 && whole.length === 1
    ? null
    : `${unit.name} is on ${any.join(" ")}, whole on ${whole.join(" ")}`;

type Plan = NonNullable<Node["lastPlan"]>;

/**
 * Reports a unit that does not run where the plan places it, unless the plan lists it as blocked or
 * a stopped target role explains it.
 */
function notAsPlanned(
  unit: Unit,
  { any, whole, promoted }: Places,
  { transition: { placements, blocked }, input }: Plan,
): string | null {
  const { name, clone } = unit;
  const at = placements.find((each) => each.unit === name)?.node ?? null;
  const told = blocked.some((each) => each.unit === name);
  // A unit may also be down because it depends on a resource whose target role is stopped.
  if (told || (anyStopped(input) && any.length === 0)) return null;
  if (at === null) return `${name} has no place, runs on ${any.join(" ")}, and nobody says why`;
  if (clone === null && !whole.includes(at)) {
    return `${name} is to be on ${at}, is on ${any.join(" ") || "none"}`;
  }
  if (any.length === 0) return `${name} is to be on ${at}, is nowhere, and nobody says why`;
  if (clone === null) return any.length === 1 ? null : `${name} is on ${any.join(" ")}`;
  const roles = clone.meta.promotable === true && promoted.length === 0;
  return roles && !isTied(unit, input) && !anyStopped(input)
    ? `${name} is promoted nowhere, and nobody says why`
    : null;
}

/** Returns true if a constraint refers to the unit, and so may prevent its promotion. */
const isTied = ({ name }: Unit, { config }: Plan["input"]): boolean =>
  [...config.locations, ...config.colocations].some(({ resource }) => resource === name) ||
  config.colocations.some((one) => one.with === name) ||
  config.orders.some((one) => one.then === name || one.first === name);

const anyStopped = ({ wishes, config }: Plan["input"]): boolean =>
  Object.values(wishes.targetRoles).includes("stopped") ||
  [...config.resources, ...config.groups, ...config.clones].some(({ meta }) =>
    meta.targetRole === "stopped"
  );
