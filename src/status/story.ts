/**
 * What happened, as numbered steps in plain sentences: made of one node's events, oldest first.
 *
 *     events ─► what belongs together, without the ordinary ─► steps, and how long each unit was missed
 *
 * Each node tells what it did itself and how it saw the others. The coordinator also tells why something
 * was done, and when a unit runs again.
 */
import {
  type Event,
  formatScore,
  type Millis,
  type NodeName,
  type ResourceId,
  type UnitName,
  type WallTime,
} from "../model/mod.ts";
import { describe } from "./describe.ts";
import type { RecordedEvent } from "./document.ts";
import { formatAge, listOf } from "./format.ts";

export interface Story {
  readonly from: WallTime;
  readonly to: WallTime;
  readonly steps: readonly Step[];
  /** Units that did not run for a while, and do so again. */
  readonly gaps: readonly Gap[];
  /** All units and resources in it. */
  readonly about: readonly string[];
  /** Another node, whose log says why things were done; null: this one's does. */
  readonly coordinator: NodeName | null;
}

export interface Step {
  readonly at: WallTime;
  /** A sentence without its full stop. */
  readonly text: string;
}

export interface Gap {
  readonly unit: UnitName;
  /** Where it runs again. */
  readonly node: NodeName;
  readonly length: Millis;
  /** What it began with: `the last heartbeat from n1`. */
  readonly after: string;
  /** The kind of event that began the downtime. */
  readonly cause: Event["kind"];
}

/** How long it is quiet at most before what follows from the event. What comes later is another story. */
function patienceAfter({ kind }: Event): Millis {
  switch (kind) {
    case "fencing":
      return 120_000;
    case "peerDead":
    case "releasing":
    case "blocked":
    case "fenced":
    case "fencingFailed":
    case "severalHolders":
    case "failures":
      return 10_000;
    default:
      return 1000;
  }
}

/** Another node needs so long for an order at most, and says nothing meanwhile. */
const SILENT_WORK: Millis = 30_000;
/** The rejoin and failback within this time belong to the incident of a watchdog reset. */
const REJOIN: Millis = 120_000;

/** All in which something failed or moved, the oldest first. @param self whose events these are. */
export function storiesOf(events: readonly RecordedEvent[], self: NodeName): readonly Story[] {
  const holders = new Map<UnitName, NodeName>();
  let coordinator: NodeName | null = null;
  const stories: Story[] = [];
  for (const chapter of chaptersOf(events.filter(({ event }) => !isOrdinary(event)))) {
    for (const { event } of chapter) {
      if (event.kind === "coordinator") coordinator = event.node;
    }
    const other = coordinator === self ? null : coordinator;
    const story = tell(chapter, self, holders, other);
    if (chapter.some(({ event }) => isSignificant(event))) stories.push(story);
  }
  return stories;
}

/** When what the event tells of began. */
function beginOf({ wall, event }: RecordedEvent): WallTime {
  if (event.kind === "peerDead") return wall - (event.silent ?? 0);
  return "took" in event ? wall - event.took : wall;
}

function chaptersOf(events: readonly RecordedEvent[]): readonly (readonly RecordedEvent[])[] {
  const chapters: RecordedEvent[][] = [];
  const ordered = new Map<ResourceId, WallTime>();
  let end = -Infinity;
  let rejoinEnd = -Infinity;
  for (const one of events) {
    const { wall, event } = one;
    if (beginOf(one) > Math.max(end, rejoinEnd, ...ordered.values())) {
      chapters.push([]);
      ordered.clear();
    }
    chapters.at(-1)?.push(one);
    end = wall + patienceAfter(event);
    if (event.kind === "watchdogReset") rejoinEnd = wall + REJOIN;
    if (event.kind === "action") ordered.set(event.resource, wall + SILENT_WORK);
    if (event.kind === "operation") ordered.delete(event.resource);
    if (event.kind === "serves") event.resources.forEach((id) => ordered.delete(id));
  }
  return chapters;
}

/** What goes on all the time, or is told by something else. */
function isOrdinary(event: Event): boolean {
  switch (event.kind) {
    case "operation":
      return event.action === "notify" ||
        (event.good && (event.action === "probe" || event.action === "monitor"));
    case "action":
      return event.action === "notify";
    case "link":
      return event.node !== null || event.up;
    case "peerDead":
      return event.silent === null;
    default:
      return UNTOLD.has(event.kind);
  }
}

