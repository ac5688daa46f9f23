/**
 * Holds a generated cluster.toml as separate tables, so that a command can edit an *excerpt*: a
 * small cluster.toml with the settings, and only the objects that the command concerns.
 *
 * The text must have the converter's layout, in which a blank line separates two tables.
 */
import type { TomlValue } from "../../../config/mod.ts";
import { asTomlTables, parseTomlRootTable } from "../edit/edited_file.ts";

const CONSTRAINTS = ["location", "colocation", "order"];
/** The kinds of tables whose number grows with the resources. All others are *settings*. */
const OBJECTS = ["resource", "group", "clone", ...CONSTRAINTS];
/** The keys whose values are NAME, NAME:ROLE or NAME:ACTION. */
const REFERENCES = ["resource", "with", "first", "then", "sets", "resources", "members", "of"];

/** A top-level table, with its comments and nested tables. */
interface Table {
  readonly kind: string;
  readonly text: string;
}

interface Named extends Table {
  readonly name: string;
  /** The objects that it refers to. */
  readonly uses: readonly string[];
}

const HEADER = String.raw`(?:#.*\n)*\[\[?(\w+)\]`;
const TABLE = new RegExp(String.raw`(?:^|\n\n)(${HEADER}[^]*?)(?=\n\n${HEADER}|$)`, "g");

const tablesOf = (text: string): readonly Table[] =>
  [...text.trimEnd().matchAll(TABLE)].map(([, text = "", kind = ""]) => ({ kind, text }));

const textOf = (tables: readonly Table[]): string =>
  `${tables.map(({ text }) => text).join("\n\n")}\n`;

function referencesIn(value: TomlValue | undefined): readonly string[] {
  if (Array.isArray(value)) return value.flatMap(referencesIn);
  if (typeof value !== "object") return typeof value === "string" ? [value.replace(/:.*/, "")] : [];
  return Object.entries(value).flatMap(([key, one]) =>
    REFERENCES.includes(key) ? referencesIn(one) : []
  );
}

function named({ kind, text }: Table): Named {
  const [table = {}] = asTomlTables(parseTomlRootTable(text)[kind]);
  return { kind, text, name: String(table["name"] ?? ""), uses: referencesIn(table) };
}

const isObject = ({ kind }: Table): boolean => OBJECTS.includes(kind);

export class TableIndex {
  /** The kinds of the file's tables in order, with the number of tables of each. */
  readonly #kinds = new Map<string, number>();
  #settings: readonly Table[] = [];
  /** The objects that settings, such as tags, refer to. */
  #pinned: readonly string[] = [];
  /** `rank` orders the objects of one kind. */
  readonly #objects = new Map<string, Named & { readonly rank: number }>();
  /** The names of the objects that refer to each name. */
  readonly #users = new Map<string, Set<string>>();
  #nextRank = 0;

  /** Returns null if the index could not reproduce the text. */
  static of(text: string): TableIndex | null {
    const index = new TableIndex();
    return index.replace("", text) && index.text === text ? index : null;
  }

  get text(): string {
    return this.#render(this.#objects.keys());
  }

  has(name: string): boolean {
    return this.#objects.has(name);
  }

  /**
   * Returns the excerpt with the given objects, their groups and clones, and all members of those.
   * @param constraints selects the constraints that name `some` of these objects, or `only` these.
   */
  excerpt(names: readonly string[], constraints: "some" | "only"): string {
    const family = new Set([...names, ...this.#pinned].filter((name) => this.has(name)));
    this.#addRelatives(family);
    const chosen = new Set(family);
    for (const name of family) {
      for (const user of this.#users.get(name) ?? []) {
        const uses = this.#objects.get(user)?.uses ?? [];
        if (constraints === "some" || uses.every((one) => family.has(one))) chosen.add(user);
      }
    }
    this.#addRelatives(chosen);
    return this.#render(chosen);
  }

  /**
   * Replaces an excerpt by its edited text. Returns false, and changes nothing, if the name of an
   * edited object is missing or not unique in the file.
   */
  replace(excerpt: string, edited: string): boolean {
    const [before, after] = [tablesOf(excerpt), tablesOf(edited)];
    const [old, current] = [before, after].map((all) => new Set(all.map(({ text }) => text)));
    const gone = before.filter(({ text }) => !current?.has(text));
    const fresh = after.filter(({ text }) => !old?.has(text));
    const removed = new Set(gone.filter(isObject).map((table) => named(table).name));
    const added = new Map(fresh.filter(isObject).map(named).map((one) => [one.name, one]));
    const isTaken = added.keys().some((name) => this.has(name) && !removed.has(name));
    if (isTaken || added.has("") || added.size < fresh.filter(isObject).length) return false;

    // A kind that loses its last table loses its position, unless that table was only edited.
    for (const { kind } of gone) this.#kinds.set(kind, (this.#kinds.get(kind) ?? 0) - 1);
    for (const name of removed) {
      const { kind = "", uses = [] } = this.#objects.get(name) ?? {};
      for (const used of uses) this.#users.get(used)?.delete(name);
      if (added.has(name)) continue;
      this.#objects.delete(name);
      const isEdited = added.values().some((one) => one.kind === kind && removed.has(one.name));
      if (this.#kinds.get(kind) === 0 && !isEdited) this.#kinds.delete(kind);
    }
    for (const { kind } of fresh) this.#kinds.set(kind, (this.#kinds.get(kind) ?? 0) + 1);
    for (const [kind, count] of this.#kinds) if (count === 0) this.#kinds.delete(kind);
    for (const [name, one] of added) {
      this.#objects.set(name, { ...one, rank: this.#objects.get(name)?.rank ?? this.#nextRank++ });
      for (const used of one.uses) {
        this.#users.set(used, (this.#users.get(used) ?? new Set()).add(name));
      }
    }
    if (![...gone, ...fresh].every(isObject)) {
      this.#settings = after.filter((table) => !isObject(table));
      this.#pinned = this.#settings.flatMap((table) => named(table).uses);
    }
    return true;
  }

  /** Adds what the objects refer to, their groups and clones, and a constraint's further parts. */
  #addRelatives(names: Set<string>): void {
    for (const name of names) {
      const [, id = name, part = 1] = /^(.*)\.part(\d+)$/.exec(name) ?? [];
      const containers = [...this.#users.get(name) ?? []]
        .filter((user) => !CONSTRAINTS.includes(this.#objects.get(user)?.kind ?? ""));
      const uses = this.#objects.get(name)?.uses ?? [];
      for (const one of [...uses, ...containers, `${id}.part${Number(part) + 1}`]) {
        if (this.has(one)) names.add(one);
      }
    }
  }

  #render(names: Iterable<string>): string {
    const objects = [...names].flatMap((name) => this.#objects.get(name) ?? [])
      .sort((one, other) => one.rank - other.rank);
    const byKind = Map.groupBy([...this.#settings, ...objects], ({ kind }) => kind);
    return textOf([...this.#kinds.keys()].flatMap((kind) => byKind.get(kind) ?? []));
  }
}
