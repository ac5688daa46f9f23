/** `--for TIME`: what an operator wants only for a while. */
import { parseTime } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { formatMillis, type Millis } from "../../model/mod.ts";
import type { Progress } from "./await_effect.ts";
import type { Option, ParsedArgs } from "../command.ts";

export const FOR: Option = {
  name: "for",
  value: "TIME",
  help: "Revert after TIME, e.g. 30m or 2h; the timer survives restarts",
};

/** Null: until it is taken back. The problem is a clause. */
export function lastsOf({ values }: ParsedArgs): Result<Millis | null, string> {
  const typed = values.get("for");
  if (typed === undefined) return ok(null);
  const length = parseTime(typed);
  return length === null || length === 0
    ? refuse(
      `${typed} is not a valid duration; specify a positive number with a unit, e.g. 30m, 2h`,
    )
    : ok(length);
}

/** As the daemon is asked for it. An earlier hb is not asked for what it does not know. */
export const limited = (lasts: Millis | null): { readonly lasts?: Millis } =>
  lasts === null ? {} : { lasts };

/** What is done says when it ends. */
export function withEnd(progress: Progress, lasts: Millis | null): Progress {
  if (lasts === null || progress.kind !== "done") return progress;
  return {
    ...progress,
    more: [...progress.more ?? [], `this setting expires in ${formatMillis(lasts)}`],
  };
}
