/**
 * Parses keepalived.conf into a tree. Each entry has a keyword, arguments and an optional block.
 */
import type { SourceStatement, StatementConversionTracker } from "../statement.ts";
import type { ConverterInputFile } from "../task.ts";
import { type KeepalivedConfLine, MAX_LINES, preprocessKeepalivedConf } from "./source_lines.ts";

export interface KeepalivedDirective {
  readonly keyword: string;
  /** The arguments, without quotes. */
  readonly args: readonly string[];
  readonly statement: SourceStatement;
  /**
   * The entry's text including its block, without comments and with definitions expanded. It may
   * contain secrets.
   */
  readonly source: string;
  /**
   * The entries inside this entry's `{ … }` block. Null if the entry has no block, or if the
   * converter treats the whole block as one statement.
   */
  readonly block: readonly KeepalivedDirective[] | null;
}

/**
 * The keepalived.conf blocks whose lines are converted one by one. Any other block is treated as a
 * single statement.
 */
const READ_BLOCKS: ReadonlySet<string> = new Set([
  "global_defs",
  "vrrp_instance",
  "vrrp_sync_group",
  "group",
  "vrrp_script",
  "vrrp_track_process",
  "vrrp_track_file",
  "track_interface",
  "track_script",
  "track_process",
  "track_file",
  "track_bfd",
  "unicast_peer",
  "virtual_ipaddress",
  "virtual_ipaddress_excluded",
  "virtual_routes",
  "virtual_rules",
]);

/**
 * Keywords that occur only at the top level. Inside a block, they reveal a missing closing brace.
 */
const OUTERMOST: ReadonlySet<string> = new Set([
  "global_defs",
  "vrrp_instance",
  "vrrp_sync_group",
  "vrrp_script",
  "vrrp_track_process",
  "virtual_server",
  "virtual_server_group",
]);

/** Keywords whose arguments are secrets. */
const SECRET: ReadonlySet<string> = new Set(["auth_pass", "password"]);

/**
 * Parses keepalived.conf separately for each host. It also collects the file's statements, so that
 * the converter can report whether each was converted. A line that applies to several hosts is
 * collected only once.
 */
export class KeepalivedParser {
  readonly #statements = new Map<string, SourceStatement>();
  /** The lines that were skipped for some host because of an `@host` condition, by line number. */
  readonly #elsewhere = new Map<number, KeepalivedConfLine>();
  readonly #read = new Set<number>();
  #words: readonly Word[] = [];

  constructor(readonly file: ConverterInputFile, readonly account: StatementConversionTracker) {}

  read(host: string | null): readonly KeepalivedDirective[] {
    const { lines, elsewhere, excess } = preprocessKeepalivedConf(this.file.text, host);
    if (excess !== null) {
      this.account.refused(
        this.#statement(excess, 0, "the rest of the file"),
        `hb convert reads only ${MAX_LINES} lines that are not blank or comments`,
      );
    }
    for (const { line } of lines) this.#read.add(line);
    for (const each of elsewhere) this.#elsewhere.set(each.line, each);
    const words = lines.flatMap(wordsOf);
    this.#words = words;
    const open: Open[] = [{ header: null, entries: [], isWhole: false }];
    for (let at = 0; at < words.length;) at = this.#take(words, at, open);
    const unclosed = open.slice(1);
    for (const { header } of unclosed) this.#unclosed(header, "the end of the file");
    while (open.length > 1) this.#close(open, words.length);
    return open[0]?.entries ?? [];
  }

  /** Reports each line whose `@host` condition matched no cluster node. */
  finish(): void {
    for (const [line, each] of this.#elsewhere) {
      if (this.#read.has(line)) continue;
      const [host = ""] = each.text.split(/\s/);
      const statement = this.#statement(each, 0, each.text);
      this.account.left(
        statement,
        `this line applies to ${host.slice(1)}, which is not a cluster node`,
      );
    }
  }

  /** Consumes one entry or brace, and returns the index of the next token. */
  #take(words: readonly Word[], at: number, open: Open[]): number {
    const first = words[at];
    if (first === undefined || first.kind === "end") return at + 1;
    if (first.kind === "}") {
      if (open.length > 1) this.#close(open, at + 1);
      else this.#refuse(first, "}", "unmatched closing brace; keepalived ignores it");
      return at + 1;
    }
    let end = at;
    while (words[end]?.kind === "word") end += 1;
    // The block may begin on the next line.
    let next = end;
    while (words[next]?.kind === "end") next += 1;
    const hasBlock = words[next]?.kind === "{";
    const header = { first, start: at, words: words.slice(at, end) };
    if (first.kind === "{") {
      this.#refuse(first, "{", "a keyword is missing before this brace");
      open.push({ header, entries: [], isWhole: true });
      return at + 1;
    }
    if (hasBlock) {
      this.#closeForgotten(header, open);
      const isWhole = open.at(-1)?.isWhole === true || !READ_BLOCKS.has(first.text);
      open.push({ header, entries: [], isWhole });
      return next + 1;
    }
    const around = open.at(-1);
    if (around !== undefined && !around.isWhole) {
      around.entries.push(this.#entry(header, end, textOf(header), null));
    }
    return end;
  }

  #closeForgotten({ first, start }: Header, open: Open[]): void {
    if (!OUTERMOST.has(first.text)) return;
    while (open.length > 1) {
      this.#unclosed(open.at(-1)?.header ?? null, `line ${first.at.line}`);
      this.#close(open, start);
    }
  }

