/** The names that a constraint may use: resources, clone instances, templates and tags. */
import { stripInstanceSuffix } from "../../../model/mod.ts";
import { childElementsNamed, descendantsOf, elementAtPath, type XmlElement } from "../element.ts";

const idOf = ({ attributes }: XmlElement): string => attributes["id"] ?? "";

export class ConstraintResourceIdResolver {
  /** The resources that are in no group or clone. Only they can match an `rsc-pattern`. */
  readonly topLevel: readonly string[];
  readonly #resources = new Map<string, string>();
  /** The ids inside clones, which a constraint can name with an instance number. */
  readonly #cloned = new Set<string>();
  readonly #lists = new Map<string, string[]>();

  /** `recorded` has the ids in the operation history, including those of removed resources. */
  constructor(
    configuration: XmlElement,
    { primitives }: { readonly primitives: ReadonlyMap<string, unknown> },
    recorded: ReadonlySet<string>,
  ) {
    // The reader has dropped invalid primitives, and the groups and clones that this left empty.
    const exists = (element: XmlElement): boolean =>
      element.name === "primitive"
        ? primitives.has(idOf(element))
        : "id" in element.attributes && element.name !== "template" &&
          element.children.some(exists);
    const units = elementAtPath(configuration, "resources")?.children.filter(exists) ?? [];
    this.topLevel = units.map(idOf);
    for (const id of recorded) this.#resources.set(id, id);
    for (const unit of units) {
      const isClone = unit.name === "clone" || unit.name === "master";
      for (const element of [unit, ...descendantsOf(unit)].filter(exists)) {
        const id = idOf(element);
        if (element === unit || !isClone) this.#resources.set(id, id);
        else {
          this.#cloned.add(id);
          if (!primitives.has(id)) this.#resources.delete(id);
          else if (recorded.has(id)) this.#resources.set(id, idOf(unit));
        }
        this.#list(element.attributes["template"], id);
      }
    }
    for (const tag of childElementsNamed(elementAtPath(configuration, "tags"), "tag")) {
      for (const member of childElementsNamed(tag, "obj_ref")) this.#list(idOf(tag), idOf(member));
    }
  }

  #list(name: string | undefined, id: string): void {
    if (name === undefined) return;
    const ids = this.#lists.get(name) ?? [];
    if (!ids.includes(id)) ids.push(id);
    this.#lists.set(name, ids);
  }

  /** A cloned primitive without an instance number stands for its clone, once it has a history. */
  resource(name = ""): string | null {
    const base = stripInstanceSuffix(name);
    return this.#resources.get(name) ?? (base !== name && this.#cloned.has(base) ? name : null);
  }

  /** The members of a template or tag, with null for each that is no resource. Null if it has none. */
  expand(name = ""): readonly (string | null)[] | null {
    return this.#lists.get(name)?.map((id) => this.resource(id)) ?? null;
  }
}
