/** Converts `vrrp_track_process` to a pgrep command. */
import { quoteShellArgument } from "../../../base/mod.ts";
import type { KeepalivedDirective } from "./entry.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import { readKeepalivedNumberInRange } from "./tracked.ts";

type Directives = ReadonlyMap<string, KeepalivedDirective>;

/** The kernel truncates a process name to 15 characters. */
const COMM = 15;

/** Returns the shell command that checks for the process, or null if the block names no process. */
export function buildPgrepCheckCommand(
  directives: Directives,
  reporter: KeepalivedConversionReporter,
): string | null {
  const words = directives.get("process")?.args ?? [];
  const [program = ""] = words;
  if (program === "") return null;
  const usesCommandLine = words.length > 1 || directives.has("full_command") ||
    directives.has("param_match");
  const name = program.split("/").at(-1) ?? "";
  const directory = name === program ? "([^ ]*/)?" : "";
  const start = directory + escaped(words.join(" "));
  const selector = usesCommandLine
    ? `fx ${quoteShellArgument(start + suffix(directives, words.length > 1, reporter))}`
    : `x ${quoteShellArgument(escaped(name.slice(0, COMM)))}`;
  const max = readKeepalivedNumberInRange(directives, "quorum_max", [0, 65_535], reporter);
  const min = readKeepalivedNumberInRange(directives, "quorum", [1, 65_535], reporter) ??
    (max === 0 ? 0 : 1);
  if (min === 1 && max === null) return `pgrep -${selector}`;
  const count = `test "$(pgrep -c${selector})"`;
  return `${count} -ge ${min}${max === null ? "" : ` && ${count} -le ${max}`}`;
}

/**
 * Returns the end of the pgrep pattern. It specifies what may follow the configured arguments on
 * the process's command line, as set by keepalived's `param_match`.
 */
function suffix(
  directives: Directives,
  hasArguments: boolean,
  reporter: KeepalivedConversionReporter,
): string {
  const match = directives.get("param_match");
  if (match !== undefined) {
    const [mode] = match.args;
    if (mode === undefined) return "";
    if (mode === "initial" && hasArguments) return ".*";
    if (mode === "initial" || mode === "partial") return "( .*)?";
    reporter.refused(match, "param_match must be initial or partial; keepalived ignores this line");
  }
  return hasArguments ? "" : "( .*)?";
}

const escaped = (text: string): string => text.replaceAll(/[.*+?^${}()|[\]\\]/g, "\\$&");
