/**
 * Renders the status page's history section. Each resource, group or clone gets a timeline bar that
 * shows its active nodes during the last 24 hours, or during a shorter time if that holds all
 * changes.
 */
// deno-lint-ignore-file jsx-key -- the page is made as a string, and never updated here
import { formatMillis, type Millis, type WallTime } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { ACTIVE_NODE_HISTORY_RETENTION_MS, type ActiveNodesTimeSpan } from "../events/activity.ts";
import { formatElapsedTime, joinWithAnd } from "../format.ts";
import type { StatusRenderInput } from "../text/section.ts";
import { Card } from "./card.tsx";

/** The time axis advances in steps of this length, so that the page does not change constantly. */
const STEP = 10_000;
/** The latest span is current if it has been extended within this time. */
const CURRENT = 60_000;

/** The maximum number of timeline bars shown. More would make the section hard to read. */
const MAX_STRIPS = 12;

/** A clipped label would be misread, so it needs this share of a narrow bar. */
const PERCENT_PER_LETTER = 3;

const HOUR: Millis = 3_600_000;

/** The lengths of a zoomed time axis. Each divides into four whole hours or quarter hours. */
const ZOOMS: readonly Millis[] = [HOUR, 4 * HOUR];

export function ActiveNodeHistorySection({ screen: { document } }: { screen: StatusRenderInput }) {
  const { snapshot, activity = [], madeAt } = document;
  if (activity.length === 0) return null;
  const end = Math.ceil(madeAt / STEP) * STEP;
  const shown = activity.slice(0, MAX_STRIPS);
  const changes = shown.flatMap(({ spans }) => spans.slice(1).map(({ from }) => from));
  // The margin leaves room to show the state before the first change.
  const fits = (zoom: Millis): boolean => changes.every((at) => at > end - zoom * 0.9);
  const length = changes.length > 0 && ZOOMS.find(fits) || ACTIVE_NODE_HISTORY_RETENTION_MS;
  const isQuiet = activity.every(({ spans }) => spans.length <= 1);
  return (
    <Card
      id="activity"
      title="Active node history"
      legend={`last ${
        length === HOUR ? "hour" : `${length / HOUR} hours`
      }, as seen by ${document.madeBy}`}
      quiet={isQuiet ? "no change recorded" : null}
    >
      {shown.map(({ unit, spans }) => (
        <div class="strip">
          <b>{unit}</b>
          <svg class="day" role="img" aria-label={ariaLabelOf(unit, spans)}>
            <rect class="unknown" width="100%" height="100%" />
            {spans.map((span, index) => (
              <SpanBar
                span={span}
                next={spans[index + 1]}
                end={end}
                length={length}
                unit={unit}
                snapshot={snapshot}
              />
            ))}
          </svg>
        </div>
      ))}
      <div class="strip hours" aria-hidden="true">
        <span />
        <span>
          {[1, 0.75, 0.5, 0.25].map((part) => <span>−{formatAxisTime(part * length)}</span>)}
          <span>now</span>
        </span>
      </div>
      {shown.length < activity.length && <p>and {activity.length - shown.length} more</p>}
      <p class="key">
        {snapshot.nodes.filter(({ witness }) => !witness).slice(0, 8).map(({ name }, index) => (
          <span>
            <i class={`node${index % 4}`} /> {name}
          </span>
        ))}
        <span>
          <i class="nowhere" /> down, or split brain
        </span>
        <span>
          <i class="unknown" /> unknown
        </span>
      </p>
    </Card>
  );
}

const formatAxisTime = (ago: Millis): string =>
  ago < HOUR ? `${ago / 60_000} min` : `${ago / HOUR} h`;

interface SpanBarProps {
  readonly span: ActiveNodesTimeSpan;
  readonly next: ActiveNodesTimeSpan | undefined;
  readonly end: WallTime;
  readonly length: Millis;
  readonly unit: string;
  readonly snapshot: ClusterStatusSnapshot;
}

function SpanBar({ span: { from, to, on }, next, end, length, unit, snapshot }: SpanBarProps) {
  const start = end - length;
  if (on === null || to < start) return null;
  const percent = (at: WallTime) => Math.max(0, Math.min(100, (at - start) / length * 100));
  // Extend the latest span to the right edge of the bar. That edge is the current time rounded up
  // to a multiple of `STEP`.
  const until = next === undefined && end - to <= CURRENT ? end : to;
  const [x, width] = [percent(from), percent(until) - percent(from)];
  const isWrong = on.length === 0 || on.length > maxActiveNodes(unit, snapshot);
  const index = snapshot.nodes.filter(({ witness }) => !witness)
    .findIndex(({ name }) => name === on[0]);
  const label = on.length === 0 ? "down" : on.join(" + ");
  return (
    <svg x={`${x.toFixed(1)}%`} width={`${Math.max(0.2, width).toFixed(1)}%`}>
      <rect
        class={isWrong ? "nowhere" : `node${Math.max(0, index) % 4}`}
        width="100%"
        height="100%"
      />
      {width > PERCENT_PER_LETTER * (label.length + 1) && <text x="6" y="15">{label}</text>}
    </svg>
  );
}

const maxActiveNodes = (name: string, { units }: ClusterStatusSnapshot): number =>
  units.find((unit) => unit.name === name)?.clone?.promotedMax || 1;

/** Describes the last spans of a timeline bar for screen readers, the most recent first. */
const ariaLabelOf = (unit: string, spans: readonly ActiveNodesTimeSpan[]): string =>
  `${unit}: ` + spans.toReversed().slice(0, 5).map(({ from, to, on }, age) => {
    const state = on === null ? "unknown" : on.length === 0 ? "down" : `on ${joinWithAnd(on)}`;
    // A screen reader may repeat a label that changes, so the current span has no seconds.
    const minutes = Math.floor((to - from) / 60_000);
    const current = minutes === 0 ? "less than a minute" : formatMillis(minutes * 60_000);
    return `${state} for ${age === 0 ? current : formatElapsedTime(to - from)}`;
  }).join(", before that ");