const UNTOLD: ReadonlySet<Event["kind"]> = new Set<Event["kind"]>([
  ...["peerLate", "peerRecovered", "heldUp", "junk", "excess", "notUnderstood"] as const,
  "reportsMissing",
  ...["configDiffers", "configAgrees", "configProposed", "configWithdrawn", "configJoint"] as const,
  ...["keysTurned", "keysDropped", "termsDiffer", "termsAgree", "stateNotSaved"] as const,
  ...["stateSaved", "unblocked", "failuresForgotten", "fenceBegun", "fenceDevice"] as const,
]);

function isSignificant(event: Event): boolean {
  switch (event.kind) {
    case "quorum":
      return !event.held;
    case "fencing":
      return event.action !== "on";
    default:
      return SIGNIFICANT.has(event.kind);
  }
}

const SIGNIFICANT: ReadonlySet<Event["kind"]> = new Set<Event["kind"]>([
  ...["peerDead", "serves", "releasing", "severalHolders", "fencingFailed", "paused"] as const,
  ...["putBack", "watchdogReset", "blocked", "operation"] as const,
]);

function tell(
  chapter: readonly RecordedEvent[],
  self: NodeName,
  holders: Map<UnitName, NodeName>,
  coordinator: NodeName | null,
): Story {
  const steps: Step[] = [];
  const gaps: Gap[] = [];
  const reasons = new Reasons(chapter, self);
  const last = lastStart(chapter);
  const ending = last === undefined ? "" : endingWith(last, chapter, self);
  chapter.forEach(({ wall, event }, index) => {
    const say = (text: string, at = wall) => steps.push({ at, text });
    switch (event.kind) {
      case "peerDead":
        say(`The last heartbeat from ${event.node} arrived`, wall - (event.silent ?? 0));
        return say(
          `${event.node} was declared dead after ${
            formatAge(event.silent ?? 0)
          } without heartbeats`,
        );
      case "operation":
        return say(
          operationText(event, self) + reasons.of(event) + (event === last?.event ? ending : ""),
        );
      case "action":
        if (reasons.isTold(index)) return;
        return say(
          `The DC scheduled the ${event.action} of ${event.resource} on ${event.node}, because ` +
            event.because,
        );
      case "failures":
        return say(
          `${event.resource} now has fail-count ${formatScore(event.count)} on ${self} ` +
            `(migration-threshold ${formatScore(event.threshold)})`,
        );
      case "releasing":
        return say(`${self} began stopping ${listOf(event.resources)}, because ${event.why}`);
      case "fencing":
        return say(`${describe(event).text} (DC: ${self})`);
      case "serves": {
        const { unit, node, promoted } = event;
        const gap = gapBefore(chapter.slice(0, index), event, wall, self, holders.get(unit));
        holders.set(unit, node);
        const runs = `${unit} ${promoted ? "is promoted" : "runs"} on ${node}`;
        if (gap === null) return say(runs);
        gaps.push(gap);
        return say(`${runs} again, ${formatAge(gap.length)} after ${gap.after}`);
      }
      default:
        return say(describe(event).text);
    }
  });
  steps.sort((one, other) => one.at - other.at);
  return {
    from: steps[0]?.at ?? 0,
    to: steps.at(-1)?.at ?? 0,
    steps,
    gaps,
    about: [...new Set(chapter.flatMap(({ event, units = [] }) => [...namesIn(event), ...units]))],
    coordinator,
  };
}

const namesIn = (event: Event): readonly string[] => [
  ..."unit" in event ? [event.unit] : [],
  ..."resource" in event ? [event.resource] : [],
  ..."resources" in event ? event.resources : [],
];

type Operation = Extract<Event, { kind: "operation" }>;

const DONE: Readonly<Partial<Record<Operation["action"], string>>> = {
  start: "started",
  stop: "stopped",
  promote: "was promoted",
  demote: "was demoted",
};

function operationText(event: Operation, self: NodeName): string {
  const { resource, action, good, meaning, reason, took } = event;
  const done = DONE[action];
  if (good && done !== undefined) return `${resource} ${done} on ${self} (${formatAge(took)})`;
  const why = reason === "" ? "" : ` (${reason})`;
  return good
    ? `${action} of ${resource} on ${self}: ${meaning} (${formatAge(took)})`
    : `${resource} failed on ${self}: ${action} returned '${meaning}'${why}`;
}

