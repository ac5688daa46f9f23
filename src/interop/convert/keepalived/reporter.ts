/**
 * Records how each line of keepalived.conf was converted. A line becomes either a key in the
 * generated cluster.toml or a remark for the administrator.
 */
import { findClosestSpelling } from "../../../base/mod.ts";
import type { ConvertedConfigBuilder } from "../draft.ts";
import type { SourceStatement } from "../statement.ts";
import type { KeepalivedDirective } from "./entry.ts";
import type { SettingOmissionReason } from "../reason.ts";
import { isDirectiveTurnedOff } from "./omissions.ts";

/**
 * Reports the conversion messages for lines of keepalived.conf. Each message is reported once per
 * line, even if that line was read for several hosts.
 */
export class KeepalivedConversionReporter {
  readonly #reported = new Set<string>();

  constructor(readonly draft: ConvertedConfigBuilder) {}

  needless({ statement }: Pick<KeepalivedDirective, "statement">, text: string): void {
    if (this.#isNew(statement, text)) this.draft.account.needless(statement, text);
  }

  left({ statement }: Pick<KeepalivedDirective, "statement">, text: string): void {
    if (this.#isNew(statement, text)) this.draft.account.left(statement, text);
  }

  refused({ statement }: Pick<KeepalivedDirective, "statement">, text: string): void {
    if (this.#isNew(statement, text)) this.draft.account.refused(statement, text);
  }

  /**
   * Marks keepalived.conf entries as converted, and returns their source lines without duplicates.
   * The lines are quoted in a comment on the generated cluster.toml key.
   */
  cite(entries: readonly Pick<KeepalivedDirective, "statement">[]): readonly SourceStatement[] {
    const statements = entries.map(({ statement }) => statement);
    for (const statement of statements) this.draft.account.carried(statement);
    const texts = statements.map(({ text }) => text);
    return statements.filter(({ text }, index) => texts.indexOf(text) === index);
  }

  /** Validates a block that takes no arguments. */
  checkUnnamedBlock(entry: KeepalivedDirective): void {
    const { keyword, args, block } = entry;
    if (args.length > 0) this.refused(entry, `${keyword} does not accept arguments before {`);
    else if (block === null) this.refused(entry, "the { … } block is missing");
    else if (block.length === 0) this.needless(entry, "this block is empty");
  }

  /**
   * Reports why a directive is not converted, using the reason that `table` lists for its keyword.
   * A keyword that is not in `table` is reported as an error.
   */
  reportFromTable(
    entry: KeepalivedDirective,
    table: ReadonlyMap<string, SettingOmissionReason>,
    known: Iterable<string> = [],
  ): void {
    const verdict = table.get(entry.keyword);
    if (verdict !== undefined && isDirectiveTurnedOff(entry)) {
      return this.needless(entry, "this setting is turned off");
    }
    if (verdict !== undefined) return this[verdict.outcome](entry, verdict.text);
    const near = findClosestSpelling(entry.keyword, [...table.keys(), ...known]);
    const meant = near === null ? "" : `; did you mean ${near}?`;
    this.refused(
      entry,
      `hb convert does not recognize ${entry.keyword} here${meant}`,
    );
  }

  #isNew(statement: KeepalivedDirective["statement"], text: string): boolean {
    const key = `${statement.file}:${statement.line}:${statement.column}:${text}`;
    if (this.#reported.has(key)) return false;
    this.#reported.add(key);
    return true;
  }
}
