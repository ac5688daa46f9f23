/**
 * What operators asked of the cluster while it runs: a map that every node holds, where the entry
 * with the later stamp wins (a last-writer-wins register per key). Merging is commutative,
 * associative and idempotent, so the nodes agree however their messages travel.
 */
import * as v from "valibot";
import { jsonBytes, MAX_STAMP, SETTINGS_BYTES } from "../config/bounds.ts";
import type { NodeName } from "../names.ts";
import { byName, NAME, type Read, SENTENCE, typed, upTo } from "../schema.ts";

/** The saved state takes texts and names of any length: `keepable` then leaves out what is too long. */
export const setting = (
  text: v.GenericSchema<unknown, string>,
  name: v.GenericSchema<unknown, string>,
  counter: v.GenericSchema<unknown, number>,
) =>
  v.object({
    /** Null: it has been taken back. */
    value: v.nullable(text),
    stamp: v.object({
      /** Above all that the writer had seen, and not below its wall clock in seconds. */
      counter,
      by: typed<NodeName>(name),
    }),
    /** Whose command it was, as the writer's host knows the user; absent: nobody's, or not known. */
    user: v.optional(name),
  });
const SETTING = setting(SENTENCE, NAME, upTo(MAX_STAMP));
export interface Setting extends Read<typeof SETTING> {}
export type Stamp = Setting["stamp"];

/** By key, e.g. `standby/NODE`; `KINDS` of the coordinator has the kinds that this hb knows. */
export const SETTINGS = byName(SETTING);
export type Settings = Read<typeof SETTINGS>;

const compareStamps = (one: Stamp, other: Stamp): number =>
  one.counter - other.counter || (one.by < other.by ? -1 : one.by > other.by ? 1 : 0);

/** Of each key the later entry. Returns `mine` itself where `theirs` brings nothing new. */
export function mergeSettings(mine: Settings, theirs: Settings): Settings {
  const news = Object.entries(theirs).filter(([key, setting]) => {
    const known = mine[key];
    return known === undefined || compareStamps(setting.stamp, known.stamp) > 0;
  });
  return news.length === 0 ? mine : { ...mine, ...Object.fromEntries(news) };
}

/** `mine`, where every entry that is not so in `before` bears the user's name. */
export function signSettings(mine: Settings, before: Settings, user: string): Settings {
  if (mine === before) return mine;
  const signed = Object.entries(mine).map(([key, setting]) =>
    [key, setting === before[key] ? setting : { ...setting, user }] as const
  );
  return Object.fromEntries(signed);
}

/** `mine` with one entry written now by `by`. */
export function writeSetting(
  mine: Settings,
  key: string,
  value: string | null,
  by: NodeName,
  wallSeconds: number,
): Settings {
  const highest = Object.values(mine).reduce((top, { stamp }) => Math.max(top, stamp.counter), 0);
  const counter = Math.min(MAX_STAMP, Math.max(highest + 1, Math.floor(wallSeconds)));
  return { ...mine, [key]: { value, stamp: { counter, by } } };
}

/** Why nobody could keep so many; null: they can be kept. */
export function explainExcess(settings: Settings): string | null {
  const bytes = jsonBytes(settings);
  return bytes <= SETTINGS_BYTES
    ? null
    : `runtime settings would use ${bytes} bytes; the limit is ${SETTINGS_BYTES}`;
}

/** Of what was saved all that can be kept and told to others: the latest first. */
export function keepable(saved: Settings): Settings {
  const entries = Object.entries(saved).filter(isTellable);
  let bytes = 0;
  return Object.fromEntries(
    entries.toSorted(([, one], [, other]) => compareStamps(other.stamp, one.stamp))
      .filter(([key, setting]) => (bytes += jsonBytes({ [key]: setting })) <= SETTINGS_BYTES),
  );
}

/** Receivers refuse others, and with them all that comes with them. */
const isTellable = ([key, setting]: readonly [string, Setting]): boolean =>
  v.is(SETTINGS, { [key]: setting });
