/** Converts `preempt_delay`, which belongs to an instance, to the cluster's `failback_delay`. */
import type { Entry } from "./entry.ts";
import type { Instance } from "./instance.ts";
import type { Judge } from "./judge.ts";
import { type Place, stateOf } from "./place.ts";
import { numberOf } from "./tracked.ts";
import type { Unit } from "./unit.ts";

interface Delay {
  readonly seconds: number;
  readonly entry: Entry;
}

export function writeFailbackDelay(
  units: readonly { readonly unit: Unit; readonly place: Place }[],
  judge: Judge,
): void {
  const byUnit = units.map(({ unit, place }) => ({
    place,
    delays: unit.routers.flat().flatMap((instance) => delayOf(instance, place, judge) ?? []),
  }));
  const delays = byUnit.flatMap(({ delays }) => delays);
  if (delays.length === 0) return;
  const seconds = Math.max(...delays.map((delay) => delay.seconds));
  const longest = delays.filter((delay) => delay.seconds === seconds).map(({ entry }) => entry);
  const value = `${Math.ceil(seconds)}s`;
  judge.draft.table("[cluster]").set("failback_delay", value, judge.cite(longest));
  const reason = `hb has one failback_delay for all resources, and uses the longest: ${value}`;
  for (const { entry } of delays) if (!longest.includes(entry)) judge.left(entry, reason);
  for (const { place: { staysBy, ranks: [preferred] } } of byUnit) {
    if (staysBy !== null || preferred === undefined) continue;
    // Only the preferred host's delay matters here. Another host's applies only after a weight has
    // changed the ranking.
    const own = preferred.instance.said.get("preempt_delay");
    if (delays.some(({ entry }) => entry === own)) continue;
    judge.left(preferred.instance, `this instance fails back immediately, but ${reason}`);
  }
}

/** Returns an instance's `preempt_delay`, or null if keepalived applies none. */
function delayOf({ said }: Instance, { staysBy }: Place, judge: Judge): Delay | null {
  const entry = said.get("preempt_delay");
  const seconds = numberOf(said, "preempt_delay", [0, 1000], judge);
  if (entry === undefined || seconds === null) return null;
  const ignored = seconds === 0
    ? "this setting is turned off"
    : stateOf(said) === "MASTER"
    ? "keepalived ignores preempt_delay with state MASTER"
    : staysBy !== null || said.has("nopreempt")
    ? "keepalived ignores preempt_delay with nopreempt"
    : null;
  if (ignored === null) return { seconds, entry };
  judge.needless(entry, ignored);
  return null;
}
