/**
 * Holds the text of cluster.toml while a list of changes is applied. Only the final text must be
 * valid.
 */
import {
  addConfigObject,
  type ConfigTextTransform,
  listConfigObjects,
  readTomlValue,
  removeConfigObject,
  setTomlValue,
  tomlSpansOf,
  type TomlTable,
  type TomlValue,
  unsetTomlValue,
} from "../../../config/mod.ts";
import { formatSpellingSuggestion } from "../../../base/mod.ts";
import { tomlCommentLines } from "../draft.ts";
import type { PacemakerNode } from "../pacemaker/nodes.ts";
import { CibChangeError } from "./cib_change_error.ts";

export type ConfigObjectEntry = ReturnType<typeof listConfigObjects>[number];
type Kind = ConfigObjectEntry["kind"];
type ResourceLike = ConfigObjectEntry & { readonly kind: "resource" | "group" | "clone" };
type Value = TomlValue | undefined;

export const isTomlTable = (value: Value): value is TomlTable =>
  typeof value === "object" && !Array.isArray(value);
export const asTomlTable = (value: Value): TomlTable => isTomlTable(value) ? value : {};
export const asTomlTables = (value: Value): readonly TomlTable[] =>
  Array.isArray(value) ? value.filter(isTomlTable) : [];
export const asTomlStringList = (value: Value): readonly string[] =>
  Array.isArray(value) ? value.map(String) : [];
export const omitKeys = (table: TomlTable, keys: readonly string[]): TomlTable =>
  Object.fromEntries(Object.entries(table).filter(([key]) => !keys.includes(key)));

export function parseTomlRootTable(text: string): TomlTable {
  const root = readTomlValue(text, []);
  if (!isTomlTable(root)) throw new CibChangeError("the configuration is not valid TOML");
  return root;
}

/**
 * Returns the table's name without its `.partN` suffix. A CIB object that needs several TOML tables
 * is stored under the names ID, ID.part2, ID.part3 and so on.
 */
const idOf = ({ name }: ConfigObjectEntry): string => name.replace(/\.part\d+$/, "");

export class ClusterTomlEditBuffer {
  readonly notes: Set<string> = new Set();
  #text: string;
  #entries: readonly ConfigObjectEntry[] | undefined;
  #root: TomlTable | undefined;

  constructor(text: string) {
    this.#text = text;
  }

  get text(): string {
    return this.#text;
  }

  get isReadable(): boolean {
    const root = this.#root ?? readTomlValue(this.#text, []);
    if (isTomlTable(root)) this.#root = root;
    return this.#root !== undefined;
  }

  get root(): TomlTable {
    return this.#root ??= parseTomlRootTable(this.#text);
  }

  /**
   * Adds a message for the administrator, such as a way in which hb behaves differently from
   * Pacemaker.
   */
  note(text: string): void {
    this.notes.add(text);
  }

  apply(edit: ConfigTextTransform): void {
    const edited = edit(this.#text);
    if (!edited.ok) throw new CibChangeError(edited.problem);
    this.#replaceText(edited.value);
  }

  #replaceText(text: string): void {
    if (text === this.#text) return;
    [this.#text, this.#entries, this.#root] = [text, undefined, undefined];
  }

  set(path: readonly string[], value: TomlValue): void {
    this.apply(setTomlValue(path, value));
  }

  unset(path: readonly string[]): void {
    this.apply(unsetTomlValue(path));
  }

  update({ path }: ConfigObjectEntry, table: TomlTable): void {
    this.apply(setTomlValue(path, table));
  }

  /** Adds a TOML table. If a table of the same kind and name exists, it is replaced. */
  put(kind: Kind, table: TomlTable): void {
    const current = this.entries(kind).find(({ name }) => name === table["name"]);
    if (current === undefined) this.apply(addConfigObject(kind, table));
    else this.update(current, table);
  }

  putParts(kind: Kind, id: string, tables: readonly TomlTable[]): void {
    const named = tables.map((table, at) => ({ ...table, name: at ? `${id}.part${at + 1}` : id }));
    for (const { name } of this.parts(kind, id)) {
      if (!named.some((table) => table.name === name)) this.apply(removeConfigObject(name, [kind]));
    }
    for (const table of named) this.put(kind, table);
  }

  /** Writes a comment above the name of an object, unless that comment is already there. */
  describe(id: string, description: string): void {
    const wanted = `${this.find(id)?.path},name`;
    const span = tomlSpansOf(this.#text)?.find(({ path }) => path?.join() === wanted);
    const before = this.#text.slice(0, this.#text.lastIndexOf("\n", span?.range[0] ?? 0) + 1);
    const ending = before.endsWith("\r\n") ? "\r\n" : "\n";
    const lines = tomlCommentLines(description).map((line) => line + ending).join("");
    if (!before.endsWith(lines)) {
      this.#replaceText(before + lines + this.#text.slice(before.length));
    }
  }

  entries(...kinds: readonly Kind[]): readonly ConfigObjectEntry[] {
    this.#entries ??= listConfigObjects(this.#text);
    return this.#entries.filter(({ kind }) => kinds.length === 0 || kinds.includes(kind));
  }

  ids(kind: Kind): readonly string[] {
    return [...new Set(this.entries(kind).map(idOf))];
  }

  parts(kind: Kind, id: string): readonly ConfigObjectEntry[] {
    return this.entries(kind).filter((entry) => entry.name === id || idOf(entry) === id);
  }

  find(id: string): ConfigObjectEntry | undefined {
    return this.entries().find(({ name }) => name === id);
  }

  resourceLike(id: string): ResourceLike {
    const all = this.entries("resource", "group", "clone") as readonly ResourceLike[];
    const found = all.find(({ name }) => name === id);
    if (found !== undefined) return found;
    throw new CibChangeError(
      this.find(id)?.kind === "fence"
        ? `${id} is a fence device, which is not a resource in hb`
        : `there is no resource, group or clone ${id}${
          formatSpellingSuggestion(id, all.map(({ name }) => name))
        }`,
    );
  }

  primitive(id: string): ConfigObjectEntry {
    const found = this.resourceLike(id);
    if (found.kind === "resource") return found;
    throw new CibChangeError(`${id} is a ${found.kind}; name one of its resources`);
  }

  /**
   * Returns the clone that contains the resource or group `id`, if any. For a member of a group,
   * this is the clone of that group.
   */
  cloneAround(id: string): ConfigObjectEntry | undefined {
    const group = this.entries("group").find(({ table }) =>
      asTomlStringList(table["members"]).includes(id)
    );
    return this.entries("clone").find(({ table }) => table["of"] === (group?.name ?? id));
  }

  get nodes(): readonly PacemakerNode[] {
    return asTomlTables(this.root["node"]).map(({ name, attributes }, index) => ({
      id: String(index + 1),
      name: String(name),
      element: { name: "node", attributes: {}, children: [] },
      attributes: new Map(
        Object.entries(asTomlTable(attributes)).map(([key, one]) => [key, `${one}`]),
      ),
    }));
  }

  /** Returns `name` if a node has exactly that name, and throws otherwise. */
  node(name: string): string {
    const names = this.nodes.map((node) => node.name);
    if (names.includes(name)) return name;
    throw new CibChangeError(`there is no node ${name}; the nodes are ${names.join(", ")}`);
  }
}
