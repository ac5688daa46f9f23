/**
 * Keeps a history of where each resource, group or clone was active, as observed by this node. The
 * history is a list of time spans, and a new span begins whenever the active nodes change. A gap
 * between spans means that the daemon was not running, so the state is unknown.
 */
import * as v from "valibot";
import type { Millis, WallTime } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, UnitView } from "../../../engine/node/mod.ts";
import { explainUnknownResourceState } from "../unknown_state.ts";
import { faultOf, wantedPartOf } from "../service_fault.ts";
import { activeNodesOf, promotedNodesOf } from "../queries.ts";

/** The retention period of the activity history. */
export const ACTIVE_NODE_HISTORY_RETENTION_MS: Millis = 86_400_000;

/**
 * The maximum number of history entries (time spans) for each resource, group or clone. If it moves
 * more often than that, its oldest entries are dropped.
 */
const MAX_SPANS = 200;
const MAX_UNITS = 1000;

const SPAN_SCHEMA = v.strictObject({
  from: v.number(),
  to: v.number(),
  /**
   * The nodes on which the resource, group or clone was active. Empty if it served no clients, and null
   * if its state was unknown.
   */
  on: v.nullable(v.array(v.string())),
});

export const ACTIVE_NODE_HISTORY_SCHEMA = v.pipe(
  v.array(
    v.strictObject({
      unit: v.string(),
      spans: v.pipe(v.array(SPAN_SCHEMA), v.maxLength(MAX_SPANS)),
    }),
  ),
  v.maxLength(MAX_UNITS),
);

export type ActiveNodeHistory = Readonly<v.InferOutput<typeof ACTIVE_NODE_HISTORY_SCHEMA>>;
export type ActiveNodesTimeSpan = Readonly<v.InferOutput<typeof SPAN_SCHEMA>>;

/**
 * Returns the history of where resources were active, updated with the current cluster status
 * `snapshot`.
 * @param maxGap the longest time between two snapshots that still counts as continuous observation.
 */
export const extendActiveNodeHistory = (
  before: ActiveNodeHistory,
  snapshot: ClusterStatusSnapshot,
  now: WallTime,
  maxGap: Millis,
): ActiveNodeHistory => {
  const known = new Map(before.map(({ unit, spans }) => [unit, spans]));
  return snapshot.units.filter(canFailOver).slice(0, MAX_UNITS).map(wantedPartOf).map((unit) => {
    const spans = known.get(unit.name) ?? [];
    const on = activeOrPromotedNodes(unit, snapshot);
    const wasDown = spans.at(-1)?.on?.length === 0;
    const isFaulty = on?.length === 1 && faultOf(unit, on, snapshot, wasDown) !== null;
    return { unit: unit.name, spans: withSpan(spans, isFaulty ? [] : on, now, maxGap) };
  });
};

/**
 * Returns false for a clone that is not promotable, because such a clone runs on all nodes and
 * never fails over.
 */
const canFailOver = ({ clone }: UnitView): boolean => clone === null || clone.promotable;

/**
 * Returns the nodes on which a resource or group is active, or on which a promotable clone is
 * promoted. Returns null if its state is unknown.
 */
export function activeOrPromotedNodes(
  unit: UnitView,
  snapshot: ClusterStatusSnapshot,
): ActiveNodesTimeSpan["on"] {
  const activeNodes = unit.clone?.promotable
    ? promotedNodesOf(unit, snapshot)
    : activeNodesOf(unit, snapshot);
  if (activeNodes.length > 0) return [...activeNodes];
  return unit.resources.some((resource) => explainUnknownResourceState(resource, snapshot) !== null)
    ? null
    : [];
}

function withSpan(
  known: readonly ActiveNodesTimeSpan[],
  on: ActiveNodesTimeSpan["on"],
  now: WallTime,
  maxGap: Millis,
): ActiveNodesTimeSpan[] {
  // Drop expired spans. Also drop or shorten spans that reach into the future, because the clock
  // may have been set back.
  const spans = known.filter(({ from, to }) =>
    from < now && to > now - ACTIVE_NODE_HISTORY_RETENTION_MS
  )
    .map((span) => ({ ...span, to: Math.min(span.to, now) }));
  const last = spans.at(-1);
  if (last === undefined || now - last.to > maxGap) return keepLatest([...spans, at(now, on)]);
  const extended = [...spans.slice(0, -1), { ...last, to: now }];
  if (isSame(last.on, on)) return extended;
  return isHandover(extended, on)
    ? [...extended.slice(0, -1), { ...last, to: now, on }]
    : keepLatest([...extended, at(now, on)]);
}

/** The nodes report a move's stop and start this far apart, even if no request fails. */
const HANDOVER: Millis = 1000;

/** True if the last span is only the moment between two active nodes. */
function isHandover(spans: readonly ActiveNodesTimeSpan[], on: ActiveNodesTimeSpan["on"]): boolean {
  const [before, last] = [spans.at(-2), spans.at(-1)];
  return before?.on?.length === 1 && on?.length === 1 && !isSame(before.on, on) &&
    last?.from === before.to && last.on?.length !== 1 && last.to - last.from < HANDOVER;
}

/** When the unit was last active, or its record began. Null if it has no record. */
export function inactiveSince(
  history: ActiveNodeHistory,
  name: string,
): WallTime | null {
  const spans = history.find(({ unit }) => unit === name)?.spans ?? [];
  const active = spans.findLastIndex(({ on }) => on !== null && on.length > 0);
  return spans[active + 1]?.from ?? spans[active]?.to ?? null;
}

const at = (now: WallTime, on: ActiveNodesTimeSpan["on"]): ActiveNodesTimeSpan => ({
  from: now,
  to: now,
  on,
});

const keepLatest = (spans: ActiveNodesTimeSpan[]): ActiveNodesTimeSpan[] => spans.slice(-MAX_SPANS);

const isSame = (one: ActiveNodesTimeSpan["on"], other: ActiveNodesTimeSpan["on"]): boolean =>
  one?.join("\n") === other?.join("\n");

export interface Outage {
  readonly from: WallTime;
  /** Null while it lasts. */
  readonly to: WallTime | null;
}

/** The periods in which a unit served no clients. A probe's unknown state does not end one. */
export function outagesIn(spans: readonly ActiveNodesTimeSpan[]): readonly Outage[] {
  const outages: Outage[] = [];
  for (const span of spans) {
    const continues = outages.at(-1)?.to === span.from && !span.on?.length;
    if (!continues && span.on?.length !== 0) continue;
    const { from } = continues ? outages.pop() as Outage : span;
    outages.push({ from, to: span === spans.at(-1) ? null : span.to });
  }
  return outages;
}
