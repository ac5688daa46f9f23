/**
 * Resolves the ids that constraints refer to: resources, and templates and tags, which expand to
 * several resources.
 */
import { stripInstanceSuffix } from "../../../model/mod.ts";
import { childElementsNamed, firstChildElementNamed, type XmlElement } from "../element.ts";
import type { SchedulerResourceInput } from "../../../engine/scheduler/mod.ts";
import type { CibResources } from "../resource.ts";

export class ConstraintResourceIdResolver {
  readonly #known = new Map<string, string>();
  readonly #cloned = new Set<string>();
  readonly #expansions = new Map<string, readonly string[]>();
  readonly topLevel: readonly string[];

  /**
   * Indexes the resources, templates and tags that the CIB's constraints can refer to.
   *
   * @param recorded the resource ids that appear in the CIB's operation history.
   */
  constructor(
    configuration: XmlElement,
    { inputs, primitives, derived }: CibResources,
    recorded: ReadonlySet<string>,
  ) {
    this.topLevel = inputs.map(({ id }) => id);
    for (const input of inputs) this.#note(input);
    for (const [id, { clone }] of primitives) {
      if (clone === null) continue;
      this.#cloned.add(id);
      // A constraint may name the primitive inside an anonymous clone, and then applies to the
      // clone. Pacemaker allows this only if the primitive appears in a node's operation history.
      if (!clone.unique && recorded.has(id)) this.#known.set(id, clone.id);
    }
    for (const id of recorded) {
      if (!this.#known.has(id) && !this.#cloned.has(stripInstanceSuffix(id))) {
        this.#known.set(id, id);
      }
    }
    for (const tag of childElementsNamed(firstChildElementNamed(configuration, "tags"), "tag")) {
      const ids = childElementsNamed(tag, "obj_ref").flatMap(({ attributes }) =>
        attributes["id"] ?? []
      );
      const { id } = tag.attributes;
      if (id !== undefined && ids.length > 0) {
        this.#expansions.set(id, [...new Set([...this.#expansions.get(id) ?? [], ...ids])]);
      }
    }
    for (const [id, ids] of derived) {
      if (ids.length > 0) this.#expansions.set(id, ids);
      else this.#expansions.delete(id);
    }
  }

  #note(input: SchedulerResourceInput): void {
    this.#known.set(input.id, input.id);
    if (input.kind === "group") {
      for (const member of input.members) this.#known.set(member.id, member.id);
    }
    if (input.kind === "clone") {
      const { child } = input;
      this.#cloned.add(child.id);
      if (child.kind === "group") {
        for (const member of child.members) this.#cloned.add(member.id);
      }
    }
  }

  /** Returns the id of the resource that `name` refers to, or null if there is none. */
  resource(name: string | undefined): string | null {
    if (name === undefined) return null;
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    const base = stripInstanceSuffix(name);
    return base !== name && this.#cloned.has(base) ? name : null;
  }

  /** Returns the ids that a template or tag expands to, or null if `name` is neither. */
  expand(name: string | undefined): readonly string[] | null {
    return name === undefined ? null : this.#expansions.get(name) ?? null;
  }
}
