/**
 * Converts keepalived's `preempt_delay`, which is set per VRRP instance, to hb's cluster-wide
 * `failback_delay`.
 *
 * Even without `preempt_delay`, a better host stays BACKUP until its master-down timer expires
 * (RFC 5798, section 6.4.2). Notify scripts rely on that time, for example to copy a database from
 * the master. The delay is therefore at least `deadtime`, which is derived from the same timer.
 */
import { formatMillis, type Millis } from "../../../model/mod.ts";
import type { KeepalivedDirective } from "./entry.ts";
import type { VrrpInstance } from "./instance.ts";
import type { KeepalivedConversionReporter } from "./reporter.ts";
import { initialVrrpStateOf, type VrrpNodePreferences } from "./placement.ts";
import { readKeepalivedNumberInRange } from "./tracked.ts";
import type { VrrpInstanceOrSyncGroup } from "./unit.ts";

interface Delay {
  readonly seconds: number;
  readonly entry: KeepalivedDirective;
}

export function convertPreemptDelay(
  units: readonly { readonly unit: VrrpInstanceOrSyncGroup; readonly place: VrrpNodePreferences }[],
  deadtime: Millis,
  reporter: KeepalivedConversionReporter,
): void {
  const byUnit = units.map(({ unit, place }) => ({
    place,
    delays: unit.routers.flat().flatMap((instance) => delayOf(instance, place, reporter) ?? []),
  }));
  const delays = byUnit.flatMap(({ delays }) => delays);
  if (units.every(({ place }) => place.nopreemptLine !== null)) return;
  const cluster = reporter.draft.table("[cluster]");
  const seconds = Math.max(0, ...delays.map((delay) => delay.seconds));
  if (seconds * 1000 < deadtime) {
    const origin = "as in VRRP, a better host stays BACKUP this long before it takes over";
    cluster.set("failback_delay", formatMillis(deadtime), origin);
    for (const { entry } of delays) reporter.needless(entry, "failback_delay is already longer");
    return;
  }
  const longest = delays.filter((delay) => delay.seconds === seconds).map(({ entry }) => entry);
  const value = `${Math.ceil(seconds)}s`;
  cluster.set("failback_delay", value, reporter.cite(longest));
  const reason = `hb has one failback_delay for all resources, and uses the longest: ${value}`;
  for (const { entry } of delays) if (!longest.includes(entry)) reporter.left(entry, reason);
  for (const { place: { nopreemptLine, ranks: [preferred] } } of byUnit) {
    if (nopreemptLine !== null || preferred === undefined) continue;
    // Failback moves the resources to the host with the highest priority, so check only that host's
    // `preempt_delay`. Another host's delay matters only if a weighted health check makes its
    // priority the highest.
    const own = preferred.instance.directives.get("preempt_delay");
    if (delays.some(({ entry }) => entry === own)) continue;
    reporter.left(preferred.instance, `this instance has no preempt_delay, but ${reason}`);
  }
}

/** Returns an instance's `preempt_delay`, or null if keepalived applies none. */
function delayOf(
  { directives }: VrrpInstance,
  { nopreemptLine }: VrrpNodePreferences,
  reporter: KeepalivedConversionReporter,
): Delay | null {
  const entry = directives.get("preempt_delay");
  const seconds = readKeepalivedNumberInRange(directives, "preempt_delay", [0, 1000], reporter);
  if (entry === undefined || seconds === null) return null;
  const ignored = seconds === 0
    ? "this setting is turned off"
    : initialVrrpStateOf(directives) === "MASTER"
    ? "keepalived ignores preempt_delay with state MASTER"
    : nopreemptLine !== null || directives.has("nopreempt")
    ? "keepalived ignores preempt_delay with nopreempt"
    : null;
  if (ignored === null) return { seconds, entry };
  reporter.needless(entry, ignored);
  return null;
}
