/**
 * Wraps a CIB's `<configuration>` and records what the conversion does with each XML attribute, so
 * that no setting is dropped silently. Each attribute is tracked as one `SourceStatement`.
 */
import {
  childElementsNamed,
  CibReadContext,
  descendantsOf,
  firstChildElementNamed,
  nvpairElementsOf,
  sortedNvSets,
  type XmlElement,
  type XmlPosition,
} from "../../cib/mod.ts";
import type { TomlValue } from "../../../config/mod.ts";
import { findSecretsInParams, redactSecretsInText } from "../../../model/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import type { SourceStatement, StatementConversionDiagnostic } from "../statement.ts";
import type { ConfigConversionContext } from "../task.ts";

/** The `nvpair` that takes effect when several attribute sets define the same name. */
export interface EffectiveNvPair {
  readonly name: string;
  readonly value: string;
  readonly element: XmlElement;
}

/** The text and source position of each attribute of one XML element, by attribute name. */
type Attributes = ReadonlyMap<string, SourceStatement>;

/** A CIB as read from a file, with a function that quotes an element as it is written there. */
export interface CibSourceFile {
  readonly file: string;
  readonly cib: XmlElement;
  readonly textOf: (element: XmlElement, attribute?: string) => string;
}

export class CibConversionTracker {
  readonly #statements: ReadonlyMap<XmlPosition, Attributes>;
  readonly reading: CibReadContext;
  /**
   * The `id` and `id-ref` attributes of the CIB. They only link its elements, so they need no
   * conversion.
   */
  readonly #ids = new Set<SourceStatement>();
  readonly #needless = new Map<string, SourceStatement[]>();
  /**
   * The CIB attributes that hb does not need. They are reported together at the end of the
   * conversion.
   */
  readonly #waiting = new Set<SourceStatement>();

  /**
   * @param root the CIB's `<configuration>`, upgraded to the current schema. Its elements keep
   * their positions in the input files, which are passed as `entries`.
   */
  constructor(
    readonly task: Pick<ConfigConversionContext, "draft" | "account">,
    readonly root: XmlElement,
    entries: readonly CibSourceFile[],
  ) {
    const statements = new Map<XmlPosition, Attributes>();
    for (const entry of entries) {
      const read = firstChildElementNamed(entry.cib, "configuration");
      for (const element of read === null ? [] : descendantsOf(read)) {
        if (element.at === undefined) continue;
        const attributes = attributesOf(element, entry, element.at);
        statements.set(element.at, attributes);
        task.account.enter(...new Set(attributes.values()));
        for (const name of element.name === "nvpair" ? [] : ["id", "id-ref"]) {
          const id = attributes.get(name);
          if (id !== undefined) this.#ids.add(id);
        }
      }
    }
    this.#statements = statements;
    // Date rules are converted without being evaluated, so the current time does not matter.
    this.reading = new CibReadContext(root, 0);
  }

  section(name: string): XmlElement | null {
    return firstChildElementNamed(this.root, name);
  }