  #unclosed(header: Header | null, before: string): void {
    if (header === null) return;
    this.#refuse(header.first, textOf(header), `the closing } is missing before ${before}`);
  }

  #close(open: Open[], end: number): void {
    const closed = open.pop();
    const around = open.at(-1);
    if (closed?.header === null || closed === undefined || around === undefined) return;
    if (around.isWhole || closed.header.words.length === 0) return;
    const text = textOf(closed.header);
    around.entries.push(
      closed.isWhole
        ? this.#entry(closed.header, end, `${text} { … }`, null)
        : this.#entry(closed.header, end, text, closed.entries),
    );
  }

  #entry(
    { first, start, words }: Header,
    end: number,
    text: string,
    block: readonly KeepalivedDirective[] | null,
  ): KeepalivedDirective {
    // A block header without arguments, such as `global_defs {`, sets nothing. Do not add it to the
    // statements that must be converted.
    const isBareHeader = block !== null && block.length > 0 && words.length === 1;
    const statement = isBareHeader
      ? { file: this.file.name, ...placeOf(first), text }
      : this.#statement(first.at, first.index, text);
    return {
      keyword: first.text,
      args: words.slice(1).map((word) => word.text),
      statement,
      source: sourceOf(this.#words.slice(start, end)),
      block,
    };
  }

  #refuse(word: Word, text: string, why: string): void {
    const known = this.#statements.size;
    const statement = this.#statement(word.at, word.index, text);
    // Report the error only once, even if the file is read for several hosts.
    if (this.#statements.size > known) this.account.refused(statement, why);
  }

  #statement(at: KeepalivedConfLine, index: number, text: string): SourceStatement {
    const column = at.columnOf(index);
    const key = `${at.line}:${column}:${text}`;
    const known = this.#statements.get(key);
    if (known !== undefined) return known;
    const statement = { file: this.file.name, line: at.line, column, text };
    this.#statements.set(key, statement);
    this.account.enter(statement);
    return statement;
  }
}

interface Header {
  readonly first: Word;
  /** The index of the header's first word among all words of the file. */
  readonly start: number;
  readonly words: readonly Word[];
}

interface Open {
  /** The header of the block, or null for the top level of the file. */
  readonly header: Header | null;
  readonly entries: KeepalivedDirective[];
  readonly isWhole: boolean;
}

interface Word {
  readonly kind: "word" | "{" | "}" | "end";
  readonly text: string;
  /** The token as written, including quotes. */
  readonly raw: string;
  readonly at: KeepalivedConfLine;
  readonly index: number;
}

const placeOf = ({ at, index }: Word) => ({ line: at.line, column: at.columnOf(index) });

const sourceOf = (words: readonly Word[]): string =>
  [...Map.groupBy(words, ({ at }) => at)].map(([{ text }, onLine], index) => {
    const last = onLine.at(-1);
    const start = index === 0 ? onLine[0]?.index : 0;
    return text.slice(start, last && last.index + last.raw.length).trimEnd();
  }).join("\n");

const textOf = ({ first, words }: Header): string =>
  SECRET.has(first.text) ? `${first.text} …` : words.map(({ raw }) => raw).join(" ");

/**
 * Matches one token of keepalived.conf. A brace is a separate token, except in `${…}` and in
 * unrendered Jinja or ERB placeholders. keepalived would fail on such placeholders, so they are
 * kept whole for the converter to report.
 */
const WORDS =
  /(\{\{.*?\}\}|\{%.*?%\}|<%.*?%>|\$\{[^}]*\}|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^\s{}])+|[{}]/g;

function wordsOf(at: KeepalivedConfLine): readonly Word[] {
  const words = [...at.text.matchAll(WORDS)].map(({ 0: raw, index }): Word => {
    const kind = raw === "{" || raw === "}" ? raw : "word";
    return { kind, text: kind === "word" ? unquoted(raw) : raw, raw, at, index };
  });
  return [...words, { kind: "end", text: "", raw: "", at, index: at.text.length }];
}

/**
 * Removes quotes. Backslashes remain unless they escape a quote or a backslash, because scripts are
 * passed to a shell.
 */
const unquoted = (raw: string): string =>
  raw.replaceAll(
    /"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'/g,
    (_, double, single) => (double ?? single).replaceAll(/\\(["'\\])/g, "$1"),
  );
