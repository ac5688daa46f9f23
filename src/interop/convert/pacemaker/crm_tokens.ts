/** Tokenizes crmsh input into commands, one per line. Each word keeps its source position. */
import type { XmlElement, XmlPosition } from "../../cib/mod.ts";

export interface CrmWord {
  readonly text: string;
  readonly at: XmlPosition;
  /** True if the line ends before the closing quote. */
  readonly isUnclosed?: boolean;
}

export interface CrmCommand {
  readonly words: readonly CrmWord[];
  /** The command's source text, including line breaks. The `xml` command is parsed from it. */
  readonly source: string;
}

/** Matches a shell or crm prompt, and `crm configure`, before a command. */
const PROMPT = /^\s*(?:[#$]\s+)?(?:crm(?:\([^)]*\)\S*#)?\s+)?(?:configure\s+)?/;

/**
 * Returns the index at which the command begins in a line, after any prompt. For a comment line, it
 * returns the line's length.
 */
export const crmCommandOffsetIn = (line: string): number =>
  /^\s*#/.test(line) && !/^\s*#\s+crm\s/.test(line)
    ? line.length
    : PROMPT.exec(line)?.[0].length ?? 0;

/**
 * Splits text into commands. A trailing `\` continues a line, and a leading `#` starts a comment.
 */
export function splitCrmCommands(text: string): readonly CrmCommand[] {
  const commands: CrmCommand[] = [];
  const lines = text.split(/\r?\n/);
  for (let index = 0; index < lines.length; index++) {
    const first = index;
    let source = lines[index] ?? "";
    while (source.endsWith("\\") && index + 1 < lines.length) {
      source = `${source.slice(0, -1)} \n${lines[++index] ?? ""}`;
    }
    const words = splitWords(source, crmCommandOffsetIn(source), first + 1);
    if (words.length > 0) commands.push({ words, source });
  }
  return commands;
}

/** Splits a command into words by the quoting rules of a POSIX shell. */
function splitWords(source: string, begun: number, firstLine: number): readonly CrmWord[] {
  const words: CrmWord[] = [];
  let [line, lineStart] = [firstLine, 0];
  let word: { text: string; at: XmlPosition } | null = null;
  let quote: string | null = null;
  for (let at = begun; at < source.length; at++) {
    const character = source[at] ?? "";
    if (character === "\n") [line, lineStart] = [line + 1, at + 1];
    // `splitCrmCommands` has left these two characters in place of a continuation.
    if (quote !== null && (character === "\n" || source.startsWith(" \n", at))) continue;
    if (quote === null && /\s/.test(character)) {
      if (word !== null) words.push(word);
      word = null;
      continue;
    }
    word ??= { text: "", at: { line, column: at - lineStart + 1 } };
    if (quote === character) quote = null;
    else if (quote === null && (character === '"' || character === "'")) quote = character;
    else if (character === "\\" && quote !== "'" && escapes(source[at + 1], quote)) {
      word.text += source[++at] ?? "";
    } else word.text += character;
  }
  return word === null ? words : [...words, { ...word, isUnclosed: quote !== null }];
}

const escapes = (next: string | undefined, quote: string | null): boolean =>
  next !== undefined && (quote === null || next === '"' || next === "\\");

/** A cursor over the words of a command. */
export class CrmWordCursor {
  #next = 0;

  constructor(readonly words: readonly CrmWord[]) {}

  get at(): XmlPosition {
    const last = this.words.at(-1)?.at ?? { line: 1, column: 1 };
    return this.words[this.#next]?.at ?? last;
  }

  get isEnd(): boolean {
    return this.#next >= this.words.length;
  }

  peek(): string {
    return this.words[this.#next]?.text ?? "";
  }

  /**
   * Consumes the next word.
   *
   * @param expected describes the word for the error that is thrown if it is missing.
   */
  take(expected: string): string {
    if (this.isEnd) throw new CrmSyntaxError(`incomplete command: expected ${expected}`);
    return this.words[this.#next++]?.text ?? "";
  }

  /** Consumes the next word if it matches `pattern`, and returns the match. */
  match(pattern: RegExp): RegExpExecArray | null {
    const found = this.isEnd ? null : pattern.exec(this.peek());
    if (found !== null) this.#next++;
    return found;
  }

  /**
   * Splits off the last unread word if it matches `pattern`. Returns the match, or null, and a new
   * cursor over the remaining unread words.
   */
  withoutLast(pattern: RegExp): readonly [RegExpExecArray | null, CrmWordCursor] {
    const rest = this.words.slice(this.#next);
    const found = pattern.exec(rest.at(-1)?.text ?? "");
    return [found, new CrmWordCursor(found === null ? rest : rest.slice(0, -1))];
  }

  get rest(): readonly CrmWord[] {
    return this.words.slice(this.#next);
  }
}

/**
 * A syntax error in a crm command. The parser throws it, and the loop over the commands catches it.
 */
export class CrmSyntaxError extends Error {}

/** Creates an element with a source position, omitting undefined attributes. */
export const createXmlElementWithPosition = (
  name: string,
  at: XmlPosition,
  attributes: Readonly<Record<string, string | undefined>>,
  children: readonly XmlElement[] = [],
): XmlElement => ({
  name,
  // Give each element its own position object. The converter uses that object's identity to tell
  // elements apart.
  at: { ...at },
  attributes: Object.fromEntries(
    Object.entries(attributes).flatMap(([key, value]) => value === undefined ? [] : [[key, value]]),
  ),
  children,
});
