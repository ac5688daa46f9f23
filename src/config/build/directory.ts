/** The names in a draft: what each stands for, and which group, clone or template it belongs to. */
import { suggestion } from "../../base/mod.ts";
import type { CloneDraft, GroupDraft } from "../schema/resource_schema.ts";
import type { Draft } from "../schema/cluster_schema.ts";
import type { Path } from "../toml/tree.ts";
import { completeResource, type WholeResource } from "./templates.ts";

export const KINDS = ["resource", "group", "clone", "template", "tag"] as const;

/** Kinds of tables whose names may not collide. */
export type NamedKind = typeof KINDS[number];

export class Directory {
  /** In the file's order, each with the keys of its template; undefined: it was refused. */
  readonly resources: readonly (WholeResource | undefined)[];
  /** Names of nodes. */
  readonly nodes: readonly string[];
  /** False: a node's name was refused, so a missing name may be that one. */
  readonly knowsAllNodes: boolean;
  /** The same for resources, groups, clones, templates and tags. */
  readonly knowsAllNames: boolean;
  readonly #witnesses: ReadonlySet<string>;
  readonly #byName = new Map<string, WholeResource>();
  readonly #clones = new Map<string, CloneDraft>();
  readonly #kinds = new Map<string, NamedKind>();
  readonly #paths = new Map<string, Path>();
  readonly #groupOf = new Map<string, GroupDraft>();
  readonly #cloneOf = new Map<string, CloneDraft>();
  readonly #membersOf = new Map<string, readonly string[]>();

  constructor(draft: Draft) {
    const templates = draft.template ?? [];
    this.resources = (draft.resource ?? []).map((each) =>
      each && completeResource(each, templates)
    );
    this.nodes = namesIn(draft.node);
    this.knowsAllNodes = this.nodes.length === draft.node?.length;
    this.#witnesses = new Set(namesIn(draft.node?.filter((each) => each?.witness === true)));
    const named = KINDS.map((kind) => [kind, namesIn(draft[kind])] as const);
    this.knowsAllNames = named.every(([kind, names]) => names.length === draft[kind]?.length);
    for (const [kind, names] of named) {
      for (const name of names) if (!this.#kinds.has(name)) this.#kinds.set(name, kind);
    }
    for (const kind of KINDS) {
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

  /** Why there is no node of that name; null: there is one, or may be. */
  whyNoNode(name: string): string | null {
    const { nodes } = this;
    return !this.knowsAllNodes || nodes.includes(name)
      ? null
      : `there is no such node; the nodes are ${nodes.join(", ")}${suggestion(name, nodes)}`;
  }

  /** Whether this node votes and runs nothing. */
  isWitness(node: string): boolean {
    return this.#witnesses.has(node);
  }

  kindOf(name: string): NamedKind | null {
    return this.#kinds.get(name) ?? null;
  }

  /** Its table in the file. */
  pathOf(name: string): Path {
    return this.#paths.get(name) ?? [];
  }

  /** The unit that it is a part of: its clone, else its group, else itself. */
  unitOf(name: string): string {
    return this.cloneAround(name)?.name ?? this.#groupOf.get(name)?.name ?? name;
  }

  /** Every name of these kinds. */
  namesOf(...kinds: readonly NamedKind[]): readonly string[] {
    return [...this.#kinds].flatMap(([name, kind]) => kinds.includes(kind) ? [name] : []);
  }

  resource(name: string): WholeResource | undefined {
    return this.#byName.get(name);
  }

  /** The members of a group, tag or template; empty for other kinds. */
  membersOf(name: string): readonly string[] {
    return this.#membersOf.get(name) ?? [];
  }

  groupOf(resource: string): GroupDraft | undefined {
    return this.#groupOf.get(resource);
  }

  /** The clone that has it, by itself or with its group. */
  cloneAround(name: string): CloneDraft | undefined {
    const group = this.#groupOf.get(name)?.name;
    return this.#cloneOf.get(name) ?? (group === undefined ? undefined : this.#cloneOf.get(group));
  }

  /** The units that a constraint on `name` applies to: of a tag or template each resource. */
  targetsOf(name: string): readonly string[] {
    const kind = this.kindOf(name);
    const meant = kind === "tag" || kind === "template" ? this.membersOf(name) : [name];
    return [...new Set(meant.map((each) => this.cloneAround(each)?.name ?? each))];
  }

  /** Whether it is a promotable clone, or in one. */
  isPromotable(name: string): boolean {
    const clone = this.cloneNamed(name) ?? this.cloneAround(name);
    return clone?.promotable === true;
  }

  cloneNamed(name: string): CloneDraft | undefined {
    return this.#clones.get(name);
  }

  /** The resources that run when `name` does, in their order. */
  primitivesOf(name: string): readonly string[] {
    const of = this.cloneNamed(name)?.of ?? name;
    return this.kindOf(of) === "group" ? this.membersOf(of) : [of];
  }
}

const namesIn = (list: readonly ({ name?: string | undefined } | undefined)[] | undefined) =>
  (list ?? []).flatMap((each) => each?.name ?? []);

/** The entries that were not refused. */
const present = <Value>(list: readonly (Value | undefined)[] | undefined): readonly Value[] =>
  (list ?? []).filter((each) => each !== undefined);
