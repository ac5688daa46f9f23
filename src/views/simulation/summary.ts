/**
 * Renders crm_simulate's `Transition Summary`: a line for each fencing action and each changed
 * resource.
 */
import { formatBulletLine, ROLE_LABELS } from "../crm_mon/mod.ts";
import {
  currentNodeOf,
  type GraphAction,
  type Primitive,
  primitivesOf,
  roleRank,
  type SchedulerNode,
  type WorkingSet,
} from "../../engine/scheduler/mod.ts";
import { plannedResourceChangesOf, roleBeforePlan } from "./change.ts";

export function renderTransitionSummaryLines(working: WorkingSet): readonly string[] {
  const columns = new Columns();
  const lines = () =>
    working.resources.flatMap(primitivesOf).flatMap((resource) => changeLines(resource, columns));
  // Format the lines once and discard them, only to measure the column widths.
  lines();
  return [...fencings(working), ...lines()].map((text) => formatBulletLine(1, text));
}

/** Lists fencing actions, the most recently created first. Those without a reason are omitted. */
function fencings(working: WorkingSet): readonly string[] {
  return working.actions.toReversed().flatMap(({ resource, optional, task, node, reason, meta }) =>
    resource !== null || optional || task !== "stonith" || reason === null
      ? []
      : [`Fence (${meta.get("stonith_action")}) ${node?.name} '${reason}'`]
  );
}

function changeLines(resource: Primitive, columns: Columns): readonly string[] {
  if (currentNodeOf(resource) === null && resource.orphan) return [];
  return plannedResourceChangesOf(resource).map(({ what, from, to, action, source }) => {
    const reason = reasonText(action, source ?? action);
    return columns.line(what, resource, placeText(resource, from, to), reason);
  });
}

/**
 * Formats a resource's current and planned node, such as `n1 -> n2`. Roles are added if they
 * matter, for example if the resource is or will be promoted.
 */
function placeText(
  resource: Primitive,
  from: SchedulerNode | null,
  to: SchedulerNode | null,
): string {
  const role = roleBeforePlan(resource);
  const { nextRole } = resource;
  const withRole = roleRank(role) > roleRank("started") ||
    roleRank(nextRole) > roleRank("unpromoted");
  const label = ROLE_LABELS[role];
  const nextLabel = ROLE_LABELS[nextRole];
  if (from === null) return withRole ? `${label} -> ${nextLabel} ${to?.name}` : `${to?.name}`;
  if (to === null) return withRole ? `${label} ${from.name}` : from.name;
  if (role === nextRole) {
    const place = from === to ? from.name : `${from.name} -> ${to.name}`;
    if (!withRole) return place;
    return from === to ? `${label} ${place}` : `${place} ${label}`;
  }
  if (from === to) return `${label} -> ${nextLabel} ${from.name}`;
  return `${label} ${from.name} -> ${nextLabel} ${to.name}`;
}

function reasonText(action: GraphAction, source: GraphAction): string {
  if (source.reason !== null) {
    return `  due to ${source.reason}${action.runnable ? "" : " (blocked)"}`;
  }
  return action.runnable ? "" : "  blocked";
}

/**
 * Aligns the lines of the transition summary. As in crm_simulate, a column widens to fit a longer
 * value and never shrinks.
 */
class Columns {
  #name = 5;
  #place = 5;

  line(what: string, { id }: Primitive, place: string, reason: string): string {
    if (id.length > this.#name) this.#name = id.length + 2;
    this.#place = Math.max(this.#place, place.length);
    return `${what.padEnd(8)}   ${id.padEnd(this.#name)}   ( ${
      place.padStart(this.#place)
    } )${reason}`;
  }
}
