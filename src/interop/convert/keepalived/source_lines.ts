/**
 * keepalived.conf's text as keepalived reads it before it looks for any meaning: comments cut off,
 * lines of other hosts left out, definitions put in. Source: keepalived.conf(5), 2.2.7, "Advanced
 * configuration".
 */

export interface SourceLine {
  /** From 1; of what a definition stands for, that of the line which names it. */
  readonly line: number;
  readonly text: string;
  /** Where a character of `text` stands in the file, from 1. */
  readonly columnOf: (index: number) => number;
}

export interface Source {
  readonly lines: readonly SourceLine[];
  /** `@other …`: what is there for hosts other than the one that was asked for. */
  readonly elsewhere: readonly SourceLine[];
}

/** Nobody's own file comes near; a definition that names itself would go on for ever. */
const MAX_LINES = 50_000;
const DEEPEST = 10;
const LONGEST = 10_000;

/** @param host the name that `@name` is compared with; null: lines for a single host are no one's. */
export function readSource(text: string, host: string | null): Source {
  const reader = new SourceReader(host);
  const physical = text.split(/\r?\n/);
  for (let at = 0; at < physical.length; at += 1) {
    const first = at;
    let whole = withoutComment(physical[at] ?? "");
    // keepalived itself knows this in definitions alone, and misreads it elsewhere.
    while (/\\\s*$/.test(whole) && at + 1 < physical.length) {
      at += 1;
      whole = `${whole.replace(/\\\s*$/, "")}\n${withoutComment(physical[at] ?? "")}`;
    }
    reader.read(whole, first + 1);
  }
  return reader;
}

/** The hosts that a file has lines for: `@name` and, since there it is not them, `@^name`. */
export function hostsNamedIn(text: string): readonly string[] {
  const names = text.split("\n").flatMap((line) =>
    /^\s*(?:\$\w+=\s*)?@\^?([^\s^]+)\s/.exec(withoutComment(line))?.[1] ?? []
  );
  return [...new Set(names)];
}

class SourceReader implements Source {
  readonly lines: SourceLine[] = [];
  readonly elsewhere: SourceLine[] = [];
  readonly #host: string | null;
  readonly #definitions = new Map<string, string>([["_HASH", "#"], ["_BANG", "!"]]);

  constructor(host: string | null) {
    this.#host = host;
    if (host !== null) this.#definitions.set("_INSTANCE", host);
  }

  read(text: string, line: number, depth = 0): void {
    const [, start = "", not, name, rest = ""] = /^(\s*)@(\^?)(\S+)(?:\s+([^]*))?$/.exec(text) ??
      [];
    if (name === undefined) return this.#readOwn(text, line, depth, 0);
    const shift = text.length - rest.length;
    if ((name === this.#host) === (not === "")) return this.#readOwn(rest, line, depth, shift);
    this.elsewhere.push({ line, text: text.trim(), columnOf: () => start.length + 1 });
  }

  #readOwn(text: string, line: number, depth: number, shift: number): void {
    const [, name, value = ""] = /^\s*\$([A-Za-z_]\w*)=([^]*)$/.exec(text) ?? [];
    if (name !== undefined) {
      this.#definitions.set(name, value.trim());
      return;
    }
    const joined = text.replaceAll("\n", " ");
    const filled = this.#fill(joined);
    if (filled === text) {
      this.#add({ line, text, columnOf: (index) => index + shift + 1 });
      return;
    }
    const column = joined.search(/\S|$/) + shift + 1;
    const columnOf = () => column;
    // What a definition stands for may begin with a condition, or define something itself.
    for (const each of filled.split("\n")) {
      if (/^\s*[@$]/.test(each) && depth < DEEPEST) this.read(each, line, depth + 1);
      else this.#add({ line, text: each, columnOf });
    }
  }

  #add(line: SourceLine): void {
    if (line.text.trim() !== "" && this.lines.length < MAX_LINES) this.lines.push(line);
  }

  /** What is not defined stays as it is. */
  #fill(text: string): string {
    let filled = text;
    for (let round = 0; round < DEEPEST; round += 1) {
      const next = filled.replaceAll(
        /\$\{(\w+)\}|\$(\w+)(?=\s|$)/g,
        (found, braced, bare) => this.#definitions.get(braced ?? bare) ?? found,
      );
      if (next === filled || next.length > LONGEST) break;
      filled = next;
    }
    return filled;
  }
}

/** `#` and `!` begin one anywhere but in quotes. */
function withoutComment(line: string): string {
  let quote = "";
  for (let at = 0; at < line.length; at += 1) {
    const character = line[at] ?? "";
    if (character === "\\") at += 1;
    else if (quote !== "") quote = character === quote ? "" : quote;
    else if (character === '"' || character === "'") quote = character;
    else if (character === "#" || character === "!") return line.slice(0, at);
  }
  // An apostrophe is no quote where nothing ends it.
  return quote === "" ? line : line.replace(/[#!].*$/, "");
}
