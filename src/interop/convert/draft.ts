/**
 * Builds cluster.toml during a conversion. Tables are kept in a fixed order, and each key records
 * its origin.
 */
import { formatTomlValue, parseIpNetwork, type TomlValue } from "../../config/mod.ts";
import { escapeUnprintable } from "../../base/mod.ts";
import { Namespace } from "./namespace.ts";
import type { SourceStatement, StatementConversionTracker } from "./statement.ts";

/**
 * The source of a value in the generated cluster.toml: the input statements that it comes from, or
 * a text that explains why `hb convert` chose it.
 */
export type ConvertedValueOrigin = SourceStatement | readonly SourceStatement[] | string;

interface Entry {
  readonly key: string;
  readonly value: TomlValue;
  readonly origin: ConvertedValueOrigin;
}

/** The order of the tables in the generated cluster.toml. */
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

export type ConfigTableHeader = typeof ORDER[number];

/** Tables that share one namespace for their names. */
const NAMED: ReadonlySet<string> = new Set<ConfigTableHeader>([
  "[[resource]]",
  "[[group]]",
  "[[clone]]",
  "[[template]]",
  "[[tag]]",
]);

/** The maximum length of a generated name. It leaves space for a numeric suffix. */
const MAX_NAME = 58;

/** The maximum width of a comment line, or of a line with a trailing comment. */
const MAX_LINE_WIDTH = 100;

/** An additional file that the converted cluster needs. */
export interface ConversionSupportFile {
  /** The path at which the administrator must install the file on each node. */
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

export class ConvertedConfigBuilder {
  readonly attachments: ConversionSupportFile[] = [];
  readonly #tables = new Map<ConfigTableHeader, ConvertedTomlTableBuilder[]>(
    ORDER.map((header) => [header, []]),
  );
  readonly #names = new Namespace();
  readonly #locationNames = new Namespace();

  constructor(readonly account: StatementConversionTracker) {}

  /**
   * Adds a table. A `[single]` table can occur only once, so a second call returns the existing
   * one.
   */
  table(header: ConfigTableHeader): ConvertedTomlTableBuilder {
    const there = header.startsWith("[[") ? undefined : this.tables(header)[0];
    if (there !== undefined) return there;
    const others = header === "[[location]]" ? this.#locationNames : null;
    const names = NAMED.has(header) ? this.#names : others;
    const table = new ConvertedTomlTableBuilder(header, this.account, names);
    this.#tables.get(header)?.push(table);
    return table;
  }

