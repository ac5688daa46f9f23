/**
 * Keeps a history of where each resource, group or clone was active, as observed by this node. The
 * history is a list of time spans, and a new span begins whenever the active nodes change. A gap
 * between spans means that the daemon was not running, so the state is unknown.
 */
import * as v from "valibot";
import type { Millis, WallTime } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot, UnitView } from "../../../engine/node/mod.ts";
import { explainUnknownResourceState } from "../unknown_state.ts";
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
   * The nodes on which the resource, group or clone was active. Empty if it was stopped, and null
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
): ActiveNodeHistory =>
  snapshot.units.filter(canFailOver).slice(0, MAX_UNITS).map((unit) => {
    const known = before.find(({ unit: name }) => name === unit.name)?.spans ?? [];
    return {
      unit: unit.name,
      spans: withSpan(known, activeOrPromotedNodes(unit, snapshot), now, maxGap),
    };
  });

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
  return isSame(last.on, on) ? extended : keepLatest([...extended, at(now, on)]);
}

const at = (now: WallTime, on: ActiveNodesTimeSpan["on"]): ActiveNodesTimeSpan => ({
  from: now,
  to: now,
  on,
});

const keepLatest = (spans: ActiveNodesTimeSpan[]): ActiveNodesTimeSpan[] => spans.slice(-MAX_SPANS);

const isSame = (one: ActiveNodesTimeSpan["on"], other: ActiveNodesTimeSpan["on"]): boolean =>
  one?.join("\n") === other?.join("\n");
