/** Decides what a recipient still gets after an outage, so that its return causes no flood. */
import type { Millis, WallTime } from "../../model/mod.ts";
import type { Alert } from "../../views/status/mod.ts";
import type { OutboxEntry } from "./outbox.ts";

export const MAX_AGE_HOURS = 24;
/** A shorter outage, such as a reboot of the recipient, does not thin out the queue. */
const LATE_AFTER: Millis = 300_000;
const KEPT_PER_KIND = 5;

export const isExpired = (at: WallTime, now: WallTime): boolean =>
  now - at > MAX_AGE_HOURS * 3_600_000;

export const isLate = ({ at }: OutboxEntry, now: WallTime): boolean => now - at > LATE_AFTER;

/**
 * Returns the entries to drop from a queue that has become late. The last alert of each condition
 * always remains, because the recipient would otherwise miss an alarm or never close one.
 */
export function surplusOf(queue: readonly OutboxEntry[], now: WallTime): readonly OutboxEntry[] {
  if (!queue.some((entry) => isLate(entry, now) || entry.omitted > 0)) return [];
  return [...Map.groupBy(queue, topicOf).values()].flatMap((entries) =>
    entries.slice(0, entries[0]?.kind === "condition" ? -1 : -KEPT_PER_KIND)
  );
}

const topicOf = ({ kind, facts: { code, node, rsc } }: OutboxEntry): string =>
  kind === "condition" ? JSON.stringify([code, node, rsc]) : kind;

/** A chat shows only the text and its arrival time, so the text must mention a delay. */
export function alertToDeliver(entry: OutboxEntry, now: WallTime): Alert {
  const { kind, facts, text, at, omitted } = entry;
  const notes = [
    ...isLate(entry, now) ? [`delayed since ${new Date(at).toISOString()}`] : [],
    ...omitted > 0 ? [`earlier alerts omitted: ${omitted}, see hb history`] : [],
  ];
  return { kind, facts, text: notes.length === 0 ? text : `${text} (${notes.join("; ")})` };
}
