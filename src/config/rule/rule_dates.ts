/** Parses the dates in rules, and validates ranges of hours, weekdays and other date units. */

/** The valid range of each date unit (Pacemaker Explained, "Date Specifications"). */
export const DATE_UNIT_RANGES: Readonly<Record<string, readonly [low: number, high: number]>> = {
  seconds: [0, 59],
  minutes: [0, 59],
  hours: [0, 23],
  monthdays: [1, 31],
  weekdays: [1, 7],
  yeardays: [1, 366],
  months: [1, 12],
  weeks: [1, 53],
  years: [1970, 9999],
  weekyears: [1970, 9999],
};

export const isDateUnit = (word: string): boolean => Object.hasOwn(DATE_UNIT_RANGES, word);

/** Returns the reason why `range` is invalid for `unit`, or null if it is valid. */
export function explainInvalidDateRange(unit: string, range: string): string | null {
  const [low, high] = DATE_UNIT_RANGES[unit] ?? [0, 0];
  const [, from, to = from] = /^(\d{1,4})(?:-(\d{1,4}))?$/.exec(range) ?? [];
  if (from === undefined || to === undefined) {
    return `"${range}" is not a valid range of ${unit}; write ${unit} ${low}, or ${unit} ` +
      `${low}-${high}`;
  }
  if (Number(from) < low || Number(to) > high) {
    return `"${range}" is out of range: ${unit} must be from ${low} to ${high}`;
  }
  return Number(from) > Number(to)
    ? `"${range}" ends before it begins; join two ranges with "or"`
    : null;
}

/**
 * Returns seconds since the Unix epoch, or null if `text` is not a valid date. The default time
 * zone is UTC.
 */
export function parseRuleDate(text: string): number | null {
  const found = /^(\d{4}-\d\d-\d\d)(?:T(\d\d:\d\d(?::\d\d)?)(?:Z|([+-]\d\d):?(\d\d))?)?$/.exec(
    text,
  );
  if (found === null) return null;
  const [, day = "", clock = "00:00", hours, minutes = "0"] = found;
  const time = `${day}T${clock.length === 5 ? `${clock}:00` : clock}`;
  const moment = Date.parse(`${time}Z`);
  // Reject dates such as 31 February, which `Date.parse` would roll over to a later day.
  if (Number.isNaN(moment) || !new Date(moment).toISOString().startsWith(time)) return null;
  const zone = hours === undefined
    ? 0
    : Number(hours) * 3600 + (hours.startsWith("-") ? -1 : 1) * Number(minutes) * 60;
  return moment / 1000 - zone;
}

/** The inverse of `parseRuleDate`. It omits a time of midnight. */
export const formatRuleDate = (seconds: number): string =>
  new Date(seconds * 1000).toISOString().replace(/\.\d+Z$/, "Z").replace("T00:00:00Z", "");
