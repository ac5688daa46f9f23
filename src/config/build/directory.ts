/**
 * An index of the names in a parsed cluster.toml: the kind of each object, and the group, clone or
 * template that it belongs to.
 */
import { formatSpellingSuggestion } from "../../base/mod.ts";
import type { ParsedCloneTable, ParsedGroupTable } from "../schema/resource_schema.ts";
import type { ParsedConfigTables } from "../schema/cluster_schema.ts";
import type { TomlPath } from "../toml/tree.ts";
import { mergeWithTemplate, type ResourceMergedWithTemplate } from "./templates.ts";

export const RESOURCE_NAMESPACE_KINDS = ["resource", "group", "clone", "template", "tag"] as const;

/** The kinds of tables in cluster.toml whose names must all differ from each other. */
export type ResourceNamespaceKind = typeof RESOURCE_NAMESPACE_KINDS[number];

export class ConfigNameIndex {
  /** The resources in file order, each merged with its template. An invalid entry is undefined. */
  readonly resources: readonly (ResourceMergedWithTemplate | undefined)[];
  /** The valid node names. */
  readonly nodes: readonly string[];
  /**
   * False if any [[node]] table has an invalid name. A reference to an unknown node then causes no
   * error, because it may be meant for the invalidly named node.
   */
  readonly knowsAllNodes: boolean;
  /**
   * False if a resource, group, clone, template or tag has an invalid name. References to unknown
   * names then cause no error, because they may be meant for the invalidly named object.
   */
  readonly knowsAllNames: boolean;
  readonly #witnesses: ReadonlySet<string>;
  readonly #byName = new Map<string, ResourceMergedWithTemplate>();
  readonly #clones = new Map<string, ParsedCloneTable>();
  readonly #kinds = new Map<string, ResourceNamespaceKind>();
  readonly #paths = new Map<string, TomlPath>();
  readonly #groupOf = new Map<string, ParsedGroupTable>();
  readonly #cloneOf = new Map<string, ParsedCloneTable>();
  readonly #membersOf = new Map<string, readonly string[]>();

  constructor(draft: ParsedConfigTables) {
    const templates = draft.template ?? [];
    this.resources = (draft.resource ?? []).map((each) =>
      each && mergeWithTemplate(each, templates)
    );
    this.nodes = namesIn(draft.node);
    this.knowsAllNodes = this.nodes.length === draft.node?.length;
    this.#witnesses = new Set(namesIn(draft.node?.filter((each) => each?.witness === true)));
    const named = RESOURCE_NAMESPACE_KINDS.map((kind) => [kind, namesIn(draft[kind])] as const);
    this.knowsAllNames = named.every(([kind, names]) => names.length === draft[kind]?.length);
    for (const [kind, names] of named) {
      for (const name of names) if (!this.#kinds.has(name)) this.#kinds.set(name, kind);
    }
    for (const kind of RESOURCE_NAMESPACE_KINDS) {
      (draft[kind] ?? []).forEach((each, index) => {
        if (each?.name !== undefined) this.#paths.set(each.name, [kind, index]);
      });
    }
    for (const group of present(draft.group)) {
      const members = present(group.members);
      if (group.name !== undefined) this.#membersOf.set(group.name, members);
      for (const name of members) if (!this.#groupOf.has(name)) this.#groupOf.set(name, group);
    }
    for (const clone of present(draft.clone)) {
      if (clone.name !== undefined) this.#clones.set(clone.name, clone);
      if (clone.of !== undefined && !this.#cloneOf.has(clone.of)) {
        this.#cloneOf.set(clone.of, clone);
      }
    }
    for (const tag of present(draft.tag)) {
      if (tag.name !== undefined) this.#membersOf.set(tag.name, present(tag.members));
    }
    for (const { name } of present(draft.template)) {
      const users = this.resources.filter((each) => each?.template === name);
      if (name !== undefined) this.#membersOf.set(name, namesIn(users));
    }
    for (const resource of present(this.resources)) {
      if (resource.name !== undefined) this.#byName.set(resource.name, resource);
    }
  }

  /**
   * Returns an error message if no node has this name. Returns null if the node exists, or if the
   * node list is incomplete because some [[node]] has an invalid name.
   */
  explainUnknownNode(name: string): string | null {
    const { nodes } = this;
    return !this.knowsAllNodes || nodes.includes(name)
      ? null
      : `there is no such node; the nodes are ${nodes.join(", ")}${
        formatSpellingSuggestion(name, nodes)
      }`;
  }

  /** Returns true if the node is a witness, which votes but runs no resources. */
  isWitness(node: string): boolean {
    return this.#witnesses.has(node);
  }

  kindOf(name: string): ResourceNamespaceKind | null {
    return this.#kinds.get(name) ?? null;
  }

  /** Returns the path of the table that defines the named object. */
  pathOf(name: string): TomlPath {
    return this.#paths.get(name) ?? [];
  }

  /**
   * Returns the name of the outermost clone or group that contains the named object. If there is
   * none, it returns the given name.
   */
  unitOf(name: string): string {
    return this.enclosingClone(name)?.name ?? this.#groupOf.get(name)?.name ?? name;
  }

  /** Returns the names of all objects of the given kinds. */
  namesOf(...kinds: readonly ResourceNamespaceKind[]): readonly string[] {
    return [...this.#kinds].flatMap(([name, kind]) => kinds.includes(kind) ? [name] : []);
  }

  resource(name: string): ResourceMergedWithTemplate | undefined {
    return this.#byName.get(name);
  }

  /**
   * Returns the members of a group or tag, or the resources that use a template. The list is empty
   * for any other name.
   */
  membersOf(name: string): readonly string[] {
    return this.#membersOf.get(name) ?? [];
  }

  groupOf(resource: string): ParsedGroupTable | undefined {
    return this.#groupOf.get(resource);
  }

  /** Returns the clone that contains the named object, directly or through its group. */
  enclosingClone(name: string): ParsedCloneTable | undefined {
    const group = this.#groupOf.get(name)?.name;
    return this.#cloneOf.get(name) ?? (group === undefined ? undefined : this.#cloneOf.get(group));
  }

  /**
   * Returns the resources, groups and clones that a constraint on `name` applies to. A tag stands
   * for its members, and a template for the resources that use it. Anything inside a clone stands
   * for that clone.
   */
  targetsOf(name: string): readonly string[] {
    const kind = this.kindOf(name);
    const meant = kind === "tag" || kind === "template" ? this.membersOf(name) : [name];
    return [...new Set(meant.map((each) => this.enclosingClone(each)?.name ?? each))];
  }

  /** Returns true if the named object is a promotable clone or belongs to one. */
  isPromotable(name: string): boolean {
    const clone = this.cloneNamed(name) ?? this.enclosingClone(name);
    return clone?.promotable === true;
  }

  cloneNamed(name: string): ParsedCloneTable | undefined {
    return this.#clones.get(name);
  }

  /**
   * Returns the primitive resources that make up the named resource, group or clone, in start
   * order.
   */
  primitivesOf(name: string): readonly string[] {
    const of = this.cloneNamed(name)?.of ?? name;
    return this.kindOf(of) === "group" ? this.membersOf(of) : [of];
  }
}

const namesIn = (list: readonly ({ name?: string | undefined } | undefined)[] | undefined) =>
  (list ?? []).flatMap((each) => each?.name ?? []);

/** Returns a parsed list without its invalid (undefined) items. */
const present = <Value>(list: readonly (Value | undefined)[] | undefined): readonly Value[] =>
  (list ?? []).filter((each) => each !== undefined);
