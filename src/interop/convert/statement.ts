/** The statements of the old files, and the fate of each. */

/** The smallest part of an old file with a meaning of its own: a directive, a word, an attribute. */
export interface Statement {
  readonly file: string;
  /** Both count from 1. */
  readonly line: number;
  readonly column: number;
  /** As it stands there, without its comment: `deadtime 30`. Secrets are left out by the reader. */
  readonly text: string;
}

export type Fate =
  /** It is in the new file, as the keys that name it. */
  | "carried"
  /** The same, but with another value or another effect. */
  | "changed"
  /** hb does the same by default, or does not need it. Nothing is lost. */
  | "needless"
  /** hb cannot do it, or not in the same way: the administrator has to decide. */
  | "left"
  /** A mistake that the old system refuses or misreads as well. */
  | "refused";

export interface Remark {
  readonly statement: Statement;
  readonly fate: Exclude<Fate, "carried">;
  /** Why, and what to do instead: a sentence without its full stop. */
  readonly text: string;
}

/** Keeps count of all statements, so that none is lost on the way. */
export class Account {
  readonly #fates = new Map<Statement, Set<Fate>>();
  readonly #remarks: Remark[] = [];
  readonly #changes = new Map<Statement, readonly string[]>();
  readonly #files = new Set<string>();

  /** Every reader enters what it has read. */
  enter(...statements: readonly Statement[]): void {
    for (const statement of statements) {
      this.#fates.set(statement, new Set());
      this.#files.add(statement.file);
    }
  }

  /** `Table.set` says so by itself. */
  carried(statement: Statement): void {
    this.#add(statement, "carried");
  }

  /** `text` stands beside its keys as well. */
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

  /** One remark for several statements of one fate. It names the first. */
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

  /** In the order in which they were made. */
  get remarks(): readonly Remark[] {
    return this.#remarks;
  }

  changesOf(statement: Statement): readonly string[] {
    return this.#changes.get(statement) ?? [];
  }

  /** Statements without a fate. A complete set of rules leaves none. */
  get forgotten(): readonly Statement[] {
    return [...this.#fates].flatMap(([statement, fates]) => fates.size === 0 ? [statement] : []);
  }

  /** `ha.cf:12: deadtime 30` */
  quote({ file, line, text }: Statement): string {
    return `${this.nameOf(file)}:${line}: ${text}`;
  }

  /** `ha.cf`; for two files of that name as much of their paths as differs. */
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

/** `ha.cf` of `/etc/ha.d/ha.cf`. */
export const lastName = (path: string): string => path.split("/").at(-1) ?? path;
