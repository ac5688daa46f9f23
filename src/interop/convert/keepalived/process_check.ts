/** Converts `vrrp_track_process` to a pgrep command. */
import { shellWord } from "../../../base/mod.ts";
import type { Entry } from "./entry.ts";
import type { Judge } from "./judge.ts";
import { numberOf } from "./tracked.ts";

type Directives = ReadonlyMap<string, Entry>;

/** The kernel truncates a process name to 15 characters. */
const COMM = 15;

/** Returns the shell command that checks for the process, or null if the block names no process. */
export function processCommand(directives: Directives, judge: Judge): string | null {
  const words = directives.get("process")?.args ?? [];
  const [program = ""] = words;
  if (program === "") return null;
  const usesCommandLine = words.length > 1 || directives.has("full_command") ||
    directives.has("param_match");
  const name = program.split("/").at(-1) ?? "";
  const directory = name === program ? "([^ ]*/)?" : "";
  const start = directory + escaped(words.join(" "));
  const selector = usesCommandLine
    ? `fx ${shellWord(start + suffix(directives, words.length > 1, judge))}`
    : `x ${shellWord(escaped(name.slice(0, COMM)))}`;
  const most = numberOf(directives, "quorum_max", [0, 65_535], judge);
  const least = numberOf(directives, "quorum", [1, 65_535], judge) ?? (most === 0 ? 0 : 1);
  if (least === 1 && most === null) return `pgrep -${selector}`;
  const count = `test "$(pgrep -c${selector})"`;
  return `${count} -ge ${least}${most === null ? "" : ` && ${count} -le ${most}`}`;
}

/** The pattern for the text that may follow the configured arguments. */
function suffix(directives: Directives, hasArguments: boolean, judge: Judge): string {
  const match = directives.get("param_match");
  if (match !== undefined) {
    const [mode] = match.args;
    if (mode === undefined) return "";
    if (mode === "initial" && hasArguments) return ".*";
    if (mode === "initial" || mode === "partial") return "( .*)?";
    judge.refused(match, "param_match must be initial or partial; keepalived ignores this line");
  }
  return hasArguments ? "" : "( .*)?";
}

const escaped = (text: string): string => text.replaceAll(/[.*+?^${}()|[\]\\]/g, "\\$&");
