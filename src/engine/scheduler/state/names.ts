/**
 * Maps resources to the names that operation histories and constraints use for them.
 *
 * A history records every instance of an anonymous clone under the primitive's id, such as `rsc`.
 * Older histories add an instance number, as in `rsc:0`.
 */
import type { WorkingSet } from "./working_set.ts";
import { childrenOf, type Primitive, type Resource, topLevelResourceOf } from "./resource.ts";

export class OperationHistoryNameIndex {
  /** Every resource id, plus every alias of a resource that appears in an operation history. */
  readonly #known = new Set<string>();

  constructor({ resources }: WorkingSet) {
    for (const resource of resources) this.#note(resource);
  }

  #note(resource: Resource): void {
    this.#known.add(resource.id);
    const recorded = resourceAliasInOperationHistory(resource);
    if (recorded !== null) this.#known.add(recorded);
    for (const child of childrenOf(resource)) this.#note(child);
  }

  /** Returns the resource name to use when a new operation history is created for this resource. */
  newName(resource: Primitive): string {
    if (resource.unique) return resource.id;
    return (resource.orphan ? resourceAliasInOperationHistory(resource) : null) ?? resource.baseId;
  }

  /**
   * Returns the resource's name for display. An anonymous clone instance is shown as `rsc` if an
   * operation history already uses that name. Otherwise it is shown with its number, as in `rsc:0`.
   */
  shownName(resource: Primitive): string {
    const preferred = this.newName(resource);
    return this.#known.has(preferred)
      ? preferred
      : resourceAliasInOperationHistory(resource) ?? resource.id;
  }
}

/**
 * Returns the resource's name in operation histories if it differs from the resource's id.
 * Otherwise returns null.
 */
export function resourceAliasInOperationHistory(resource: Resource): string | null {
  if (resource.kind !== "primitive") return null;
  if (resource.recordedAs !== null) return resource.recordedAs;
  if (resource.unique || resource.baseId === resource.id) return null;
  for (const fact of resource.facts.values()) {
    if (fact.resource === resource.baseId) return resource.baseId;
  }
  return null;
}

/**
 * Finds the resource that a constraint refers to. Source: pcmk__find_constraint_resource.
 *
 * A constraint may name the primitive inside a clone. If that name appears in an operation history,
 * this returns the clone. If not, it returns null, because Pacemaker ignores such a constraint.
 */
export function findConstraintResource(working: WorkingSet, id: string): Resource | null {
  const named = working.byId.get(id);
  if (named !== undefined) return named;
  const instance = working.byId.get(`${id}:0`);
  if (instance === undefined) return null;
  const top = topLevelResourceOf(instance);
  return anyRecordedAs(top, id) ? top : null;
}

const anyRecordedAs = (resource: Resource, id: string): boolean =>
  resource.kind === "primitive"
    ? (resourceAliasInOperationHistory(resource) ?? resource.id) === id
    : childrenOf(resource).some((child) => anyRecordedAs(child, id));
