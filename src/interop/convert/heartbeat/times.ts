/**
 * Converts `keepalive`, `deadtime`, `warntime` and `initdead`, and checks them against the limits
 * of Heartbeat and hb.
 */
import {
  HEARTBEAT_TIMER_LIMITS,
  heartbeatTimingWithDefaults,
  MIN_KEEPALIVES_PER_DEADTIME,
  parseDurationMillis,
} from "../../../config/mod.ts";
import { formatMillis, type Millis } from "../../../model/mod.ts";
import type { ConvertedTomlTableBuilder } from "../draft.ts";
import type { SourceStatement, StatementConversionTracker } from "../statement.ts";
import type { HaCfDirectiveLookup, HaCfDirectiveName } from "./ha_cf.ts";

type TimeName = keyof typeof HEARTBEAT_TIMER_LIMITS;

interface Time {
  readonly value: Millis;
  /** Null if ha.cf does not set the value, so that Heartbeat's default applies. */
  readonly statement: SourceStatement | null;
}

/** Heartbeat's defaults, as printed by `heartbeat -D` in version 3.0.6. */
const HEARTBEAT_KEEPALIVE: Time = { value: 1000, statement: null };
const HEARTBEAT_DEADTIME: Time = { value: 30_000, statement: null };
/** hb's default keepalive and deadtime. */
const KEEPALIVE: Millis = 1000;
const DEADTIME: Millis = 10_000;

/**
 * Writes keepalive, deadtime, warntime and initdead to [cluster]. Returns the resulting keepalive
 * and deadtime.
 */
export function convertHaCfTimeouts(
  settings: HaCfDirectiveLookup,
  cluster: ConvertedTomlTableBuilder,
) {
  const { account } = settings;
  const read = (name: TimeName) => {
    const time = readHaCfDuration(settings, name);
    return time && { ...time, value: withinRange(name, time, account) };
  };
  const deadtime = read("deadtime") ?? HEARTBEAT_DEADTIME;
  const keepalive = limitKeepalive(read("keepalive") ?? HEARTBEAT_KEEPALIVE, deadtime, account);
  const [warntime, initdead] = [read("warntime"), read("initdead")];
  const usual = heartbeatTimingWithDefaults({
    keepalive: keepalive.value,
    deadtime: deadtime.value,
    warntime: null,
    initdead: null,
  });
  setTime(cluster, "keepalive", keepalive, KEEPALIVE);
  setTime(cluster, "deadtime", deadtime, DEADTIME);
  if (warntime !== null) {
    const isOfUse = warntime.value > keepalive.value && warntime.value < deadtime.value;
    if (isOfUse) setTime(cluster, "warntime", warntime, usual.warntime);
    else {
      account.refused(
        warntime.statement,
        "warntime must be between keepalive and deadtime to be " +
          "useful; using hb's default, deadtime / 2",
      );
    }
  }
  if (initdead !== null) {
    if (initdead.value >= deadtime.value) setTime(cluster, "initdead", initdead, usual.initdead);
    else {
      account.refused(
        initdead.statement,
        "Heartbeat would not start: initdead must be at least deadtime; using " +
          `hb's default, ${formatMillis(usual.initdead ?? 0)}`,
      );
    }
  }
  return { keepalive: keepalive.value, deadtime: deadtime.value };
}

function setTime(
  cluster: ConvertedTomlTableBuilder,
  name: TimeName,
  { value, statement }: Time,
  usual: Millis | undefined,
): void {
  const text = formatMillis(value);
  if (statement !== null) cluster.setUnless(formatMillis(usual ?? 0), name, text, statement);
  else if (value !== usual) {
    cluster.set(name, text, "not set in ha.cf; this is Heartbeat's default");
  }
}

/**
 * Reads a duration directive. A plain number is in seconds, and Heartbeat supports only the units
 * `ms` and `us`.
 */
export function readHaCfDuration(
  settings: HaCfDirectiveLookup,
  name: HaCfDirectiveName,
): { readonly value: Millis; readonly statement: SourceStatement } | null {
  const found = settings.value(name, readMillis, "a duration such as 10 or 1500ms");
  if (found === null) return null;
  const { value: { millis, unit }, statement } = found;
  if (unit !== null) {
    settings.account.refused(
      statement,
      `Heartbeat does not support the unit ${unit}; using ${formatMillis(millis)}`,
    );
  }
  return { value: millis, statement };
}

/**
 * Parses a duration from ha.cf. It also accepts common units that Heartbeat does not support, such
 * as minutes. The result's `unit` names such a unit, and is otherwise null.
 */
function readMillis(word: string): { readonly millis: Millis; unit: string | null } | null {
  const [, number, unit = ""] = /^(\d+\.?\d*|\.\d+)([a-z]*)$/i.exec(word) ?? [];
  if (number === undefined) return null;
  if (/^(us|usec)$/i.test(unit)) return { millis: Number(number) / 1000, unit: null };
  const [, known] = /^(ms|s|m|h)[a-z]*$/i.exec(unit || "s") ?? [];
  const millis = parseDurationMillis(`${Number(number)}${known?.toLowerCase()}`);
  if (millis === null || millis === 0 || !Number.isFinite(millis)) return null;
  return { millis, unit: /^(ms|msec|)$/i.test(unit) ? null : unit };
}

function withinRange(
  name: TimeName,
  { value, statement }: { readonly value: Millis; readonly statement: SourceStatement },
  account: StatementConversionTracker,
): Millis {
  const [low = 0, high = 0] = HEARTBEAT_TIMER_LIMITS[name].map((limit) =>
    parseDurationMillis(limit) ?? 0
  );
  const nearest = Math.min(Math.max(Math.round(value), low), high);
  if (nearest !== Math.round(value)) {
    account.changed(
      statement,
      `adjusted to the range that hb accepts, ${HEARTBEAT_TIMER_LIMITS[name].join(" to ")}`,
    );
  }
  return nearest;
}

/**
 * Shortens keepalive if it is too long for deadtime. Deadtime stays unchanged because it determines
 * the failover time.
 */
function limitKeepalive(
  keepalive: Time,
  deadtime: Time,
  account: StatementConversionTracker,
): Time {
  const maxKeepalive = deadtime.value / MIN_KEEPALIVES_PER_DEADTIME;
  if (keepalive.value <= maxKeepalive) return keepalive;
  const step = maxKeepalive >= 1000 ? 100 : maxKeepalive >= 100 ? 10 : 1;
  const value = Math.max(10, Math.floor(maxKeepalive / step) * step);
  if (deadtime.statement !== null && deadtime.value <= 2 * keepalive.value) {
    account.refused(
      deadtime.statement,
      "Heartbeat would not start: deadtime must be more than twice " +
        `keepalive; using keepalive ${formatMillis(value)}`,
    );
  }
  const statement = keepalive.statement ?? deadtime.statement;
  if (statement !== null) {
    account.changed(statement, "hb requires keepalive to be at most deadtime / 3");
  }
  return { value, statement };
}
