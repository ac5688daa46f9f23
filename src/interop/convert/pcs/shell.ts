/**
 * Splits a shell script or a terminal transcript into commands, without running anything. It
 * evaluates quotes, continuations and variables that the script itself sets. Any other shell
 * feature is an error, because a guess would produce a different cluster.
 */
import type { XmlPosition } from "../../cib/mod.ts";

export interface ParsedShellCommand {
  readonly at: XmlPosition;
  readonly words: readonly string[];
  /** The target of `> FILE`. */
  readonly output: string | null;
}

export class ShellScriptParseError extends Error {
  constructor(readonly at: XmlPosition, message: string) {
    super(message);
  }
}

/** Matches a shell prompt: `[root@n1 ~]# `, `root@n1:~# `, `n1# ` or `$ `. */
const PROMPT = String.raw`(?:\[[^\]\n]{1,200}\] ?[#$]|[\w@.:~/-]{1,200}[#$]|\$)[ \t]+`;
const PCS = String.raw`(?:sudo[ \t]+(?:-\w+[ \t]+)*)?(?:/[\w/]*/)?pcs[ \t]`;

const hasPcsAfter = (prefix: string, text: string): boolean =>
  new RegExp(String.raw`^[ \t]*${prefix}${PCS}`, "m").test(text);

export const containsPcsCommands = (text: string): boolean =>
  hasPcsAfter(`(?:${PROMPT}|# |.*(?:;|&&|\\bdo|\\bthen) )?`, text);

/**
 * Returns a pattern for the shell prompt if the text is a terminal transcript, or null if it is a
 * script. A line such as `# pcs …` can be a root prompt or a comment. It counts as a prompt only if
 * the text has no other pcs commands.
 */
function promptOf(text: string): RegExp | null {
  if (text.startsWith("#!")) return null;
  if (hasPcsAfter(PROMPT, text)) return new RegExp(`[ \\t]*(?:${PROMPT}|(?=${PCS}))`, "y");
  return hasPcsAfter("# ", text) && !hasPcsAfter("", text)
    ? new RegExp(`[ \\t]*# (?=${PCS}|cp |\\w+=)`, "y")
    : null;
}

const KEYWORDS = /^(?:if|for|while|until|case|select|function|eval|source|alias|read|unset|\.|!)$/;

/**
 * Yields the commands of a shell script or terminal transcript in order.
 *
 * @throws ShellScriptParseError at unsupported syntax, after yielding the commands before it.
 */
export function* parseShellCommands(text: string): Generator<ParsedShellCommand> {
  const scanner = new Scanner(text.replaceAll(/\r\n?/g, "\n"));
  while (!scanner.isEnd) {
    const command = scanner.command();
    if (command.words.length > 0) yield command;
  }
}

class Scanner {
  #offset = 0;
  #place: XmlPosition = { line: 1, column: 1 };
  readonly #variables = new Map<string, string>();
  readonly #prompt: RegExp | null;

  constructor(private readonly text: string) {
    this.#prompt = promptOf(text);
  }

  get isEnd(): boolean {
    return this.#offset >= this.text.length;
  }

