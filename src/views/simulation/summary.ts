/** The section `Transition Summary`: a line for each fencing and each changed resource. */
import { item, ROLE_WORDS } from "../crm_mon/mod.ts";
import {
  activeNode,
  type GraphAction,
  type Primitive,
  primitivesOf,
  rank,
  type SchedulerNode,
  type WorkingSet,
} from "../../engine/scheduler/mod.ts";
import { changesOf, currentRole } from "./change.ts";

export function transitionSummary(working: WorkingSet): readonly string[] {
  const columns = new Columns();
  const lines = () =>
    working.resources.flatMap(primitivesOf).flatMap((resource) => changeLines(resource, columns));
  // The first pass only finds the widths of the columns.
  lines();
  return [...fencings(working), ...lines()].map((text) => item(1, text));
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
  if (activeNode(resource) === null && resource.orphan) return [];
  return changesOf(resource).map(({ what, from, to, action, source }) => {
    const reason = reasonText(action, source ?? action);
    return columns.line(what, resource, placeText(resource, from, to), reason);
  });
}

/** Formats the old and the new node, with the roles if a promotion or demotion is involved. */
function placeText(
  resource: Primitive,
  from: SchedulerNode | null,
  to: SchedulerNode | null,
): string {
  const role = currentRole(resource);
  const { nextRole } = resource;
  const withRole = rank(role) > rank("started") || rank(nextRole) > rank("unpromoted");
  const word = ROLE_WORDS[role];
  const nextWord = ROLE_WORDS[nextRole];
  if (from === null) return withRole ? `${word} -> ${nextWord} ${to?.name}` : `${to?.name}`;
  if (to === null) return withRole ? `${word} ${from.name}` : from.name;
  if (role === nextRole) {
    const place = from === to ? from.name : `${from.name} -> ${to.name}`;
    if (!withRole) return place;
    return from === to ? `${word} ${place}` : `${place} ${word}`;
  }
  if (from === to) return `${word} -> ${nextWord} ${from.name}`;
  return `${word} ${from.name} -> ${nextWord} ${to.name}`;
}

function reasonText(action: GraphAction, source: GraphAction): string {
  if (source.reason !== null) {
    return `  due to ${source.reason}${action.runnable ? "" : " (blocked)"}`;
  }
  return action.runnable ? "" : "  blocked";
}

/** Columns only ever grow wider, as crm_simulate's do. */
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
