/**
 * A single-pass scan of TOML text that runs before the parser. It rejects input that would keep the
 * parser busy for minutes or overflow its stack. It finds:
 * - each key that is set twice in one table, with the line of its first definition;
 * - the first construct that exceeds a size limit.
 *
 * The scan recognizes only strings, comments and brackets, and leaves syntax errors to the parser.
 */
import type { LineAndColumn } from "./problem.ts";

/**
 * The maximum nesting depth of brackets, and the maximum number of parts in a dotted key.
 * cluster.toml needs three of each.
 */
const MAX_DEPTH = 32;
/** The maximum length of one string or number, in characters. */
const MAX_TEXT = 65_536;
/**
 * The maximum number of values in a file. 10,000 resources with one constraint each need about two
 * thirds of this limit.
 */
const MAX_VALUES = 150_000;

export interface TomlOutline {
  /** The number of headers, keys and list items. */
  readonly values: number;
  /**
   * The position and description of the first size limit that the text exceeds. Null if the text is
   * safe to parse.
   */
  readonly excess: { readonly at: LineAndColumn; readonly reason: string } | null;
  /**
   * The keys that are set twice in one table, in file order. A duplicate whose value spans several
   * lines is not listed.
   */
  readonly again: readonly DuplicateTomlKey[];
}

export interface DuplicateTomlKey {
  readonly line: number;
  readonly first: number;
}

/** Scans the text, whose line endings must be LF. */
export const scanTomlOutline = (text: string): TomlOutline => new Outliner(text).read();

const KEY = /[ \t]*([A-Za-z0-9_-]+)[ \t]*=/y;
const HEADER = /[ \t]*\[/y;
/**
 * Matches consecutive characters that do not affect the TOML structure, so the scanner can skip
 * them.
 */
const PLAIN = /[^\n#"'[\]{}.=,]+/y;

class Outliner {
  #at = 0;
  #line = 1;
  #lineStart = 0;
  #values = 0;
  #texts = 0;
  #excess: TomlOutline["excess"] = null;
  /** The line of each key in the current table. */
  #seen = new Map<string, number>();
  readonly #again: DuplicateTomlKey[] = [];

  constructor(private readonly text: string) {}

  read(): TomlOutline {
    while (this.#at < this.text.length && this.#excess === null) this.#statement();
    return { values: this.#values, excess: this.#excess, again: this.#again };
  }

  /** Scans one statement: a table header, or a key with its whole value. */
  #statement(): void {
    const line = this.#line;
    const key = this.#match(KEY)?.[1];
    if (this.#match(HEADER) !== null) {
      this.#seen = new Map();
      this.#countValue();
    }
    this.#walk();
    if (key === undefined) return;
    const first = this.#seen.get(key);
    if (first === undefined) this.#seen.set(key, line);
    // Record a duplicate key only if the key and its value are on one line, so that the scanner is
    // now on the next line.
    else if (this.#line === line + 1) {
      this.#again.push({ line, first });
      this.#values -= 1;
    }
  }

  /**
   * Advances to the end of the current statement, which is the first newline outside all brackets.
   */
  #walk(): void {
    let depth = 0;
    let dots = 0;
    while (this.#at < this.text.length && this.#excess === null) {
      const character = this.text[this.#at];
      switch (character) {
        case "\n":
          this.#nextLine();
          if (depth <= 0) return;
          continue;
        case "#":
          this.#skipTo(this.text.indexOf("\n", this.#at));
          continue;
        case '"':
        case "'":
          this.#string(character);
          continue;
        case "[":
        case "{":
          depth += 1;
          dots = 0;
          if (depth > MAX_DEPTH) {
            this.#exceed(`brackets are nested more than ${MAX_DEPTH} levels deep`);
          }
          break;
        case "]":
        case "}":
          depth -= 1;
          break;
        case ".":
          dots += 1;
          if (dots >= MAX_DEPTH) this.#exceed(`a key has more than ${MAX_DEPTH} parts`);
          break;
        case "=":
        case ",":
          dots = 0;
          this.#countValue();
          break;
        default:
          this.#plain();
          continue;
      }
      this.#at += 1;
    }
    // Count a last line that has no line ending.
    if (this.#at >= this.text.length) this.#line += 1;
  }

  #match(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    return pattern.exec(this.text);
  }

  #countValue(): void {
    this.#values += 1;
    if (this.#values > MAX_VALUES) this.#exceed(`it has more than ${MAX_VALUES} values`);
  }

  #plain(): void {
    const length = this.#match(PLAIN)?.[0].length ?? 1;
    if (length > MAX_TEXT) this.#exceed(`a value has more than ${MAX_TEXT} characters`);
    this.#at += length;
  }

  #string(quote: string): void {
    const start = this.#at;
    this.#texts += 1;
    if (this.#texts > MAX_VALUES) this.#exceed(`it has more than ${MAX_VALUES} strings`);
    const long = this.text.startsWith(quote.repeat(3), start);
    const end = long ? this.#endOfLong(quote, start + 3) : this.#endOfShort(quote, start + 1);
    if (end - start > MAX_TEXT) {
      this.#exceed(`a string has more than ${MAX_TEXT} characters`);
    }
    for (let at = start; long && at < end; at++) {
      if (this.text[at] === "\n") [this.#line, this.#lineStart] = [this.#line + 1, at + 1];
    }
    this.#at = end;
  }

  /**
   * Returns the offset after a single-line string's closing quote, or the end of the line if the
   * string is unterminated.
   */
  #endOfShort(quote: string, from: number): number {
    for (let at = from; at < this.text.length; at++) {
      if (this.text[at] === "\n") return at;
      if (this.text[at] === quote) return at + 1;
      if (quote === '"' && this.text[at] === "\\" && this.text[at + 1] !== "\n") at += 1;
    }
    return this.text.length;
  }

  #endOfLong(quote: string, from: number): number {
    for (let at = from; at < this.text.length; at++) {
      if (this.text[at] === "\\" && quote === '"') at += 1;
      else if (this.text.startsWith(quote.repeat(3), at)) {
        let end = at + 3;
        // TOML allows a multi-line string to end with one or two quotes directly before its closing
        // delimiter. Skip those too.
        while (end < at + 5 && this.text[end] === quote) end += 1;
        return end;
      }
    }
    return this.text.length;
  }

  #nextLine(): void {
    this.#line += 1;
    this.#at += 1;
    this.#lineStart = this.#at;
  }

  #skipTo(end: number): void {
    this.#at = end < 0 ? this.text.length : end;
  }

  #exceed(reason: string): void {
    const at = { line: this.#line, column: this.#at - this.#lineStart + 1 };
    this.#excess ??= { at, reason };
  }
}
