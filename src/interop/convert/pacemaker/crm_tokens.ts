/** crmsh's language: commands, one a line, as words with their places. */
import type { Element, Place } from "../../cib/mod.ts";

export interface Word {
  readonly text: string;
  readonly at: Place;
  /** The line ends before the closing quote. */
  readonly isUnclosed?: boolean;
}

export interface CrmCommand {
  readonly words: readonly Word[];
  /** As it stands there, with its line ends: XML is read from that. */
  readonly source: string;
}

/** Before a command, where it was typed into a shell or crm's own prompt. */
const PROMPT = /^\s*(?:[#$]\s+)?(?:crm(?:\([^)]*\)\S*#)?\s+)?(?:configure\s+)?/;

/** Where in a line its command begins; a comment has none. */
export const beginOf = (line: string): number =>
  /^\s*#/.test(line) && !/^\s*#\s+crm\s/.test(line)
    ? line.length
    : PROMPT.exec(line)?.[0].length ?? 0;

/** A line that ends with `\` goes on in the next; after `#` at the beginning of a line is a comment. */
export function commandsIn(text: string): readonly CrmCommand[] {
  const commands: CrmCommand[] = [];
  const lines = text.split(/\r?\n/);
  for (let index = 0; index < lines.length; index++) {
    const first = index;
    let source = lines[index] ?? "";
    while (source.endsWith("\\") && index + 1 < lines.length) {
      source = `${source.slice(0, -1)} \n${lines[++index] ?? ""}`;
    }
    const words = splitWords(source, beginOf(source), first + 1);
    if (words.length > 0) commands.push({ words, source });
  }
  return commands;
}

/** As a POSIX shell does it. */
function splitWords(source: string, begun: number, firstLine: number): readonly Word[] {
  const words: Word[] = [];
  let [line, lineStart] = [firstLine, 0];
  let word: { text: string; at: Place } | null = null;
  let quote: string | null = null;
  for (let at = begun; at < source.length; at++) {
    const character = source[at] ?? "";
    if (character === "\n") [line, lineStart] = [line + 1, at + 1];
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

/** The words of a command, one after the other. */
export class Words {
  #next = 0;

  constructor(readonly words: readonly Word[]) {}

  get at(): Place {
    const last = this.words.at(-1)?.at ?? { line: 1, column: 1 };
    return this.words[this.#next]?.at ?? last;
  }

  get isEnd(): boolean {
    return this.#next >= this.words.length;
  }

  peek(): string {
    return this.words[this.#next]?.text ?? "";
  }

  /** The next word. @param expected what is missing where there is none. */
  take(expected: string): string {
    if (this.isEnd) throw new CrmFault(`incomplete command: expected ${expected}`);
    return this.words[this.#next++]?.text ?? "";
  }

  /** What `pattern` finds in the next word, which is taken then. */
  match(pattern: RegExp): RegExpExecArray | null {
    const found = this.isEnd ? null : pattern.exec(this.peek());
    if (found !== null) this.#next++;
    return found;
  }

  /** What `pattern` finds in the last word, which is taken away then. */
  withoutLast(pattern: RegExp): readonly [RegExpExecArray | null, Words] {
    const rest = this.words.slice(this.#next);
    const found = pattern.exec(rest.at(-1)?.text ?? "");
    return [found, new Words(found === null ? rest : rest.slice(0, -1))];
  }

  get rest(): readonly Word[] {
    return this.words.slice(this.#next);
  }
}

/** Why a command cannot be read; leaves the parser, and is caught where commands are. */
export class CrmFault extends Error {}

/** Without the attributes that are undefined. */
export const element = (
  name: string,
  at: Place,
  attributes: Readonly<Record<string, string | undefined>>,
  children: readonly Element[] = [],
): Element => ({
  name,
  // Each its own, by which elements are told apart.
  at: { ...at },
  attributes: Object.fromEntries(
    Object.entries(attributes).flatMap(([key, value]) => value === undefined ? [] : [[key, value]]),
  ),
  children,
});
