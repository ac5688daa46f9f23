/**
 * Parses ha.cf as Heartbeat does: each line has a directive followed by its values. Sources:
 * ha.cf(5) of Heartbeat 3.0.6, and the daemon's messages for slightly malformed files.
 */
import { formatSpellingSuggestion } from "../../../base/mod.ts";
import type { SourceStatement, StatementConversionTracker } from "../statement.ts";
import type { ConverterInputFile } from "../task.ts";

export interface HaCfDirective {
  readonly statement: SourceStatement;
  readonly name: HaCfDirectiveName;
  /** The words after the directive's name. Never empty. */
  readonly values: readonly string[];
}

/** All directives that Heartbeat accepts. */
export const HA_CF_DIRECTIVES = [
  ...["apiauth", "auto_failback", "autojoin", "baud", "bcast", "cluster", "compression"],
  ...["compression_threshold", "conn_logd_time", "coredumps", "coreroot", "crm"],
  ...["crm_daemon_dir", "crmd_spawns_pengine", "deadping", "deadtime", "debug"],
  ...["debugfile", "enable_config_writes", "env", "hbaping", "hbgenmethod", "hopfudge"],
  ...["initdead", "keepalive", "log_badpack", "logfacility", "logfile", "max_rexmit_delay"],
  ...["mcast", "mcast6", "memreserve", "msgfmt", "nice_failback", "node", "pacemaker"],
  ...["ping", "ping6", "ping_group", "quorum_server", "rds", "realtime"],
  ...["record_config_changes", "record_pengine_inputs", "respawn", "rtprio", "serial"],
  ...["stonith", "stonith_host", "syslogmsgfmt", "tipc", "traditional_compression"],
  ...["ucast", "ucast6", "udp", "udpport", "use_apphbd", "use_logd", "uuidfrom"],
  ...["warntime", "watchdog"],
] as const;

export type HaCfDirectiveName = typeof HA_CF_DIRECTIVES[number];

/**
 * Parses ha.cf into its known directives, omitting those without a value. Unlike Heartbeat, it
 * accepts a directive that is written in the wrong letter case or with an `=`.
 */
export function readHaCf(
  { name: file, text }: ConverterInputFile,
  account: StatementConversionTracker,
): readonly HaCfDirective[] {
  return text.split(/\r?\n/).flatMap((whole, index) => {
    const content = whole.replace(/#.*/, "");
    const [written = "", ...values] = content.trim().split(/\s+/);
    if (written === "") return [];
    const statement = {
      file,
      line: index + 1,
      column: content.search(/\S/) + 1,
      text: withoutSecrets(written, values),
    };
    account.enter(statement);
    const found = nameOf(written, values, statement, account);
    if (found !== null && found.values.length === 0) {
      account.needless(statement, "Heartbeat ignores a directive without a value");
    }
    return found === null || found.values.length === 0 ? [] : [{ statement, ...found }];
  });
}

function nameOf(
  written: string,
  values: readonly string[],
  statement: SourceStatement,
  account: StatementConversionTracker,
): Pick<HaCfDirective, "name" | "values"> | null {
  const [before = "", ...after] = written.split("=");
  const isAssigned = after.length > 0 || values[0]?.startsWith("=") === true;
  const name = HA_CF_DIRECTIVES.find((each) => each === before.toLowerCase());
  if (name === undefined) {
    account.refused(
      statement,
      `Heartbeat has no directive ${before || written}${
        formatSpellingSuggestion(before, HA_CF_DIRECTIVES)
      }`,
    );
    return null;
  }
  if (before !== name) {
    account.refused(statement, `Heartbeat requires lowercase: ${name}`);
  }
  if (!isAssigned) return { name, values };
  account.refused(statement, "Heartbeat requires a space between name and value, not =");
  const assigned = [after.join("="), ...values].map((word) => word.replace(/^=/, ""));
  return { name, values: assigned.filter((word) => word !== "") };
}

/** Hides the parameters of `stonith_host`, which may contain passwords. */
const withoutSecrets = (name: string, values: readonly string[]): string =>
  /^stonith_host/i.test(name) && values.length > 2
    ? [name, ...values.slice(0, 2), "…"].join(" ")
    : [name, ...values].join(" ");

/**
 * Looks up ha.cf directives. As in Heartbeat, the last line wins if a single-valued directive is
 * repeated.
 */
export class HaCfDirectiveLookup {
  constructor(
    readonly directives: readonly HaCfDirective[],
    readonly account: StatementConversionTracker,
  ) {}

  all(...names: readonly HaCfDirectiveName[]): readonly HaCfDirective[] {
    return this.directives.filter(({ name }) => names.includes(name));
  }

  last(...names: readonly HaCfDirectiveName[]): HaCfDirective | null {
    const all = this.all(...names);
    const last = all.at(-1) ?? null;
    for (const { statement } of all.slice(0, -1)) {
      const line = last?.statement.line;
      this.account.needless(statement, `overridden by line ${line}`);
    }
    return last;
  }

  /**
   * Parses a directive that takes one value. If the directive is repeated, its last line counts.
   * Heartbeat treats every word after the name as a value, so a trailing comment without `#` is an
   * error.
   *
   * @param read parses a word, and returns null if it is invalid.
   * @param kind describes a valid value in error messages.
   */
  value<Value>(
    name: HaCfDirectiveName,
    read: (word: string) => Value | null,
    kind: string,
  ): { readonly value: Value; readonly statement: SourceStatement } | null {
    const directive = this.last(name);
    if (directive === null) return null;
    const { statement, values: [first = "", ...others] } = directive;
    const refuse = (why: string) => this.account.refused(statement, why);
    const joined = read(`${first}${others[0] ?? ""}`);
    const value = read(first);
    if (value === null) {
      refuse(`Heartbeat would not start: "${first}" is not ${kind}`);
      return null;
    }
    if (others.length === 0) return { value, statement };
    const last = read(others.at(-1) ?? "");
    if (last !== null && others.every((word) => read(word) !== null)) {
      refuse(
        `multiple values; Heartbeat and the new file use the last one, ${others.at(-1)}`,
      );
      return { value: last, statement };
    }
    if (joined !== null && others.length === 1) {
      refuse(`Heartbeat does not allow a space inside a value; write ${first}${others[0]}`);
      return { value: joined, statement };
    }
    refuse(`Heartbeat reads "${others.join(" ")}" as additional values; start a comment with #`);
    return { value, statement };
  }
}

/** Compares node names case-insensitively, as Heartbeat does. */
export const nodeNamesEqualIgnoringCase = (node: string, name: string): boolean =>
  node.toLowerCase() === name.toLowerCase();

export const readUnsignedInteger = (word: string): number | null =>
  /^\d+$/.test(word) ? Number(word) : null;
