/**
 * Preprocesses keepalived.conf as keepalived does: strips comments, drops the lines for other hosts
 * and expands definitions. Source: keepalived.conf(5), 2.2.7, "Advanced configuration".
 */

export interface KeepalivedConfLine {
  /**
   * The line number, from 1. Text expanded from a definition has the number of the line that uses
   * it.
   */
  readonly line: number;
  readonly text: string;
  /** Maps an index in `text` to its column in the file, counted from 1. */
  readonly columnOf: (index: number) => number;
}

export interface PreprocessedKeepalivedConf {
  readonly lines: readonly KeepalivedConfLine[];
  /** The lines that an `@host` condition excludes for this host. */
  readonly elsewhere: readonly KeepalivedConfLine[];
  /** The first line above `MAX_LINES`. It and all later lines are omitted. */
  readonly excess: KeepalivedConfLine | null;
}

/**
 * Limits that stop the endless expansion of recursive `$NAME=…` definitions in keepalived.conf. No
 * real file comes close to them.
 */
export const MAX_LINES = 50_000;
const MAX_DEPTH = 10;
const MAX_LINE_LENGTH = 10_000;

/**
 * Preprocesses the text of keepalived.conf for one host.
 * @param host the host name to compare with `@name` conditions. If it is null, all `@name` lines
 * are excluded.
 */
export function preprocessKeepalivedConf(
  text: string,
  host: string | null,
): PreprocessedKeepalivedConf {
  const reader = new SourceReader(host);
  const physical = text.split(/\r?\n/);
  for (let at = 0; at < physical.length; at += 1) {
    const first = at;
    let whole = withoutComment(physical[at] ?? "");
    // Join lines that end with a backslash. keepalived itself supports this only in `$NAME=`
    // definitions, and misreads it elsewhere.
    while (/\\\s*$/.test(whole) && at + 1 < physical.length) {
      at += 1;
      whole = `${whole.replace(/\\\s*$/, "")}\n${withoutComment(physical[at] ?? "")}`;
    }
    reader.read(whole, first + 1);
  }
  return reader;
}

/** Returns the host names that appear in `@name` and `@^name` conditions. */
export function hostNamesInConditions(text: string): readonly string[] {
  const names = text.split("\n").flatMap((line) =>
    /^\s*(?:\$\w+=\s*)?@\^?([^\s^]+)\s/.exec(withoutComment(line))?.[1] ?? []
  );
  return [...new Set(names)];
}

class SourceReader implements PreprocessedKeepalivedConf {
  readonly lines: KeepalivedConfLine[] = [];
  readonly elsewhere: KeepalivedConfLine[] = [];
  excess: KeepalivedConfLine | null = null;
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
    const filled = this.#expand(joined);
    if (filled === text) {
      this.#add({ line, text, columnOf: (index) => index + shift + 1 });
      return;
    }
    const column = joined.search(/\S|$/) + shift + 1;
    const columnOf = () => column;
    // In keepalived.conf, a `$NAME` may expand to an `@host` condition or to another `$NAME`
    // definition. Preprocess such lines again.
    for (const each of filled.split("\n")) {
      if (/^\s*[@$]/.test(each) && depth < MAX_DEPTH) this.read(each, line, depth + 1);
      else this.#add({ line, text: each, columnOf });
    }
  }

  #add(line: KeepalivedConfLine): void {
    if (line.text.trim() === "") return;
    if (this.lines.length < MAX_LINES) this.lines.push(line);
    else this.excess ??= line;
  }

  /** Expands `$NAME` and `${NAME}`. Undefined names stay unchanged. */
  #expand(text: string): string {
    let filled = text;
    for (let round = 0; round < MAX_DEPTH; round += 1) {
      const next = filled.replaceAll(
        /\$\{(\w+)\}|\$(\w+)(?=\s|$)/g,
        (found, braced, bare) => this.#definitions.get(braced ?? bare) ?? found,
      );
      if (next === filled || next.length > MAX_LINE_LENGTH) break;
      filled = next;
    }
    return filled;
  }
}

/** Strips a comment, which starts with `#` or `!` anywhere outside quotes. */
function withoutComment(line: string): string {
  let quote = "";
  for (let at = 0; at < line.length; at += 1) {
    const character = line[at] ?? "";
    if (character === "\\") at += 1;
    else if (quote !== "") quote = character === quote ? "" : quote;
    else if (character === '"' || character === "'") quote = character;
    else if (character === "#" || character === "!") return line.slice(0, at);
  }
  // If a quote is never closed (an apostrophe, for example), ignore the quoting and strip from the
  // first `#` or `!`.
  return quote === "" ? line : line.replace(/[#!].*$/, "");
}
