/** An error or warning in a configuration file, with its source position. */
import { escapeUnprintable } from "../../base/mod.ts";
import { isSecretParameterName, type Release } from "../../model/mod.ts";

export interface ConfigProblem {
  /** An error makes hb reject the file; a warning describes a risk. */
  readonly severity: "error" | "warning";
  readonly file: string;
  /** Lines and columns are numbered from 1. */
  readonly line: number;
  readonly column: number;
  /**
   * The text of the problem. For an error, it has the form "Cannot <verb> <thing>: <reason with the
   * value>; <what to do>".
   */
  readonly message: string;
  /**
   * Present only on an "and N more of this kind" summary: the number of similar problems that were
   * omitted.
   */
  readonly count?: number;
  /** Marks a warning that `hb check --strict` accepts. */
  readonly isAdvice?: boolean;
}

/** A key that the last release rejects, and the first release that accepts it. */
export interface NewerSyntax {
  readonly what: string;
  readonly since: Release;
}

export interface LineAndColumn {
  readonly line: number;
  readonly column: number;
}

/**
 * Formats a problem like a compiler diagnostic, so that editors can jump to it: `cluster.toml:12:7:
 * error: …`.
 */
export function formatConfigProblem(problem: ConfigProblem): string {
  const { file, line, column, severity, message } = problem;
  return `${file}:${line}:${column}: ${severity}: ${message}`;
}

/** The maximum number of reported problems with similar messages. Further ones are only counted. */
const MAX_REPORTED_PER_KIND = 100;
/** The maximum number of groups of similar messages that are counted separately. */
const MAX_KINDS = 100;

/** A counter for problems whose messages differ only in names, numbers and quoted text. */
interface Kind {
  count: number;
  /**
   * The position of the first problem that was omitted because there were too many similar
   * problems. Null if none was omitted.
   */
  more: LineAndColumn | null;
}

type Level = ConfigProblem["severity"] | "advice";

/** @param kind a level, or the name of a counter, which begins with its level. */
const severityOf = (kind: string): Pick<ConfigProblem, "severity" | "isAdvice"> =>
  kind.startsWith("advice")
    ? { severity: "warning", isAdvice: true }
    : { severity: kind.startsWith("error") ? "error" : "warning" };

/** Collects the problems of one file, and limits the number of similar ones. */
export class ConfigProblemList {
  readonly #file: string;
  readonly #problems: ConfigProblem[] = [];
  readonly #kinds = new Map<string, Kind>();
  readonly #syntax = new Map<string, NewerSyntax>();
  #hasErrors = false;

  constructor(file: string) {
    this.#file = file;
  }

  error(at: LineAndColumn, message: string): void {
    this.#add("error", at, message);
  }

  warning(at: LineAndColumn, message: string): void {
    this.#add("warning", at, message);
  }

  advice(at: LineAndColumn, message: string): void {
    this.#add("advice", at, message);
  }

  /** Records syntax that is a problem only for an older hb. */
  noteSyntax(used: NewerSyntax | null): void {
    if (used !== null) this.#syntax.set(`${used.since} ${used.what}`, used);
  }

  get syntax(): readonly NewerSyntax[] {
    return [...this.#syntax.values()];
  }

  get hasErrors(): boolean {
    return this.#hasErrors;
  }

  /**
   * Returns the problems in file order. If there were too many similar problems, one "and N more"
   * entry stands for the omitted ones.
   */
  inOrder(): readonly ConfigProblem[] {
    const more = [...this.#kinds].flatMap(
      ([kind, { count: all, more }]): readonly ConfigProblem[] => {
        if (more === null) return [];
        const count = all - MAX_REPORTED_PER_KIND;
        const message = `and ${formatCount(count)} more of this kind`;
        return [{ ...severityOf(kind), file: this.#file, ...more, message, count }];
      },
    );
    return [...this.#problems, ...more].toSorted((one, other) =>
      one.line - other.line || one.column - other.column
    );
  }

  #add(
    severity: Level,
    { line, column }: LineAndColumn,
    message: string,
  ): void {
    if (severity === "error") this.#hasErrors = true;
    const kind = this.#kindOf(severity, message);
    kind.count += 1;
    if (kind.count > MAX_REPORTED_PER_KIND) {
      kind.more ??= { line, column };
      return;
    }
    const shown = escapeUnprintable(withoutSecret(message));
    this.#problems.push({
      ...severityOf(severity),
      file: this.#file,
      line,
      column,
      message: shown,
    });
  }

  /**
   * Returns the counter that this message shares with similar messages. Once `MAX_KINDS` counters
   * exist, all new kinds of message share one counter per severity.
   */
  #kindOf(severity: Level, message: string): Kind {
    const reason = `${severity} ${reasonOf(message)}`;
    const name = this.#kinds.has(reason) || this.#kinds.size < MAX_KINDS ? reason : severity;
    const kind = this.#kinds.get(name) ?? { count: 0, more: null };
    this.#kinds.set(name, kind);
    return kind;
  }
}

/**
 * Redacts the value of a secret key from a message. Messages quote the file, and a reload writes
 * them to the log.
 */
function withoutSecret(message: string): string {
  for (const { 0: setting, 1: name = "", index } of message.matchAll(/([\w-]+)["']?\s*=\s*/g)) {
    if (!isSecretParameterName(name)) continue;
    const from = index + setting.length;
    const reason = message.lastIndexOf(": ");
    return `${message.slice(0, from)}****${reason < from ? "" : message.slice(reason)}`;
  }
  return message;
}
/**
 * Returns the part of an error message after the first ": ", with numbers and quoted text masked.
 * Similar messages therefore give the same result.
 */
const reasonOf = (message: string): string =>
  message.slice(message.indexOf(": ") + 1, MAX_REASON).replaceAll(/"[^"]*"|\S*\d\S*/g, "#");

const MAX_REASON = 300;

/** Formats a number with thousands separators: `299,900`. */
const formatCount = (count: number): string => String(count).replace(/\B(?=(\d{3})+$)/g, ",");
