/** Tracks the outcome of every statement in the input files. */

/** The smallest meaningful part of an input file: a directive, a word or an XML attribute. */
export interface Statement {
  readonly file: string;
  /** The line and column, both counted from 1. */
  readonly line: number;
  readonly column: number;
  /**
   * The source text without its comment, such as `deadtime 30`. The parser removes secrets from it.
   */
  readonly text: string;
}

export type Fate =
  /** The statement was converted to keys in the new file. */
  | "carried"
  /** The statement was converted, but with a different value or effect. */
  | "changed"
  /** hb behaves the same by default, or does not need the setting. */
  | "needless"
  /** hb has no exact equivalent, so the administrator must review the statement. */
  | "left"
  /** The statement has an error that the original software also rejects or misreads. */
  | "refused";

export interface Remark {
  readonly statement: Statement;
  readonly fate: Exclude<Fate, "carried">;
  /** The reason and the advice, as a sentence without a final full stop. */
  readonly text: string;
}

/** Records the outcomes of all statements, so that no setting is dropped silently. */
export class Account {
  readonly #fates = new Map<Statement, Set<Fate>>();
  readonly #remarks: Remark[] = [];
  readonly #changes = new Map<Statement, readonly string[]>();
  readonly #files = new Set<string>();

  /** Registers statements. Every parser must call this for all statements that it reads. */
  enter(...statements: readonly Statement[]): void {
    for (const statement of statements) {
      this.#fates.set(statement, new Set());
      this.#files.add(statement.file);
    }
  }

  /** Marks a statement as converted. `DraftTable.set` does this automatically. */
  carried(statement: Statement): void {
    this.#add(statement, "carried");
  }

  /**
   * Marks a statement as converted with a difference. `text` also appears in a comment beside its
   * keys.
   */
  changed(statement: Statement, text: string): void {
    this.#changes.set(statement, [...this.changesOf(statement), text]);
    this.#remark(statement, "changed", text);
  }

  needless(statement: Statement, text: string): void {
    this.#remark(statement, "needless", text);
  }

  left(statement: Statement, text: string): void {
    this.#remark(statement, "left", text);
  }

  refused(statement: Statement, text: string): void {
    this.#remark(statement, "refused", text);
  }

  /** Gives several statements the same outcome, with a single remark on the first. */
  gathered(fate: Remark["fate"], statements: readonly Statement[], text: string): void {
    const [first, ...others] = statements;
    if (first === undefined) return;
    for (const statement of others) this.#add(statement, fate);
    this.#remark(first, fate, text);
  }

  fatesOf(statement: Statement): ReadonlySet<Fate> {
    return this.#fates.get(statement) ?? new Set();
  }

  get statements(): readonly Statement[] {
    return [...this.#fates.keys()];
  }

  /** All remarks, in the order in which they were added. */
  get remarks(): readonly Remark[] {
    return this.#remarks;
  }

  changesOf(statement: Statement): readonly string[] {
    return this.#changes.get(statement) ?? [];
  }

  /** The statements that have no outcome because no rule handled them. */
  get forgotten(): readonly Statement[] {
    return [...this.#fates].flatMap(([statement, fates]) => fates.size === 0 ? [statement] : []);
  }

  /** Formats a statement with its location, such as `ha.cf:12: deadtime 30`. */
  quote({ file, line, text }: Statement): string {
    return `${this.nameOf(file)}:${line}: ${text}`;
  }

  /**
   * Returns a file's base name, with as many parent directories as are needed to make it unique.
   */
  nameOf(file: string): string {
    const parts = file.split("/");
    const others = [...this.#files].filter((other) => other !== file);
    let name = parts.pop() ?? file;
    while (parts.length > 0 && others.some((other) => `/${other}`.endsWith(`/${name}`))) {
      name = `${parts.pop()}/${name}`;
    }
    return name;
  }

  #remark(statement: Statement, fate: Remark["fate"], text: string): void {
    this.#add(statement, fate);
    this.#remarks.push({ statement, fate, text });
  }

  #add(statement: Statement, fate: Fate): void {
    const fates = this.#fates.get(statement) ?? new Set();
    this.#fates.set(statement, fates.add(fate));
  }
}

/** Returns the last component of a path. */
export const lastName = (path: string): string => path.split("/").at(-1) ?? path;
