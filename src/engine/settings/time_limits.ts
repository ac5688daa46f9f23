/**
 * Standby, maintenance and bans that end by themselves. Their end is a setting of its own beside the wish, so
 * that an older hb, which passes it on unread, still knows the wish.
 */
import {
  type Millis,
  type NodeName,
  type Settings,
  type WallTime,
  writeSetting,
} from "../../model/mod.ts";
import type { Writer } from "./setting_kind.ts";
import { KINDS } from "./setting_kinds.ts";

/** A wish that is set and has an end. */
export interface TimedOverride {
  readonly wish: "standby" | "maintenance" | "ban";
  /** Null for the whole cluster, and for a ban. */
  readonly node: NodeName | null;
  /** Its key in the settings. */
  readonly key: string;
  /** By the wall clock of `by`. */
  readonly until: WallTime;
  readonly length: Millis;
  /** The node that took the command. */
  readonly by: NodeName;
  /** Of the wish. One that is written anew has another. */
  readonly counter: number;
}

export const standbyKey = (node: NodeName): string => KINDS.standby.keyOf([node]);
export const maintenanceKey = (node: NodeName | null): string =>
  node === null ? KINDS.maintenance.keyOf([]) : KINDS.nodeMaintenance.keyOf([node]);

/** Gives a wish that is set an end after `length`; null: it has none any more. */
export const setTimeLimit: Writer<[key: string, length: Millis | null]> = (
  settings,
  key,
  length,
  ...now
) => {
  const value = settings[key]?.value ?? null;
  if (value === null || length === null) {
    return KINDS.lifetime.change(settings, [key], null, ...now);
  }
  const [by, seconds] = now;
  // Written anew, the wish bears the name of the node that ends it.
  const anew = writeSetting(settings, key, value, by, seconds);
  const of = anew[key]?.stamp.counter ?? 0;
  const until = Math.round(seconds * 1000) + length;
  return KINDS.lifetime.write(anew, [key], { until, length, of }, ...now);
};

/** An end that belongs to an earlier wish of that key counts for nothing. */
export const timedOverrides = (settings: Settings): readonly TimedOverride[] =>
  KINDS.lifetime.entriesIn(settings).flatMap(({ names: [key], value, stamp: { by } }) => {
    const wish = settings[key];
    if (value === "over" || wish === undefined || wish.value === null) return [];
    const { stamp } = wish;
    if (stamp.counter !== value.of || stamp.by !== by) return [];
    const { until, length } = value;
    const [kind, node = null] = key.split("/") as [TimedOverride["wish"], NodeName?];
    return [{
      wish: kind,
      node: kind === "ban" ? null : node,
      key,
      until,
      length,
      by,
      counter: stamp.counter,
    }];
  });

/** Its time is over. */
export const expireOverride: Writer<[key: string]> = (settings, key, ...now) =>
  KINDS.lifetime.write(writeSetting(settings, key, null, ...now), [key], "over", ...now);
