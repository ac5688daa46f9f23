/** Condenses the events of one incident into its cause, hb's actions and the downtime. */
import type { Event, Millis, NodeName, ResourceId, WallTime } from "../../../model/mod.ts";
import { describeEvent } from "./describe.ts";
import type { RecordedEvent } from "../document.ts";
import { formatAbbreviatedList, formatElapsedTime } from "../format.ts";

export interface IncidentSummary {
  /** The cause of the incident, or null if no available event shows it. */
  readonly cause: string | null;
  readonly actions: readonly string[];
  /**
   * One sentence about the downtime of each resource, group or clone that recovered. Empty if no
   * downtime was measured.
   */
  readonly downtime: readonly string[];
  /** True for a command, a node's start or shutdown, or a failback, if nothing failed. */
  readonly isPlanned: boolean;
  /** The services that became active, oldest first. */
  readonly recoveries: readonly Recovery[];
  /** The resources whose operation or health check failed. */
  readonly failed: readonly ResourceId[];
}

export interface Recovery {
  readonly at: WallTime;
  /** A resource, group or clone. */
  readonly name: string;
  readonly node: NodeName;
}

export type Serves = Extract<Event, { kind: "serves" }>;

/**
 * An event that belongs to an incident. It includes the node that recorded the event, and the
 * sentence that `hb why` prints for it.
 */
export interface DescribedIncidentEvent extends RecordedEvent {
  readonly node: NodeName;
  readonly text: string;
  /**
   * The service outage that this event ended, if any. Only a `serves` event, which reports that a
   * resource is active again, can end an outage.
   */
  readonly outage: ServiceOutage | undefined;
}

export interface ServiceOutage {
  readonly length: Millis;
  /**
   * `began` is the event that began the outage. `after` describes that event for display, for
   * example `the last heartbeat from n1`.
   */
  readonly began: Event;
  readonly after: string;
  /** The downtime of the clients, if a stand-in has served them since. */
  readonly untilStandIn?: Millis;
}

/**
 * The maximum number of lines in a summary's list of actions or downtimes. The last line of a
 * truncated list counts the omitted entries.
 */
const MAX_LINES = 5;

const FAULTS: ReadonlySet<Event["kind"]> = new Set<Event["kind"]>([
  ...["peerDead", "link", "paused", "putBack", "watchdogReset", "severalHolders"] as const,
  ...["storageAccessLost", "releasing", "daemonHung"] as const,
]);

const CHANGES: ReadonlySet<Event["kind"]> = new Set<Event["kind"]>([
  ...["setting", "revisionInstalled", "leaving", "peerLeft", "started", "unitRestarted"] as const,
]);

const DONE: Readonly<Record<string, string>> = {
  start: "Started",
  stop: "Stopped",
  promote: "Promoted",
  demote: "Demoted",
};

export function summarizeIncident(events: readonly DescribedIncidentEvent[]): IncidentSummary {
  const cause = causeOf(events);
  const scheduled = events.map(({ event }) => event).find((event) => event.kind === "action");
  const isPlanned = isPlannedWork(events);
  return {
    cause: cause?.text ?? scheduled?.because ?? null,
    actions: shorten(actionsOf(events.filter((each) => each !== cause))),
    downtime: shorten(events.flatMap((each) => downtimeOf(each, events, isPlanned) ?? [])),
    isPlanned,
    recoveries: recoveriesOf(events),
    failed: [
      ...new Set(
        events.flatMap(({ event }) =>
          event.kind === "operation" && !event.good ? event.resource : []
        ),
      ),
    ],
  };
}

export const isPlannedWork = (events: readonly RecordedEvent[]): boolean =>
  !hasFailure(events) &&
  (beforeReaction(events).some(isDeliberate) || failbackIn(events) !== undefined ||
    events.some(({ event }) => event.kind === "peerLeft"));

/** The resource that fails back, if that is the incident's first move. */
export function failbackIn(events: readonly RecordedEvent[]): ResourceId | undefined {
  const [first] = events.flatMap(({ event }) =>
    event.kind === "action" && (event.action === "stop" || event.action === "demote") ? event : []
  );
  return first?.failback && first.resource;
}

/** True if a fault or a change preceded hb's first action. */
export const hasOwnCause = (events: readonly RecordedEvent[]): boolean =>
  beforeReaction(events).some((one) => isFault(one) || isDeliberate(one));

