/**
 * Who was active when, as this node has seen it: for each unit the spans in which nothing changed.
 * Between two spans, before the first and after the last this node's hb did not run, so what was then is
 * not known here.
 */
import * as v from "valibot";
import type { Millis, WallTime } from "../../../model/mod.ts";
import type { Snapshot, UnitView } from "../../../engine/node/mod.ts";
import { doubtOn } from "../text/rows.ts";
import { activeNodesOf, promotedOn } from "../queries.ts";

/** How far back it goes. */
export const ACTIVITY_KEPT: Millis = 86_400_000;

/** A unit that changes places all the time loses its oldest spans. */
const MAX_SPANS = 200;
const MAX_UNITS = 1000;

const SPAN = v.strictObject({
  from: v.number(),
  to: v.number(),
  /** The holders; empty: the unit ran nowhere; null: this node did not know. */
  on: v.nullable(v.array(v.string())),
});

export const ACTIVITY = v.pipe(
  v.array(
    v.strictObject({ unit: v.string(), spans: v.pipe(v.array(SPAN), v.maxLength(MAX_SPANS)) }),
  ),
  v.maxLength(MAX_UNITS),
);

export type Activity = Readonly<v.InferOutput<typeof ACTIVITY>>;
export type Span = Readonly<v.InferOutput<typeof SPAN>>;

/**
 * Adds what the snapshot shows.
 * @param patience between two looks; after a longer time nobody has looked.
 */
export const withLook = (
  before: Activity,
  snapshot: Snapshot,
  now: WallTime,
  patience: Millis,
): Activity =>
  snapshot.units.filter(hasOneHolder).slice(0, MAX_UNITS).map((unit) => {
    const known = before.find(({ unit: name }) => name === unit.name)?.spans ?? [];
    return { unit: unit.name, spans: withSpan(known, holding(unit, snapshot), now, patience) };
  });

/** Other clones run on all nodes, and nobody takes them over. */
const hasOneHolder = ({ clone }: UnitView): boolean => clone === null || clone.promotable;

/** The unit's holders; null: it is not known whether there are any. */
export function holding(unit: UnitView, snapshot: Snapshot): Span["on"] {
  const holders = unit.clone?.promotable
    ? promotedOn(unit, snapshot)
    : activeNodesOf(unit, snapshot);
  if (holders.length > 0) return [...holders];
  return unit.resources.some((resource) => doubtOn(resource, snapshot) !== null) ? null : [];
}

function withSpan(
  known: readonly Span[],
  on: Span["on"],
  now: WallTime,
  patience: Millis,
): Span[] {
  // The clock may have been set back.
  const spans = known.filter(({ from, to }) => from < now && to > now - ACTIVITY_KEPT)
    .map((span) => ({ ...span, to: Math.min(span.to, now) }));
  const last = spans.at(-1);
  if (last === undefined || now - last.to > patience) return keepLatest([...spans, at(now, on)]);
  const extended = [...spans.slice(0, -1), { ...last, to: now }];
  return isSame(last.on, on) ? extended : keepLatest([...extended, at(now, on)]);
}

const at = (now: WallTime, on: Span["on"]): Span => ({ from: now, to: now, on });

const keepLatest = (spans: Span[]): Span[] => spans.slice(-MAX_SPANS);

const isSame = (one: Span["on"], other: Span["on"]): boolean =>
  one?.join("\n") === other?.join("\n");
