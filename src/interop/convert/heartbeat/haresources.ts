/**
 * Parses haresources as Heartbeat does: each line is a resource group, and starts with the
 * preferred node. Source: the ResourceManager shell script of Heartbeat 3.0.6.
 */
import type { SourceStatement, StatementConversionTracker } from "../statement.ts";
import type { ConverterInputFile } from "../task.ts";

export interface HaresourcesLine {
  /** The preferred node. Heartbeat ignores its case. */
  readonly node: string;
  /** The text and source position of the whole haresources line. */
  readonly statement: SourceStatement;
  /** One statement for each resource on the line, such as `IPaddr::10.0.0.1/24`. */
  readonly resources: readonly SourceStatement[];
}

interface Word {
  readonly text: string;
  readonly line: number;
  readonly column: number;
}

export function readHaresources(
  file: ConverterInputFile,
  account: StatementConversionTracker,
): readonly HaresourcesLine[] {
  const enter = (word: Word, text = word.text): SourceStatement => {
    const statement = { file: file.name, line: word.line, column: word.column, text };
    account.enter(statement);
    return statement;
  };
  return wholeLines(file.text, (word, why) => account.refused(enter(word), why))
    .flatMap((words) => {
      const [first, ...others] = words;
      if (first === undefined) return [];
      const statement = enter(first, words.map(({ text }) => text).join(" "));
      return [{ node: first.text, statement, resources: others.map((word) => enter(word)) }];
    });
}

/** Joins lines that end with `\`, and reports continuations that Heartbeat would misread. */
function wholeLines(
  text: string,
  refuse: (word: Word, why: string) => void,
): readonly (readonly Word[])[] {
  const lines: Word[][] = [];
  let isContinued = false;
  text.split(/\r?\n/).forEach((raw, index) => {
    const line = index + 1;
    const from = raw.indexOf("#");
    const content = from === -1 ? raw : raw.slice(0, from);
    if (isContinued && from !== -1) {
      refuse(
        { text: raw.slice(from), line, column: from + 1 },
        "Heartbeat reads a comment on a continued line as resource names; " +
          "move the comment to its own line above",
      );
    }
    const words = [...content.replace(/\\\s*$/, "").matchAll(/\S+/g)]
      .map(({ 0: text, index: at }) => ({ text, line, column: at + 1 }));
    if (isContinued) lines.at(-1)?.push(...words);
    else lines.push(words);
    const backslash = /\\\s*$/.exec(content);
    const isLast = (isContinued ? raw : content).endsWith("\\");
    if (backslash !== null && !isLast) {
      refuse(
        { text: "\\", line, column: backslash.index + 1 },
        "nothing may follow a line continuation (\\), not even a space; Heartbeat reads the " +
          "backslash as a resource and the next line as a new group",
      );
    }
    isContinued = isLast || backslash !== null;
  });
  return lines;
}
