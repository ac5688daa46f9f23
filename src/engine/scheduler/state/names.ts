/**
 * Names by which histories and constraints know a resource.
 *
 * All instances of an anonymous clone are alike, and histories know them by the name of what is
 * cloned. Older histories number them.
 */
import type { WorkingSet } from "./working_set.ts";
import { childrenOf, type Primitive, type Resource, topOf } from "./resource.ts";

export class HistoryNames {
  /** All ids, and all names in histories. */
  readonly #known = new Set<string>();

  constructor({ resources }: WorkingSet) {
    for (const resource of resources) this.#note(resource);
  }

  #note(resource: Resource): void {
    this.#known.add(resource.id);
    const recorded = recordedName(resource);
    if (recorded !== null) this.#known.add(recorded);
    for (const child of childrenOf(resource)) this.#note(child);
  }

  /** The name that a new history of the resource gets. */
  newName(resource: Primitive): string {
    if (resource.unique) return resource.id;
    return (resource.orphan ? recordedName(resource) : null) ?? resource.baseId;
  }

  /** The name that people are shown. An instance has its own name until its clone has a history. */
  shownName(resource: Primitive): string {
    const preferred = this.newName(resource);
    return this.#known.has(preferred) ? preferred : recordedName(resource) ?? resource.id;
  }
}

/** The name in histories, where it is not the id. null: there is no other name. */
export function recordedName(resource: Resource): string | null {
  if (resource.kind !== "primitive") return null;
  if (resource.recordedAs !== null) return resource.recordedAs;
  if (resource.unique || resource.baseId === resource.id) return null;
  for (const fact of resource.facts.values()) {
    if (fact.resource === resource.baseId) return resource.baseId;
  }
  return null;
}

/**
 * The resource that a constraint means by an id. The id of what is cloned stands for its clone, but
 * only once there is a history by that name: before that, Pacemaker does not find it and ignores
 * the constraint. Source: pcmk__find_constraint_resource.
 */
export function constraintResource(working: WorkingSet, id: string): Resource | null {
  const named = working.byId.get(id);
  if (named !== undefined) return named;
  const instance = working.byId.get(`${id}:0`);
  if (instance === undefined) return null;
  const top = topOf(instance);
  return anyRecordedAs(top, id) ? top : null;
}

const anyRecordedAs = (resource: Resource, id: string): boolean =>
  resource.kind === "primitive"
    ? (recordedName(resource) ?? resource.id) === id
    : childrenOf(resource).some((child) => anyRecordedAs(child, id));
