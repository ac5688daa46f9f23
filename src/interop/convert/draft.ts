/**
 * Builds cluster.toml during a conversion. Tables are kept in a fixed order, and each key records
 * its origin.
 */
import { parseNetwork, type TomlValue, tomlValue } from "../../config/mod.ts";
import { isPrototypeKey, printable } from "../../base/mod.ts";
import type { Account, Statement } from "./statement.ts";

/**
 * The input statements that a value comes from, or a text that explains why `hb convert` chose it.
 */
export type Origin = Statement | readonly Statement[] | string;

interface Entry {
  readonly key: string;
  readonly value: TomlValue;
  readonly origin: Origin;
}

/** The order of the tables in the file. */
const ORDER = [
  "[cluster]",
  "[[node]]",
  "[[link]]",
  "[defaults]",
  "[[tag]]",
  "[[template]]",
  "[[group]]",
  "[[clone]]",
  "[[resource]]",
  "[[location]]",
  "[[colocation]]",
  "[[order]]",
  "[fencing]",
  "[[fence]]",
  "[watchdog]",
  "[arbiter]",
  "[[ping]]",
  "[[notify]]",
  "[[run]]",
  "[log]",
  "[status]",
] as const;

export type Header = typeof ORDER[number];

/** Tables that share one namespace for their names. */
const NAMED: ReadonlySet<string> = new Set<Header>([
  "[[resource]]",
  "[[group]]",
  "[[clone]]",
  "[[template]]",
  "[[tag]]",
]);

/** The maximum length of a generated name. It leaves space for a numeric suffix. */
const MAX_NAME = 58;

/** The maximum width of a comment line, or of a line with a trailing comment. */
const WIDEST = 100;

/** An additional file that the converted cluster needs. */
export interface Attachment {
  /** The path at which the administrator installs it on each node. */
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

export class Draft {
  readonly attachments: Attachment[] = [];
  readonly #tables: Table[] = [];

  constructor(readonly account: Account) {}

  /**
   * Adds a table. A `[single]` table can occur only once, so a second call returns the existing
   * one.
   */
  table(header: Header): Table {
    const there = header.startsWith("[[") ? undefined : this.tables(header)[0];
    if (there !== undefined) return there;
    const table = new Table(header, this.account);
    this.#tables.push(table);
    return table;
  }

  tables(header: Header): readonly Table[] {
    return this.#tables.filter((table) => table.header === header);
  }

  /**
   * Returns an unused name for a resource, group, clone, template or tag, as close to `wanted` as
   * possible.
   */
  freeName(wanted: string): string {
    const plain = plainName(wanted, MAX_NAME);
    const taken = new Set(
      this.#tables.flatMap((table) => NAMED.has(table.header) ? table.get("name") ?? [] : []),
    );
    const isFree = (name: string) => name !== "" && !taken.has(name) && !isPrototypeKey(name);
    let name = plain;
    for (let number = 2; !isFree(name); number += 1) name = `${plain || "resource"}-${number}`;
    return name;
  }

  /** The text of all tables that have a key or a comment. */
  get lines(): readonly string[] {
    return this.#tables
      .toSorted((one, other) => placeOf(one) - placeOf(other))
      .flatMap((table) => table.isEmpty ? [] : [...table.lines, ""]);
  }
}

/**
 * Replaces the characters that a name cannot contain, and truncates it. The result may be empty.
 */
export const plainName = (wanted: string, longest: number): string =>
  wanted.replaceAll(/[^A-Za-z0-9_.-]+/g, "-").replace(/^[^A-Za-z0-9]+/, "")
    .slice(0, longest).replace(/[.-]+$/, "");

/**
 * Converts a netmask such as `255.255.255.0` to its prefix length. Undefined if it is not a
 * netmask.
 */
export function widthOf(netmask: string): number | undefined {
  const mask = parseNetwork(netmask)?.address;
  const bits = typeof mask === "number" ? mask.toString(2) : "";
  return bits.length === 32 ? /^(1+)0*$/.exec(bits)?.[1]?.length : undefined;
}

const placeOf = ({ header }: Table): number => ORDER.findIndex((each) => each === header);

export class Table {
  readonly #entries: Entry[] = [];
  readonly #notes: string[] = [];
  readonly #inner: Table[] = [];

