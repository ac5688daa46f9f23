/** A `<configuration>` whose every attribute is a statement, and the ways in which rules speak of it. */
import {
  childOf,
  childrenOf,
  descendantsOf,
  type Element,
  pairsOf,
  type Place,
  Reading,
  sortedSets,
} from "../../cib/mod.ts";
import type { TomlValue } from "../../../config/mod.ts";
import { redact, secretsAmong } from "../../../model/mod.ts";
import type { Table } from "../draft.ts";
import type { Remark, Statement } from "../statement.ts";
import type { Task } from "../task.ts";

/** An `nvpair` that counts, among all sets that say its name. */
export interface Pair {
  readonly name: string;
  readonly value: string;
  readonly element: Element;
}

/** Statements by the attribute that they are, of one element. */
type Attributes = ReadonlyMap<string, Statement>;

/** A CIB as its file has it, and how each element is written there. */
export interface Entry {
  readonly file: string;
  readonly cib: Element;
  readonly textOf: (element: Element, attribute?: string) => string;
}

export class Configuration {
  readonly #statements: ReadonlyMap<Place, Attributes>;
  readonly reading: Reading;
  /** Those that only hold a CIB together. */
  readonly #ids = new Set<Statement>();
  readonly #needless = new Map<string, Statement[]>();
  /** Those among them. */
  readonly #waiting = new Set<Statement>();

  /** @param root in the words of now; its elements keep the places of those in `entries`. */
  constructor(
    readonly task: Pick<Task, "draft" | "account">,
    readonly root: Element,
    entries: readonly Entry[],
  ) {
    const statements = new Map<Place, Attributes>();
    for (const entry of entries) {
      const read = childOf(entry.cib, "configuration");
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
    // Rules on dates are carried as they are, so the time does not matter.
    this.reading = new Reading(root, 0);
  }

  section(name: string): Element | null {
    return childOf(this.root, name);
  }

  /** Those of these attributes; without any named, all of the element's own. */
  of(element: Element, ...names: readonly string[]): readonly Statement[] {
    const all: Attributes = (element.at && this.#statements.get(element.at)) ?? new Map();
    const named = names.length === 0
      ? [...all.values()]
      : names.flatMap((name) => all.get(name) ?? []);
    return [...new Set(named)];
  }

  /** Sets a key to what attributes of an element say. */
  set(
    table: Table,
    key: string,
    value: TomlValue,
    element: Element,
    ...names: readonly string[]
  ): void {
    this.setBy(table, key, value, this.of(element, ...names));
  }

  /** What stands in one place is quoted once. */
  setBy(table: Table, key: string, value: TomlValue, said: readonly Statement[]): void {
    const places = said.filter((one, index) =>
      !said.some((other, at) =>
        other.file === one.file && other.line === one.line && other.text.includes(one.text) &&
        (other.text !== one.text || at < index)
      )
    );
    table.set(key, value, places.length === 0 ? "the value that Pacemaker uses" : places);
    for (const one of said) this.task.account.carried(one);
  }

  /** What these attributes say, here and within, holds in the new file without being said. */
  usual(element: Element, ...names: readonly string[]): void {
    for (const part of [element, ...descendantsOf(element)]) {
      const known = names.filter((name) => Object.hasOwn(part.attributes, name));
      if (known.length > 0) this.carried(part, ...known);
    }
  }

  /** Tells of the element with all in it; what has a fate already keeps it. */
  tell(fate: Remark["fate"], element: Element, text: string): void {
    this.tellOf(fate, [element, ...descendantsOf(element)].flatMap((one) => this.of(one)), text);
  }

  tellOf(fate: Remark["fate"], statements: readonly Statement[], text: string): void {
    const open = statements.filter((one) => this.isOpen(one));
    if (fate !== "needless") this.task.account.gathered(fate, open, text);
    else {
      const said = open.filter((one) => !this.#ids.has(one));
      const alike = this.#needless.get(text) ?? [];
      this.#needless.set(text, alike);
      for (const one of said) {
        alike.push(one);
        this.#waiting.add(one);
      }
    }
  }

  /** Whether nothing has been said of it yet. */
  isOpen(statement: Statement): boolean {
    return this.task.account.fatesOf(statement).size === 0 && !this.#waiting.has(statement);
  }

  /** What needs nobody's care is told in the end, by its reasons, so that it buries nothing. */
  tellNeedless(): void {
    const ids = [...this.#ids].filter((one) => this.isOpen(one));
    this.#needless.set("hb does not need the ids of CIB elements", ids);
    for (const [text, statements] of this.#needless) {
      const open = statements.filter((one) => this.task.account.fatesOf(one).size === 0);
      const more = open.length > 1 ? ` (and ${open.length - 1} more like it)` : "";
      this.task.account.gathered("needless", open, `${text}${more}`);
    }
  }

  /** Like `tellNeedless`, but names every statement except the ids. */
  listNeedless(): void {
    const { account } = this.task;
    for (const id of this.#ids) account.carried(id);
    for (const [text, statements] of this.#needless) {
      for (const one of statements) {
        if (account.fatesOf(one).size === 0) account.needless(one, text);
      }
    }
  }

  /** What an `id-ref` stands for. */
  resolve(element: Element): Element | null {
    const found = this.reading.resolve(element);
    if (found === null) this.tell("refused", element, "the referenced element does not exist");
    else if (found !== element) this.carried(element);
    return found;
  }

  /** What these attributes say is in the new file in other words. */
  carried(element: Element, ...names: readonly string[]): void {
    for (const statement of this.of(element, ...names)) this.task.account.carried(statement);
  }

  /**
   * What the sets of an element say in the end. Sets with rules are told as left: a value that changes
   * with the time or the node has no word in cluster.toml.
   */
  pairsIn(element: Element | null, sets: string): readonly Pair[] {
    for (const set of childrenOf(element, sets)) this.resolve(set);
    const found = new Map<string, Pair>();
    const removed = new Set<string>();
    for (const set of sortedSets(this.reading, element, { sets })) {
      if (childOf(set, "rule") !== null) {
        this.tell("left", set, "hb does not support rule-based values; set a fixed value");
        continue;
      }
      for (const reference of pairsOf(set)) {
        const source = this.resolve(reference);
        const { name, value } = { ...source?.attributes, ...reference.attributes };
        if (name === undefined || value === undefined) {
          this.tell("needless", reference, "this setting has no value");
        } else if (found.has(name) || removed.has(name)) {
          this.tell("needless", reference, `another value of ${name} takes precedence`);
        } else if (value.toLowerCase() === "#default") {
          removed.add(name);
          this.tell("needless", reference, "this is the default");
        } else found.set(name, { name, value, element: source ?? reference });
      }
    }
    return [...found.values()].toSorted((one, other) => inFile(one.element, other.element));
  }
}

/** By their places; the order in which sets count is of no use to readers. */
const inFile = ({ at: one }: Element, { at: other }: Element): number =>
  one === undefined || other === undefined ? 0 : one.line - other.line || one.column - other.column;

/** A pair is one thing; of other elements each attribute is. */
function attributesOf(
  element: Element,
  { file, textOf }: Entry,
  place: Place,
): Attributes {
  const statement = (name?: string): Statement => ({ file, ...place, text: textOf(element, name) });
  const whole = element.name === "nvpair" ? statement() : null;
  return new Map(Object.keys(element.attributes).map((name) => [name, whole ?? statement(name)]));
}

/** Without the secrets in them, which stay out of comments and messages. */
export const safeText = (name: string, value: string): string =>
  redact(value, secretsAmong({ [name]: value }));