/** A node that shuts down also gives up its quorum, so few later events count as failures. */
const hasFailure = (events: readonly RecordedEvent[]): boolean =>
  beforeReaction(events).some(isFault) ||
  events.some(({ event }) =>
    event.kind === "peerDead" || (event.kind === "operation" && !event.good)
  );

/** A setting without a user comes from a resource agent, or has expired. */
const isDeliberate = ({ event }: RecordedEvent): boolean =>
  CHANGES.has(event.kind) && (event.kind !== "setting" || event.user !== null);

/** The DC records no recovery of a clone instance, so a start after a failure counts too. */
function recoveriesOf(events: readonly DescribedIncidentEvent[]): readonly Recovery[] {
  const served = events.flatMap(({ event, wall: at }) =>
    event.kind === "serves" ? { at, name: event.unit, node: event.node } : []
  );
  return served.length > 0 || !hasFailure(events)
    ? served
    : events.flatMap(({ event, wall: at, node }) =>
      event.kind === "operation" && event.good && ["start", "promote"].includes(event.action)
        ? { at, name: event.resource, node }
        : []
    );
}

/** True if the old node served clients during the move, so that the stop caused no downtime. */
export function isDrained({ resources }: Serves, events: readonly RecordedEvent[]): boolean {
  const stops = events.flatMap(({ event }) =>
    event.kind === "action" && event.action === "stop" && resources.includes(event.resource)
      ? event
      : []
  );
  return stops.length > 0 && stops.every(({ drains }) => drains) &&
    !hasFailure(events) &&
    !events.some(({ event }) => event.kind === "drained" && event.end.kind === "failed");
}

const isFault = ({ event }: RecordedEvent): boolean =>
  FAULTS.has(event.kind) || (event.kind === "operation" && !event.good) ||
  (event.kind === "quorum" && !event.held);

/**
 * Returns the event that caused the incident. Only events before hb's first action are considered.
 * The cause is the first fault that explains it. If there is no fault, it is the last deliberate change,
 * such as a command or a shutdown.
 */
function causeOf(events: readonly DescribedIncidentEvent[]): DescribedIncidentEvent | undefined {
  const before = beforeReaction(events);
  const faults = before.filter((one) => isFault(one) && !isLinkToLostNode(one, before));
  return faults.find((one) => !isBystander(one, faults, events[before.length])) ??
    before.findLast(({ event }) => CHANGES.has(event.kind));
}

/** True for a resource's failure on one node, if hb stops a resource on another that has a fault. */
function isBystander(
  fault: DescribedIncidentEvent,
  faults: readonly DescribedIncidentEvent[],
  reaction: DescribedIncidentEvent | undefined,
): boolean {
  if (fault.event.kind !== "operation" || reaction === undefined) return false;
  const { event } = reaction;
  if (!("action" in event) || (event.action !== "stop" && event.action !== "demote")) return false;
  const left = event.kind === "action" ? event.node : reaction.node;
  return fault.node !== left &&
    faults.some(({ event, node }) => event.kind === "operation" && node === left);
}

/**
 * A direct link loses its carrier with the peer's power, before the peer is declared dead. The link
 * explains that death only if its own node was isolated.
 */
function isLinkToLostNode(
  link: DescribedIncidentEvent,
  events: readonly DescribedIncidentEvent[],
): boolean {
  if (link.event.kind !== "link") return false;
  const lost = events.flatMap(({ event }) => event.kind === "peerDead" ? event.node : []);
  const wasIsolated = lost.includes(link.node) ||
    events.some(({ event, node }) =>
      node === link.node && event.kind === "link" && !event.hasOthers
    );
  return lost.length > 0 && !wasIsolated;
}

function beforeReaction<One extends RecordedEvent>(events: readonly One[]): readonly One[] {
  const reaction = events.findIndex(({ event }) =>
    event.kind === "action" || (event.kind === "operation" && event.good)
  );
  return reaction < 0 ? events : events.slice(0, reaction);
}

interface ActionLine {
  /**
   * The first words of the summary line, such as `Started`. If the line has a `node`, these words
   * are followed by the resource names and the node's name.
   */
  readonly start: string;
  readonly node: NodeName | undefined;
  readonly resources: Set<string>;
}

/**
 * Describes hb's actions during an incident. Operations of the same kind on one node share a line.
 */