  constructor(readonly header: string, readonly account: Account) {}

  /** Sets a key. A second value replaces the first, as in the source formats. */
  set(key: string, value: TomlValue, origin: Origin): this {
    for (const statement of statementsOf(origin)) this.account.carried(statement);
    const at = this.#entries.findIndex((entry) => entry.key === key);
    this.#entries.splice(at === -1 ? this.#entries.length : at, 1, { key, value, origin });
    return this;
  }

  /** Sets a key unless the value equals `usual`, which is hb's default. */
  setUnless(usual: TomlValue, key: string, value: TomlValue, statement: Statement): this {
    if (value !== usual) return this.set(key, value, statement);
    this.account.needless(statement, "this is hb's default");
    return this;
  }

  get(key: string): TomlValue | undefined {
    return this.#entries.find((entry) => entry.key === key)?.value;
  }

  /** Adds a comment above the table's keys. */
  note(text: string): this {
    this.#notes.push(text);
    return this;
  }

  /** Adds a nested table: `inner("operation")` on `[[resource]]` gives `[[resource.operation]]`. */
  inner(name: string): Table {
    const table = new Table(`[[${this.header.replaceAll(/[[\]]/g, "")}.${name}]]`, this.account);
    this.#inner.push(table);
    return table;
  }

  get isEmpty(): boolean {
    return this.#entries.length + this.#notes.length === 0 &&
      this.#inner.every((table) => table.isEmpty);
  }

  /** Renders the table. Consecutive keys with the same origin share one comment. */
  get lines(): readonly string[] {
    const words = this.#entries.map(({ origin }) => this.#wordsOf(origin));
    const isOne = words.length > 1 && words.every((each) => each === words[0]);
    return [
      ...withComment(this.header, isOne ? words[0] ?? "" : ""),
      ...this.#notes.flatMap((note) => paragraph(note)),
      ...this.#entries.flatMap(({ key, value }, at) =>
        withComment(
          `${key} = ${tomlValue(value)}`,
          isOne || words[at] === words[at - 1] ? "" : words[at] ?? "",
        )
      ),
      ...this.#inner.flatMap((table) => table.isEmpty ? [] : table.lines),
    ];
  }

  /** Describes an origin by quoting the input statements and the changes made to them. */
  #wordsOf(origin: Origin): string {
    if (typeof origin === "string") return origin;
    return statementsOf(origin)
      .flatMap((each) => [this.account.quote(each), ...this.account.changesOf(each)])
      .join("; ");
  }
}

/** Appends a comment to the line, or puts it above if the line would become too long. */
function withComment(line: string, words: string): readonly string[] {
  if (words === "") return [line];
  const behind = `${line}  ${comment(words).join(" ")}`;
  return behind.length <= WIDEST ? [behind] : [...paragraph(words), line];
}

const statementsOf = (origin: Origin): readonly Statement[] =>
  typeof origin === "string" ? [] : [origin].flat();

/**
 * Wraps text into TOML comment lines.
 *
 * @param indent the prefix of all lines except the first.
 */
export function paragraph(text: string, indent = ""): readonly string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const last = lines.at(-1);
    const fits = last !== undefined && last.length + word.length + "#  ".length <= WIDEST;
    if (fits) lines.splice(-1, 1, `${last} ${word}`);
    else lines.push(last === undefined ? word : `${indent}${word}`);
  }
  return lines.flatMap(comment);
}

/**
 * Formats text as TOML comment lines. Control characters are escaped, so input text cannot break
 * out of the comment.
 */
export const comment = (text: string): readonly string[] =>
  text.split("\n").map((line) => `# ${printable(line)}`.trimEnd());