  command(): ParsedShellCommand {
    // In a transcript, a line without a prompt is the output of a command.
    if (this.#prompt !== null && this.#place.column === 1 && this.#take(this.#prompt) === null) {
      this.#take(/[^\n]*/y);
    }
    this.#skipBlanks();
    const at = this.#place;
    const words: string[] = [];
    const assigned = new Map<string, string>();
    let output: string | null = null;
    for (; this.#take(/(?:#[^\n]*)?(?:\n|$)|;|&&/y) === null; this.#skipBlanks()) {
      if (this.#take(/2>&1|[2&]> ?\/dev\/null/y) !== null) continue;
      const name = words.length === 0 ? this.#take(/(?:export +)?([A-Za-z_]\w*)=/y)?.[1] : null;
      if (name) assigned.set(name, this.#word(false).join(""));
      else if (this.#take(/1?>(?![>&])[ \t]*/y) !== null) output = this.#word(false).join("");
      else words.push(...this.#word(true));
      if (KEYWORDS.test(words[0] ?? "")) throw unsupported(at, `the shell command "${words[0]}"`);
    }
    if (words.length === 0) assigned.forEach((value, name) => this.#variables.set(name, value));
    return { at, words, output };
  }

  #skipBlanks(): void {
    while (this.#take(/[ \t]+/y) !== null || this.#continues());
  }

  #continues(): boolean {
    return this.#take(this.#prompt === null ? /\\\n/y : /\\\n(?:> )?/y) !== null;
  }

  /**
   * Reads one shell word. If `splits` is true, an unquoted variable is split at white space, so the
   * result may have several words or none.
   */
  #word(splits: boolean): readonly string[] {
    const words: (string | null)[] = [null];
    const append = (text: string): void => void words.push((words.pop() ?? "") + text);
    const start = this.#offset;
    if (this.text[start] === "~") throw unsupported(this.#place, 'the shell operator "~"');
    while (this.#take(/(?=[ \t\n;]|&&|$)/y) === null) {
      if (this.#continues()) continue;
      const at = this.#place;
      const next = this.text[this.#offset];
      const literal = this.#take(/'([^']*)'|\\([^])|([^ \t\n\u00A0;&|<>(){`$'"\\]+)/y);
      if (literal !== null) append(literal[1] ?? literal[2] ?? literal[0]);
      else if (next === '"') append(this.#doubleQuoted());
      else if (next === "$") {
        const value = this.#variable(/\$(?=\s|$)/y);
        (splits ? value.split(/[ \t\n]+/) : [value]).forEach((part, index) => {
          if (index > 0) words.push(null);
          if (part !== "") append(part);
        });
      } else if (next === "'") throw new ShellScriptParseError(at, "the quote is not closed");
      else if (next === "\u00A0") {
        throw new ShellScriptParseError(at, "replace the no-break space with a space");
      } else if (next === ">" && this.#offset > start) break;
      else throw unsupported(at, `the shell operator "${next}"`);
    }
    return words.filter((word) => word !== null);
  }

  #doubleQuoted(): string {
    const at = this.#place;
    let value = "";
    this.#take(/"/y);
    while (this.#take(/"/y) === null) {
      if (this.isEnd) throw new ShellScriptParseError(at, "the quote is not closed");
      if (this.#continues()) continue;
      const literal = this.#take(/\\([$`"\\])|\\|[^$`"\\]+/y);
      value += literal === null ? this.#variable(/\$(?=[\s"'])/y) : literal[1] ?? literal[0];
    }
    return value;
  }

  /**
   * Reads a shell variable reference and returns its value.
   *
   * @param plain matches a dollar sign that is a literal character.
   */
  #variable(plain: RegExp): string {
    const at = this.#place;
    if (this.#take(plain) !== null) return "$";
    const name = this.#take(/\$(?:\w+|\{\w+\})/y)?.[0].replaceAll(/\W/g, "");
    if (name === undefined) throw unsupported(at, "this shell substitution");
    const value = this.#variables.get(name);
    if (value === undefined) throw unsupported(at, "a variable that the script does not set");
    return value;
  }

  #take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#offset;
    const match = pattern.exec(this.text);
    if (match === null) return null;
    const lines = match[0].split("\n");
    this.#offset += match[0].length;
    this.#place = {
      line: this.#place.line + lines.length - 1,
      column: (lines.length > 1 ? 1 : this.#place.column) + (lines.at(-1)?.length ?? 0),
    };
    return match;
  }
}

const unsupported = (at: XmlPosition, what: string): ShellScriptParseError =>
  new ShellScriptParseError(
    at,
    `hb convert cannot evaluate ${what}; write out the resulting pcs commands`,
  );
