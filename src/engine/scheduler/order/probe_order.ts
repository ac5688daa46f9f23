/**
 * Orders probes before the actions that their results could change, including restarts of dependent
 * resources. Source: pcmk__order_probes.
 */
import {
  type ActionOrdering,
  type GraphAction,
  ORDERING_FLAGS,
  type Primitive,
  type Resource,
  type WorkingSet,
} from "../state/mod.ts";
import { getOrInsertComputed } from "../../../base/mod.ts";
import {
  addOrderingEdgeBetweenActions,
  probeActionsOf,
  resourceActionsForTask,
} from "../graph/mod.ts";
import { findCompatibleCloneInstance } from "../assign/mod.ts";

/** Adds the orderings for all scheduled probes. */
export function addProbeOrderings(working: WorkingSet): void {
  const probes = new Map<Resource, readonly GraphAction[]>();
  for (const resource of working.byId.values()) {
    if (resource.kind !== "primitive") continue;
    const own = probeActionsOf(resource);
    if (own.length > 0) probes.set(resource, own);
  }
  if (probes.size === 0) return;
  if (working.actions.some(isUndoing)) {
    for (const [resource, own] of probes) orderBeforeRestarts(working, resource as Primitive, own);
  }
  for (const ordering of working.orderings) orderBeforeFollowers(ordering, probes);
}

const isUndoing = ({ task, pseudo, resource }: GraphAction): boolean =>
  (task === "stop" || task === "demote") && !pseudo && resource?.kind === "primitive";

/**
 * Makes the stops of dependent resources wait for the probes of `resource`. A start of `resource`
 * may restart its dependents. That restart is unnecessary if a probe finds `resource` already
 * running. Source: add_restart_orderings_for_probe.
 */
function orderBeforeRestarts(
  working: WorkingSet,
  resource: Primitive,
  probes: readonly GraphAction[],
): void {
  const stopsAfter = new Map<GraphAction, readonly GraphAction[]>();
  for (const probe of probes) {
    // The loop appends edges to `probe.after`. It iterates backwards so that it does not visit
    // them.
    for (let index = probe.after.length - 1; index >= 0; index -= 1) {
      const then = probe.after[index]?.action as GraphAction;
      const stops = getOrInsertComputed(
        stopsAfter,
        then,
        () => restartsAfter(working, resource, then),
      );
      for (const stop of stops) addOrderingEdgeBetweenActions(probe, stop, ORDERING_FLAGS.optional);
    }
  }
}

/**
 * Finds the other resources that would restart because of the action `start`, and returns their
 * stop and demote actions.
 */
function restartsAfter(
  working: WorkingSet,
  probed: Primitive,
  start: GraphAction,
): readonly GraphAction[] {
  const found: GraphAction[] = [];
  const seen = new Set<GraphAction>([start]);
  const open = [start];
  for (let action = open.pop(); action !== undefined; action = open.pop()) {
    if (action.resource?.kind === "primitive" && action.resource !== probed) {
      for (const undone of undoing(action, action.resource)) if (!undone.pseudo) found.push(undone);
    }
    for (const { action: next } of followers(working, probed, action)) {
      if (seen.has(next)) continue;
      seen.add(next);
      open.push(next);
    }
  }
  return found;
}

function undoing({ task }: GraphAction, resource: Primitive): readonly GraphAction[] {
  if (task === "start") return resourceActionsForTask(resource, "stop");
  if (task === "promote") return resourceActionsForTask(resource, "demote");
  return [];
}

/**
 * Returns the ordering edges from `action` to the actions that must also run if `action` runs. For
 * an action of a group or clone, this includes the edges to its children's actions. In an
 * interleaved clone, only the instance on the same node as the resource `probed` counts.
 */
function followers(
  working: WorkingSet,
  probed: Primitive,
  action: GraphAction,
): GraphAction["after"] {
  const { resource } = action;
  let only: Resource | null | undefined = undefined;
  return action.after.filter(({ given, action: next }) => {
    if ((given & ORDERING_FLAGS.impliesThen) !== 0) return true;
    if (resource === null || resource.kind === "primitive" || probed.parent === resource) {
      return false;
    }
    if (next.resource === null || next.resource.kind === "clone") return false;
    if (next.resource.parent !== resource) return false;
    if (resource.kind !== "clone" || !resource.meta.interleave) return true;
    if (only === undefined) {
      only = findCompatibleCloneInstance(working, probed, resource, null, "next");
    }
    return only === next.resource;
  });
}

/**
 * Makes an action that waits for a resource's stop also wait for that resource's probes. The probes
 * determine whether the stop is needed. Source: add_probe_orderings_for_stops.
 */
function orderBeforeFollowers(
  ordering: ActionOrdering,
  probes: ReadonlyMap<Resource, readonly GraphAction[]>,
): void {
  const { firstResource, thenResource, type } = ordering;
  if (type === ORDERING_FLAGS.none || firstResource === null || firstResource === thenResource) {
    return;
  }
  if ((ordering.firstAction?.task ?? ordering.firstTask) !== "stop") return;
  const own = probes.get(firstResource);
  if (own === undefined) return;
  const flags = type === ORDERING_FLAGS.apart || type === ORDERING_FLAGS.load
    ? type
    : ORDERING_FLAGS.optional |
      (type & (ORDERING_FLAGS.unlessFirstMigrates | ORDERING_FLAGS.sameNode));
  for (const then of followersOf(ordering)) {
    for (const probe of own) {
      if (isNeededBefore(probe, then)) addOrderingEdgeBetweenActions(probe, then, flags);
    }
  }
}

function followersOf(ordering: ActionOrdering): readonly GraphAction[] {
  const { thenAction, thenResource, thenTask, thenInterval } = ordering;
  if (thenAction !== null) return [thenAction];
  if (thenResource === null || thenTask === null) return [];
  return resourceActionsForTask(thenResource, thenTask, thenInterval);
}

/**
 * Returns true if the action `then` must wait for the probe. There are two exceptions:
 * - Unfencing a node does not wait for probes on that node, because it must run before them.
 * - Shutting down a node does not wait for probes on other nodes.
 */
function isNeededBefore(probe: GraphAction, then: GraphAction): boolean {
  const elsewhere = probe.node !== null && then.node !== null && probe.node !== then.node;
  if (then.task === "do_shutdown") return !elsewhere;
  const unfencing = then.task === "stonith" && then.meta.get("stonith_action") === "on";
  return !unfencing || elsewhere || probe.node === null || then.node === null;
}
