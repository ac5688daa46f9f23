/** The `--for TIME` option, which makes a runtime setting expire. */
import { parseDurationMillis } from "../../config/mod.ts";
import { ok, refuse, type Result } from "../../base/mod.ts";
import { formatMillis, type Millis } from "../../model/mod.ts";
import type { ControlRequestProgress } from "./await_effect.ts";
import type { CommandOption, ParsedArgs } from "../command.ts";

export const SETTING_LIFETIME_OPTION: CommandOption = {
  name: "for",
  value: "TIME",
  help: "Revert after TIME, e.g. 30m or 2h; the timer survives restarts",
};

/**
 * Parses --for. Returns the duration, null if the option is absent, or the reason why the value is
 * invalid.
 */
export function parseSettingLifetimeOption({ values }: ParsedArgs): Result<Millis | null, string> {
  const typed = values.get("for");
  if (typed === undefined) return ok(null);
  const length = parseDurationMillis(typed);
  return length === null || length === 0
    ? refuse(
      `${typed} is not a valid duration; specify a positive number with a unit, e.g. 30m, 2h`,
    )
    : ok(length);
}

/** Returns the request field `lasts`, which is the lifetime of a runtime setting. */
export const settingLifetimeRequestField = (lasts: Millis | null): { readonly lasts?: Millis } =>
  lasts === null ? {} : { lasts };

/** Adds the expiry time to the message of a completed request. */
export function withSettingExpiryMessage(
  progress: ControlRequestProgress,
  lasts: Millis | null,
): ControlRequestProgress {
  if (lasts === null || progress.kind !== "done") return progress;
  return {
    ...progress,
    more: [...progress.more ?? [], `this setting expires in ${formatMillis(lasts)}`],
  };
}
