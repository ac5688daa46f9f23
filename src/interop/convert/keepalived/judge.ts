/** What becomes of keepalived's lines: keys of the draft, or remarks. */
import { nearest } from "../../../base/mod.ts";
import type { Draft } from "../draft.ts";
import type { Statement } from "../statement.ts";
import type { Entry } from "./entry.ts";
import type { Reason } from "../reason.ts";
import { isDisabled } from "./omissions.ts";

/** Tells each thing of a line once, for however many hosts it was read. */
export class Judge {
  readonly #told = new Set<string>();

  constructor(readonly draft: Draft) {}

  needless({ statement }: Pick<Entry, "statement">, text: string): void {
    if (this.#isNew(statement, text)) this.draft.account.needless(statement, text);
  }

  left({ statement }: Pick<Entry, "statement">, text: string): void {
    if (this.#isNew(statement, text)) this.draft.account.left(statement, text);
  }

  refused({ statement }: Pick<Entry, "statement">, text: string): void {
    if (this.#isNew(statement, text)) this.draft.account.refused(statement, text);
  }

  /**
   * Where a key is from: all of these lines, of which those that say the same as another host's are
   * not told again.
   */
  cite(entries: readonly Pick<Entry, "statement">[]): readonly Statement[] {
    const statements = entries.map(({ statement }) => statement);
    for (const statement of statements) this.draft.account.carried(statement);
    const texts = statements.map(({ text }) => text);
    return statements.filter(({ text }, index) => texts.indexOf(text) === index);
  }

  /** Of a block that has no name of its own, and is nothing without its lines. */
  nameless(entry: Entry): void {
    const { keyword, args, block } = entry;
    if (args.length > 0) this.refused(entry, `${keyword} does not accept arguments before {`);
    else if (!block?.length) this.refused(entry, `the ${keyword} block is empty and has no effect`);
  }

  /** Applies the table of the entry's block. An unlisted keyword is an error. */
  byTable(entry: Entry, table: ReadonlyMap<string, Reason>, known: Iterable<string> = []): void {
    const verdict = table.get(entry.keyword);
    if (verdict !== undefined && isDisabled(entry)) {
      return this.needless(entry, "this setting is turned off");
    }
    if (verdict !== undefined) return this[verdict.fate](entry, verdict.text);
    const near = nearest(entry.keyword, [...table.keys(), ...known]);
    const meant = near === null ? "" : `; did you mean ${near}?`;
    this.refused(
      entry,
      `hb convert does not recognize ${entry.keyword} here${meant}`,
    );
  }

  #isNew(statement: Entry["statement"], text: string): boolean {
    const key = `${statement.file}:${statement.line}:${statement.column}:${text}`;
    if (this.#told.has(key)) return false;
    this.#told.add(key);
    return true;
  }
}