  /**
   * Returns the text and source position of the named XML attributes of an element, or of all its
   * attributes if no name is given.
   */
  of(element: XmlElement, ...names: readonly string[]): readonly SourceStatement[] {
    const all: Attributes = (element.at && this.#statements.get(element.at)) ?? new Map();
    const named = names.length === 0
      ? [...all.values()]
      : names.flatMap((name) => all.get(name) ?? []);
    return [...new Set(named)];
  }

  /**
   * Sets a key in the generated cluster.toml, and cites the named attributes of `element` as its
   * source.
   */
  set(
    table: ConvertedTomlTableBuilder,
    key: string,
    value: TomlValue,
    element: XmlElement,
    ...names: readonly string[]
  ): void {
    this.setBy(table, key, value, this.of(element, ...names));
  }

  /**
   * Sets a key in the generated cluster.toml, with a comment that quotes the CIB settings it came
   * from (`sources`). Omits a quote that is part of another quote from the same input line.
   */
  setBy(
    table: ConvertedTomlTableBuilder,
    key: string,
    value: TomlValue,
    sources: readonly SourceStatement[],
  ): void {
    const places = sources.filter((one, index) =>
      !sources.some((other, at) =>
        other.file === one.file && other.line === one.line && other.text.includes(one.text) &&
        (other.text !== one.text || at < index)
      )
    );
    table.set(key, value, places.length === 0 ? "the value that Pacemaker uses" : places);
    for (const one of sources) this.task.account.carried(one);
  }

  /**
   * Marks the named attributes of an element and its descendants as converted, without writing any
   * key. Use it for settings whose effect the generated cluster.toml already has.
   */
  markImplied(element: XmlElement, ...names: readonly string[]): void {
    for (const part of [element, ...descendantsOf(element)]) {
      const known = names.filter((name) => Object.hasOwn(part.attributes, name));
      if (known.length > 0) this.carried(part, ...known);
    }
  }

  /**
   * Adds a note to the conversion report for the XML attributes of an element and its descendants.
   * Skips attributes that have already been converted or reported.
   */
  report(
    outcome: StatementConversionDiagnostic["outcome"],
    element: XmlElement,
    text: string,
  ): void {
    this.reportStatements(
      outcome,
      [element, ...descendantsOf(element)].flatMap((one) => this.of(one)),
      text,
    );
  }

  reportStatements(
    outcome: StatementConversionDiagnostic["outcome"],
    statements: readonly SourceStatement[],
    text: string,
  ): void {
    const open = statements.filter((one) => this.isUnhandled(one));
    if (outcome !== "needless") this.task.account.gathered(outcome, open, text);
    else {
      const sources = open.filter((one) => !this.#ids.has(one));
      const alike = this.#needless.get(text) ?? [];
      this.#needless.set(text, alike);
      for (const one of sources) {
        alike.push(one);
        this.#waiting.add(one);
      }
    }
  }

  /** True if the CIB attribute has been neither converted nor reported yet. */
  isUnhandled(statement: SourceStatement): boolean {
    return this.task.account.outcomesOf(statement).size === 0 && !this.#waiting.has(statement);
  }

  /**
   * At the end of the conversion, reports the CIB settings that hb does not need. Settings with the
   * same reason share one remark, so that the important remarks stay visible.
   */
  reportNeedless(): void {
    const ids = [...this.#ids].filter((one) => this.isUnhandled(one));
    this.#needless.set("hb does not need the ids of CIB elements", ids);
    for (const [text, statements] of this.#needless) {
      const open = statements.filter((one) => this.task.account.outcomesOf(one).size === 0);
      const more = open.length > 1 ? ` (and ${open.length - 1} more like it)` : "";
      this.task.account.gathered("needless", open, `${text}${more}`);
    }
  }

  /**
   * Reports each CIB setting that hb does not need in a separate remark, except element IDs. To
   * combine similar remarks, call `reportNeedless` instead.
   */
  listNeedless(): void {
    const { account } = this.task;
    for (const id of this.#ids) account.carried(id);
    for (const [text, statements] of this.#needless) {
      for (const one of statements) {
        if (account.outcomesOf(one).size === 0) account.needless(one, text);
      }
    }
  }

  /**
   * Follows an element's `id-ref`. Reports an error and returns null if the target does not exist.
   */
  resolve(element: XmlElement): XmlElement | null {
    const found = this.reading.resolve(element);
    if (found === null) this.report("refused", element, "the referenced element does not exist");
    else if (found !== element) this.carried(element);
    return found;
  }

  /** Marks the named attributes as converted. */
  carried(element: XmlElement, ...names: readonly string[]): void {
    for (const statement of this.of(element, ...names)) this.task.account.carried(statement);
  }

  /**
   * Returns the name-value pairs that apply among an element's attribute sets, such as
   * `meta_attributes`. Sets with rules are reported as not converted, because cluster.toml cannot
   * express a value that depends on the time or the node.
   */
  pairsIn(element: XmlElement | null, sets: string): readonly EffectiveNvPair[] {
    for (const set of childElementsNamed(element, sets)) this.resolve(set);
    const found = new Map<string, EffectiveNvPair>();
    const removed = new Set<string>();
    for (const set of sortedNvSets(this.reading, element, { sets })) {
      if (firstChildElementNamed(set, "rule") !== null) {
        this.report("left", set, "hb does not support rule-based values; set a fixed value");
        continue;
      }
      for (const reference of nvpairElementsOf(set)) {
        const source = this.resolve(reference);
        const { name, value } = { ...source?.attributes, ...reference.attributes };
        if (name === undefined || value === undefined) {
          this.report("needless", reference, "this setting has no value");
        } else if (found.has(name) || removed.has(name)) {
          this.report("needless", reference, `another value of ${name} takes precedence`);
        } else if (value.toLowerCase() === "#default") {
          removed.add(name);
          this.report("needless", reference, "this is the default");
        } else found.set(name, { name, value, element: source ?? reference });
      }
    }
    return [...found.values()].toSorted((one, other) => inFile(one.element, other.element));
  }
}

/**
 * Sorts XML elements by their position in the input file. Users find that order easier to follow
 * than the order of precedence.
 */
const inFile = ({ at: one }: XmlElement, { at: other }: XmlElement): number =>
  one === undefined || other === undefined ? 0 : one.line - other.line || one.column - other.column;

/**
 * Creates a `SourceStatement` (text and position) for each XML attribute of an element. All
 * attributes of an `nvpair` share one.
 */
function attributesOf(
  element: XmlElement,
  { file, textOf }: CibSourceFile,
  place: XmlPosition,
): Attributes {
  const statement = (name?: string): SourceStatement => ({
    file,
    ...place,
    text: textOf(element, name),
  });
  const whole = element.name === "nvpair" ? statement() : null;
  return new Map(Object.keys(element.attributes).map((name) => [name, whole ?? statement(name)]));
}

/** Redacts the secrets in a value, so that it can appear in comments and messages. */
export const redactParamValue = (name: string, value: string): string =>
  redactSecretsInText(value, findSecretsInParams({ [name]: value }));
