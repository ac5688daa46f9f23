/** Tracks what `hb convert` did with each setting in its input files. */

/** The smallest meaningful part of an input file: a directive, a word or an XML attribute. */
export interface SourceStatement {
  readonly file: string;
  /** The line and column, both counted from 1. */
  readonly line: number;
  readonly column: number;
  /**
   * The source text without its comment, such as `deadtime 30`. The parser removes secrets from it.
   */
  readonly text: string;
}

export type StatementConversionOutcome =
  /** The statement was converted to keys in cluster.toml. */
  | "carried"
  /** The statement was converted, but with a different value or effect. */
  | "changed"
  /** hb behaves the same by default, or does not need the setting. */
  | "needless"
  /** hb has no exact equivalent, so the administrator must review the statement. */
  | "left"
  /**
   * The statement is invalid. The software that the file was written for would also reject or
   * misread it.
   */
  | "refused";

export interface StatementConversionDiagnostic {
  readonly statement: SourceStatement;
  readonly outcome: Exclude<StatementConversionOutcome, "carried">;
  /** The reason and the advice, as a sentence without a final full stop. */
  readonly text: string;
}

/**
 * Records what `hb convert` did with each statement of its input files, so that no setting is
 * dropped silently.
 */
export class StatementConversionTracker {
  readonly #outcomes = new Map<SourceStatement, Set<StatementConversionOutcome>>();
  readonly #remarks: StatementConversionDiagnostic[] = [];
  readonly #changes = new Map<SourceStatement, readonly string[]>();
  readonly #files = new Set<string>();

  /**
   * Registers the statements of an input file. Each parser must register every statement that it
   * reads, so that unconverted statements can be found.
   */
  enter(...statements: readonly SourceStatement[]): void {
    for (const statement of statements) {
      this.#outcomes.set(statement, new Set());
      this.#files.add(statement.file);
    }
  }

  /**
   * Marks an input statement as converted to cluster.toml. `ConvertedTomlTableBuilder.set` does
   * this automatically.
   */
  carried(statement: SourceStatement): void {
    this.#add(statement, "carried");
  }

  /**
   * Marks an input statement as converted with a different value or effect. `text` explains the
   * difference, and also appears in a comment beside the generated keys.
   */
  changed(statement: SourceStatement, text: string): void {
    this.#changes.set(statement, [...this.changesOf(statement), text]);
    this.#remark(statement, "changed", text);
  }

  needless(statement: SourceStatement, text: string): void {
    this.#remark(statement, "needless", text);
  }

  left(statement: SourceStatement, text: string): void {
    this.#remark(statement, "left", text);
  }

  refused(statement: SourceStatement, text: string): void {
    this.#remark(statement, "refused", text);
  }

  /**
   * Records the same outcome for several input statements, but reports `text` only once, at the
   * first of them.
   */
  gathered(
    outcome: StatementConversionDiagnostic["outcome"],
    statements: readonly SourceStatement[],
    text: string,
  ): void {
    const [first, ...others] = statements;
    if (first === undefined) return;
    for (const statement of others) this.#add(statement, outcome);
    this.#remark(first, outcome, text);
  }

  outcomesOf(statement: SourceStatement): ReadonlySet<StatementConversionOutcome> {
    return this.#outcomes.get(statement) ?? new Set();
  }

  get statements(): readonly SourceStatement[] {
    return [...this.#outcomes.keys()];
  }

  /**
   * The messages for the user about individual input statements, in the order in which they were
   * added.
   */
  get remarks(): readonly StatementConversionDiagnostic[] {
    return this.#remarks;
  }

  changesOf(statement: SourceStatement): readonly string[] {
    return this.#changes.get(statement) ?? [];
  }

  /** The input statements that no conversion rule has converted or reported. */
  get unhandled(): readonly SourceStatement[] {
    return [...this.#outcomes].flatMap(([statement, outcomes]) =>
      outcomes.size === 0 ? [statement] : []
    );
  }

  /** Formats a statement with its location, such as `ha.cf:12: deadtime 30`. */
  quote({ file, line, text }: SourceStatement): string {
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

  #remark(
    statement: SourceStatement,
    outcome: StatementConversionDiagnostic["outcome"],
    text: string,
  ): void {
    this.#add(statement, outcome);
    this.#remarks.push({ statement, outcome, text });
  }

  #add(statement: SourceStatement, outcome: StatementConversionOutcome): void {
    const outcomes = this.#outcomes.get(statement) ?? new Set();
    this.#outcomes.set(statement, outcomes.add(outcome));
  }
}

/** Returns the last component of a path. */
export const baseNameOf = (path: string): string => path.split("/").at(-1) ?? path;