  tables(header: ConfigTableHeader): readonly ConvertedTomlTableBuilder[] {
    return [...this.#tables.get(header) ?? []];
  }

  /**
   * Returns an unused name for a resource, group, clone, template or tag, as close to `wanted` as
   * possible.
   */
  freeName(wanted: string): string {
    return this.#names.free(toValidConfigObjectName(wanted, MAX_NAME));
  }

  /** Returns a name that no location has either. */
  freeLocationName(wanted: string): string {
    return this.#locationNames.free(this.freeName(wanted));
  }

  /** The TOML lines of all tables, omitting those that have neither a key nor a comment. */
  get lines(): readonly string[] {
    return [...this.#tables.values()].flat()
      .flatMap((table) => table.isEmpty ? [] : [...table.lines, ""]);
  }
}

/**
 * Turns any text into a valid name for cluster.toml by replacing forbidden characters and
 * truncating it. The result may be empty.
 */
export const toValidConfigObjectName = (wanted: string, maxLength: number): string =>
  wanted.replaceAll(/[^A-Za-z0-9_.-]+/g, "-").replace(/^[^A-Za-z0-9]+/, "")
    .slice(0, maxLength).replace(/[.-]+$/, "");

/**
 * Converts a netmask such as `255.255.255.0` to its prefix length. Undefined if it is not a
 * netmask.
 */
export function prefixLengthOfNetmask(netmask: string): number | undefined {
  const mask = parseIpNetwork(netmask)?.address;
  const bits = typeof mask === "number" ? mask.toString(2) : "";
  return bits.length === 32 ? /^(1+)0*$/.exec(bits)?.[1]?.length : undefined;
}

export class ConvertedTomlTableBuilder {
  readonly #entries: Entry[] = [];
  readonly #notes: string[] = [];
  readonly #inner: ConvertedTomlTableBuilder[] = [];

  /** @param names records the table's name. */
  constructor(
    readonly header: string,
    readonly account: StatementConversionTracker,
    private readonly names: Namespace | null = null,
  ) {}

  /**
   * Sets a key and marks its input statements as converted. Setting a key again replaces its value,
   * as a repeated setting does in the input formats.
   */
  set(key: string, value: TomlValue, origin: ConvertedValueOrigin): this {
    for (const statement of statementsOf(origin)) this.account.carried(statement);
    if (key === "name") this.names?.add(String(value));
    const at = this.#entries.findIndex((entry) => entry.key === key);
    this.#entries.splice(at === -1 ? this.#entries.length : at, 1, { key, value, origin });
    return this;
  }

  /** Sets a key unless the value equals `usual`, which is hb's default. */
  setUnless(usual: TomlValue, key: string, value: TomlValue, statement: SourceStatement): this {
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
  inner(name: string): ConvertedTomlTableBuilder {
    const table = new ConvertedTomlTableBuilder(
      `[[${this.header.replaceAll(/[[\]]/g, "")}.${name}]]`,
      this.account,
    );
    this.#inner.push(table);
    return table;
  }

  get isEmpty(): boolean {
    return this.#entries.length + this.#notes.length === 0 &&
      this.#inner.every((table) => table.isEmpty);
  }

  /**
   * Renders the table as TOML lines. Consecutive keys that come from the same input statements
   * share one comment.
   */
  get lines(): readonly string[] {
    const words = this.#entries.map(({ origin }) => this.#describeOrigin(origin));
    const isOne = words.length > 1 && words.every((each) => each === words[0]);
    return [
      ...withComment(this.header, isOne ? words[0] ?? "" : ""),
      ...this.#notes.flatMap((note) => wrapTomlComment(note)),
      ...this.#entries.flatMap(({ key, value }, at) =>
        withComment(
          `${key} = ${formatTomlValue(value)}`,
          isOne || words[at] === words[at - 1] ? "" : words[at] ?? "",
        )
      ),
      ...this.#inner.flatMap((table) => table.isEmpty ? [] : table.lines),
    ];
  }

  /**
   * Returns the comment that explains where a value comes from. It quotes the input statements and
   * lists how the conversion changed them.
   */
  #describeOrigin(origin: ConvertedValueOrigin): string {
    if (typeof origin === "string") return origin;
    return statementsOf(origin)
      .flatMap((each) => [this.account.quote(each), ...this.account.changesOf(each)])
      .join("; ");
  }
}

/** Appends a comment to the line, or puts it above if the line would become too long. */
function withComment(line: string, words: string): readonly string[] {
  if (words === "") return [line];
  const behind = `${line}  ${tomlCommentLines(words).join(" ")}`;
  return behind.length <= MAX_LINE_WIDTH ? [behind] : [...wrapTomlComment(words), line];
}

const statementsOf = (origin: ConvertedValueOrigin): readonly SourceStatement[] =>
  typeof origin === "string" ? [] : [origin].flat();

/**
 * Wraps text into TOML comment lines.
 *
 * @param indent the prefix of all lines except the first.
 */
export function wrapTomlComment(text: string, indent = ""): readonly string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const last = lines.at(-1);
    const fits = last !== undefined && last.length + word.length + "#  ".length <= MAX_LINE_WIDTH;
    if (fits) lines.splice(-1, 1, `${last} ${word}`);
    else lines.push(last === undefined ? word : `${indent}${word}`);
  }
  return lines.flatMap(tomlCommentLines);
}

/**
 * Formats text as TOML comment lines. Control characters are escaped, so input text cannot break
 * out of the comment.
 */
export const tomlCommentLines = (text: string): readonly string[] =>
  text.split("\n").map((line) => `# ${escapeUnprintable(line)}`.trimEnd());