/** Why this node's own operations were ordered: each reason is told once, with the first that it led to. */
class Reasons {
  readonly #byOperation = new Map<Event, string>();
  readonly #told = new Set<number>();

  constructor(chapter: readonly RecordedEvent[], self: NodeName) {
    const said = new Set<string>();
    chapter.forEach(({ event }, index) => {
      if (event.kind !== "action" || event.node !== self) return;
      const done = chapter.slice(index).find(({ event: later }) =>
        later.kind === "operation" && later.resource === event.resource &&
        later.action === event.action
      );
      if (done === undefined) return;
      this.#told.add(index);
      if (!said.has(event.because)) this.#byOperation.set(done.event, event.because);
      said.add(event.because);
    });
  }

  of(operation: Operation): string {
    const because = this.#byOperation.get(operation);
    return because === undefined ? "" : `, because ${because}`;
  }

  isTold(index: number): boolean {
    return this.#told.has(index);
  }
}

type Serves = Extract<Event, { kind: "serves" }>;

/** Since when the unit was missed; null: nothing says that it was. @param holder where it ran before. */
function gapBefore(
  before: readonly RecordedEvent[],
  { unit, node, resources }: Serves,
  wall: WallTime,
  self: NodeName,
  holder: NodeName | undefined,
): Gap | null {
  const last = before.findLastIndex(({ event }) => event.kind === "serves" && event.unit === unit);
  const first = firstEnd(before.slice(last + 1), new Set(resources), self, holder);
  return first === undefined
    ? null
    : { unit, node, length: wall - first.at, after: first.text, cause: first.cause };
}

const firstEnd = (
  events: readonly RecordedEvent[],
  resources: ReadonlySet<ResourceId>,
  self: NodeName,
  holder: NodeName | undefined,
): (Step & Pick<Gap, "cause">) | undefined =>
  events.flatMap((one) => {
    const end = endOf(one, resources, self, holder);
    return end === null ? [] : [{ ...end, cause: one.event.kind }];
  }).toSorted((one, other) => one.at - other.at)[0];

const isStart = ({ event }: RecordedEvent): boolean =>
  event.kind === "operation" && event.good && event.action === "start";

/** Only the coordinator tells that a unit runs again. Elsewhere the last start says it. */
const lastStart = (chapter: readonly RecordedEvent[]): RecordedEvent | undefined =>
  chapter.some(({ event }) => event.kind === "serves") ? undefined : chapter.findLast(isStart);

function endingWith(
  last: RecordedEvent,
  chapter: readonly RecordedEvent[],
  self: NodeName,
): string {
  const started = new Set(
    chapter.flatMap((one) =>
      isStart(one) && "resource" in one.event ? [one.event.resource as ResourceId] : []
    ),
  );
  const first = firstEnd(chapter, started, self, undefined);
  return first === undefined ? "" : `, ${formatAge(last.wall - first.at)} after ${first.text}`;
}

/** The moment at which a unit of these resources has ceased to run by this event. */
function endOf(
  one: RecordedEvent,
  resources: ReadonlySet<ResourceId>,
  self: NodeName,
  holder: NodeName | undefined,
): Step | null {
  const { wall, event } = one;
  switch (event.kind) {
    case "peerDead":
      return holder === undefined || holder === event.node
        ? { at: beginOf(one), text: `the last heartbeat from ${event.node}` }
        : null;
    case "releasing":
      return event.resources.some((id) => resources.has(id))
        ? { at: wall, text: `${self} began stopping it` }
        : null;
    case "operation": {
      if (!resources.has(event.resource)) return null;
      const { resource, action, good } = event;
      if (ENDING.has(action)) {
        return { at: beginOf(one), text: `the ${action} of ${resource} began` };
      }
      return good || action === "start"
        ? null
        : { at: wall, text: `the failure of ${resource} was detected` };
    }
    case "action":
      return resources.has(event.resource) && ENDING.has(event.action)
        ? { at: wall, text: `the ${event.action} of ${event.resource} was scheduled` }
        : null;
    default:
      return null;
  }
}

const ENDING: ReadonlySet<string> = new Set(["stop", "demote"]);
