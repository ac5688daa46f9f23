/** Matches a time against calendar ranges such as `hours: "9-16"`. The calendar is UTC's. */

const DAY = 86_400_000;
/** The mean time between two new moons. */
const LUNATION = 29.530588853 * DAY;
/** The first mean new moon of the year 2000. */
const NEW_MOON = Date.UTC(2000, 0, 6, 14, 20);

const weekday = (date: Date): number => date.getUTCDay() || 7;

const yearday = (date: Date): number =>
  Math.floor((date.getTime() - Date.UTC(date.getUTCFullYear(), 0)) / DAY) + 1;

/** An ISO 8601 week belongs to the year of its Thursday. */
const thursday = (date: Date): Date => new Date(date.getTime() + (4 - weekday(date)) * DAY);

/** The nearest of eight phases, at noon so that it lasts all day. 0 is new moon, 4 is full moon. */
function moonPhase(date: Date): number {
  const noon = (Math.floor(date.getTime() / DAY) + 0.5) * DAY;
  const lunations = (noon - NEW_MOON) / LUNATION;
  return Math.round((lunations - Math.floor(lunations)) * 8) % 8;
}

const FIELDS: Readonly<Record<string, (date: Date) => number>> = {
  seconds: (date) => date.getUTCSeconds(),
  minutes: (date) => date.getUTCMinutes(),
  hours: (date) => date.getUTCHours(),
  weekdays: weekday,
  monthdays: (date) => date.getUTCDate(),
  yeardays: yearday,
  weeks: (date) => Math.ceil(yearday(thursday(date)) / 7),
  months: (date) => date.getUTCMonth() + 1,
  years: (date) => date.getUTCFullYear(),
  weekyears: (date) => thursday(date).getUTCFullYear(),
  moon: moonPhase,
};

/** `range` is "5", "5-9", "5-" or "-9". Any other text restricts nothing. */
function isInRange(value: number, range: string): boolean {
  const match = /^(\d*)(?:\s*-\s*(\d*))?$/.exec(range.trim());
  if (match === null) return true;
  const [, low, high] = match;
  if (high === undefined) return value === Number(low);
  return value >= Number(low) && (high === "" || value <= Number(high));
}

/** True if `now`, in seconds since 1970, is within every range. Unknown fields are ignored. */
export function matchesDateSpec(spec: Readonly<Record<string, string>>, now: number): boolean {
  const date = new Date(now * 1000);
  return Object.entries(FIELDS).every(([field, read]) =>
    spec[field] === undefined || isInRange(read(date), spec[field])
  );
}