function actionsOf(events: readonly DescribedIncidentEvent[]): readonly string[] {
  const lines = new Map<string, ActionLine>();
  const add = (start: string, node?: NodeName, resource?: string): void => {
    const key = `${start} ${node}`;
    const line = lines.get(key) ?? { start, node, resources: new Set<string>() };
    lines.set(key, line);
    if (resource !== undefined) line.resources.add(resource);
  };
  const finished = new Set(
    events.flatMap(({ event, node }) =>
      event.kind === "operation" ? `${event.action} ${event.resource} ${node}` : []
    ),
  );
  for (const { event, node, text } of events) {
    switch (event.kind) {
      case "operation":
        if (!event.good) add(text);
        else if (event.action in DONE) add(`${DONE[event.action]}`, node, event.resource);
        break;
      case "action":
        if (
          event.action in DONE && !finished.has(`${event.action} ${event.resource} ${event.node}`)
        ) {
          add(`Scheduled the ${event.action} of`, event.node, event.resource);
        }
        break;
      case "stoodIn":
        for (const resource of event.resources) add("Stood in for", node, resource);
        break;
      case "fencingFailed":
        // The event's own text suggests a confirmation, which may no longer be safe.
        add(`Fencing failed: ${event.node}: ${event.why}`);
        break;
      case "standInAbandoned":
      case "daemonHung":
      case "drained":
      case "fenced":
      case "severalHolders":
      case "blocked":
        add(describeEvent(event).text);
    }
  }
  return [...lines.values()].map(({ start, node, resources }) =>
    node === undefined ? start : `${start} ${formatAbbreviatedList([...resources])} on ${node}`
  );
}

/**
 * Describes the downtime of a resource, group or clone that has become active again. Returns null
 * if there was no downtime, because it was already running on the node and needed no start or
 * promotion. This happens after an overlapping move or a split brain.
 */
function downtimeOf(
  { event: serves, wall, outage }: DescribedIncidentEvent,
  events: readonly DescribedIncidentEvent[],
  isPlanned: boolean,
): string | null {
  if (serves.kind !== "serves") return null;
  if (isDrained(serves, events)) return `${serves.unit} moved with draining, which has no downtime`;
  if (outage === undefined) return null;
  const hasStarted = events.some(({ event, node, wall: at }) =>
    (event.kind === "operation" || event.kind === "action") &&
    (event.action === "start" || event.action === "promote") &&
    (event.kind === "action" ? event.node : node) === serves.node &&
    at >= wall - outage.length && serves.resources.includes(event.resource)
  );
  if (!hasStarted) return null;
  const { after, began, ...times } = sinceFault(outage, wall, events) ?? outage;
  const length = times.untilStandIn ?? times.length;
  // The measured downtime may be inexact. If a node was declared dead, the real downtime may be
  // shorter, because that node may have kept serving. After any other failure, the real downtime is
  // longer, because the failure began before hb detected it.
  const bound = began.kind === "peerDead" ? "up to " : isPlanned ? "" : "at least ";
  return `${serves.unit} was down for ${bound}${formatElapsedTime(length)} after ${after}`;
}

/** If a fault of its node's link or stateless service explains the stop, the outage began with it. */
function sinceFault(
  { began }: ServiceOutage,
  end: WallTime,
  events: readonly DescribedIncidentEvent[],
): ServiceOutage | null {
  if (began.kind === "peerDead") return null;
  const stoppedOn = began.kind === "action"
    ? began.node
    : events.find(({ event }) => event === began)?.node;
  const causes = beforeReaction(events).filter((one) => isFault(one) || isDeliberate(one));
  const last = causes.findLast((one) => one.node === stoppedOn && isFault(one));
  const servedWith = (id: ResourceId, before: WallTime): boolean =>
    events.some(({ event, wall }) =>
      event.kind === "serves" && wall < before && event.resources.includes(id)
    );
  if (last === undefined || ("resource" in began && servedWith(began.resource, end))) return null;
  const { event, node, wall } = last;
  // The DC records no recovery of a stateless service, but that of any other group or resource.
  const after = event.kind === "operation" && !servedWith(event.resource, Infinity)
    ? `the failure of ${event.resource} was detected`
    : event.kind === "link" && causes.every((one) => one.event.kind === "link")
    ? `${event.link} failed on ${node}`
    : null;
  return after === null ? null : { length: end - wall, after, began: event };
}

const shorten = (lines: readonly string[]): readonly string[] =>
  lines.length <= MAX_LINES
    ? lines
    : [...lines.slice(0, MAX_LINES - 1), `${lines.length - MAX_LINES + 1} more`];
