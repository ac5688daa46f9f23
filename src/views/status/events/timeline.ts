/**
 * Turns the events of one or more nodes into a narrative of each incident, for `hb why`.
 *
 * It drops routine events and groups the rest into incidents. For each incident, it lists the steps
 * and the downtime of each resource, group or clone.
 *
 * Each node records its own operations and its view of its peers. Only the DC records why an action
 * was scheduled and when a unit is active again.
 */
import {
  type Event,
  formatScore,
  type Millis,
  type NodeName,
  type ResourceId,
  type UnitName,
  type WallTime,
} from "../../../model/mod.ts";
import { describeEvent } from "./describe.ts";
import type { RecordedEvent } from "../document.ts";
import { formatAbbreviatedList, formatElapsedTime, joinWithAnd } from "../format.ts";
import {
  failbackIn,
  hasOwnCause,
  type IncidentSummary,
  isDrained,
  isPlannedWork,
  type Serves,
  type ServiceOutage,
  summarizeIncident,
} from "./incident_summary.ts";

/** An event with the node that recorded it. A missing `node` means the local node. */
export interface EventWithRecordingNode extends RecordedEvent {
  readonly node?: NodeName | null;
}

interface Entry extends RecordedEvent {
  readonly node: NodeName;
  /** The other nodes that recorded the same event. */
  readonly alsoOn: NodeName[];
}

export interface IncidentNarrative {
  readonly from: WallTime;
  readonly to: WallTime;
  readonly steps: readonly IncidentStep[];
  /** The downtime of each resource, group or clone that went down and recovered. */
  readonly gaps: readonly UnitDowntime[];
  readonly summary: IncidentSummary;
  /** The names of all resources, groups and clones that the incident involves. */
  readonly about: readonly string[];
  /**
   * The name of the DC, whose log contains the reasons for the actions. Null if the DC is this node
   * or is unknown.
   */
  readonly coordinator: NodeName | null;
}

export interface IncidentStep {
  readonly at: WallTime;
  /** The step's description: one sentence, without a final period. */
  readonly text: string;
}

export interface UnitDowntime {
  readonly unit: UnitName;
  /** The node on which the resource, group or clone recovered. */
  readonly node: NodeName;
  /** 0 for a drained move. */
  readonly length: Millis;
  /**
   * The event from which the downtime is measured, in words, such as `the last heartbeat from n1`.
   */
  readonly after: string;
  /** The kind of event that began the downtime. */
  readonly cause: Event["kind"];
}

/**
 * Returns how long after this event the next event may occur and still belong to the same incident.
 */
function maxPauseAfter(event: Event): Millis {
  switch (event.kind) {
    case "fencing":
      return 120_000;
    case "peerDead":
    case "daemonHung":
    case "link":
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

/**
 * How long after the DC schedules an action `hb why` still adds events to the same incident. The
 * period must cover an action on another node, which produces no local event until it ends.
 */
const REMOTE_ACTION_WAIT: Millis = 30_000;
/**
 * How long after a watchdog reset `hb why` still adds events to the same incident. The period is
 * long enough to include the node's return and a failback.
 */
const REJOIN: Millis = 120_000;
/** A peer leaves this long after the move that its shutdown caused, and takes its events along. */
const SHUTDOWN: Millis = 10_000;
/** After a boot or a new configuration, a start waits for probes, which the timeline omits. */
const PROBES: Millis = 30_000;

/** Returns the incidents in which something failed or moved. Input and output are oldest first. */
export function narrateIncidents(
  events: readonly EventWithRecordingNode[],
  self: NodeName,
): readonly IncidentNarrative[] {
  return findIncidents(events, self).map(({ narrative }) => narrative);
}

/** Like `narrateIncidents`, but each failure is told together with its failback. */
export const narrateWithFailbacks: typeof narrateIncidents = (events, self) =>
  withFailbacks(findIncidents(events, self)).map(({ narrative }) => narrative);

/** Returns the last failure or move. If there is none, returns the last join or standby of a node. */
export const narrateLatestIncident: typeof narrateLatestChange = (events, self) => {
  const incidents = withFailbacks(findIncidents(events, self));
  return (incidents.findLast(isChange) ?? incidents.at(-1))?.narrative;
};

/** Returns the last failure or move. */
export const narrateLatestChange = (
  events: readonly EventWithRecordingNode[],
  self: NodeName,
): IncidentNarrative | undefined =>
  withFailbacks(findIncidents(events, self)).findLast(isChange)?.narrative;

const isChange = ({ entries }: Incident): boolean => !movesNothing(entries);

/** The text of a `setting` event is its only description. */
const STANDBY_SETTING = /^\S+ is (in standby|online)$/;

/** Whether a node joined or changed its standby, and at most its clone instances followed. */
function movesNothing(incident: readonly Entry[]): boolean {
  const isStandby = incident.some(({ event }) =>
    event.kind === "setting" && STANDBY_SETTING.test(event.what)
  );
  const isUneventful = (entry: Entry): boolean => {
    const { event } = entry;
    switch (event.kind) {
      case "serves":
        return !incident.some((other) => activates(other, event));
      case "blocked":
        // A start waits for the probes of the new node.
        return incident.some((other) => isStart(other) && other.wall >= entry.wall);
      case "peerLeft":
        return false;
      case "operation":
        // A service that the standby stops is active elsewhere afterwards, or blocked.
        return isStart(entry) || !isSignificant(event) ||
          (isStandby && event.good && event.action === "stop");
      default:
        return !isSignificant(event);
    }
  };
  return incident.every(isUneventful) &&
    (isStandby ||
      incident.some(({ event }) => event.kind === "started" || event.kind === "peerAlive"));
}

/** Whether the entry is a step towards `serves`, which can also report a service that kept running. */
const activates = ({ event, node }: Entry, serves: Serves): boolean =>
  (event.kind === "operation" || event.kind === "action") &&
  (event.kind === "action" ? event.node : node) === serves.node &&
  event.action !== "announce" && serves.resources.includes(event.resource);

interface Incident {
  readonly entries: readonly Entry[];
  readonly narrative: IncidentNarrative;
}

function findIncidents(
  events: readonly EventWithRecordingNode[],
  self: NodeName,
): readonly Incident[] {
  const activeNodes = new Map<UnitName, NodeName>();
  let coordinator: NodeName | null = null;
  const found: Incident[] = [];
  const entries = events.filter(({ event }) => !isRoutine(event))
    .map((one): Entry => ({ ...one, node: one.node ?? self, alsoOn: [] }));
  for (const incident of withLateRecoveries(withRetries(groupIntoIncidents(entries)))) {
    for (const { event, node } of incident) {
      if (event.kind === "coordinator" && node === self) coordinator = event.node;
    }
    const other = coordinator === self ? null : coordinator;
    const recoveries = incident.map(({ event }) => event).filter((one) => one.kind === "serves");
    const before = new Map(recoveries.map(({ unit }) => [unit, activeNodes.get(unit)]));
    for (const { unit, node } of recoveries) activeNodes.set(unit, node);
    if (!incident.some(({ event }) => isSignificant(event))) continue;
    let narrative: IncidentNarrative | undefined;
    found.push({
      entries: incident,
      // Most callers read only one of thousands.
      get narrative() {
        return narrative ??= narrate(withoutDuplicates(incident), self, before, other);
      },
    });
  }
  return found;
}

/**
 * Returns the time at which an event really began. For a completed operation, that is its start.
 * For a dead peer, it is the peer's last heartbeat, and for a hang, the last progress. For any
 * other event, it is the recorded time.
 */
function beginOf({ wall, event }: RecordedEvent): WallTime {
  if (event.kind === "peerDead") return wall - (event.silent ?? 0);
  if (event.kind === "daemonHung") return wall - event.length;
  return "took" in event ? wall - event.took : wall;
}

/** If different nodes record the same event within this interval, the event is shown only once. */
const SAME_OBSERVATION: Millis = 2000;

/**
 * Removes duplicates of an event that several nodes recorded, such as the election of a DC. The
 * first copy is kept.
 */
function withoutDuplicates(incident: readonly Entry[]): readonly Entry[] {
  const firsts = new Map<string, Entry>();
  return incident.filter((entry) => {
    const { event, node, wall } = entry;
    if ("resource" in event || "resources" in event) return true;
    const key = event.kind === "peerDead" || event.kind === "peerAlive"
      ? `${event.kind} ${event.node}`
      : JSON.stringify(event);
    const first = firsts.get(key);
    const isDuplicate = first !== undefined && wall - first.wall <= SAME_OBSERVATION &&
      first.node !== node && !first.alsoOn.includes(node);
    if (isDuplicate) first.alsoOn.push(node);
    else firsts.set(key, entry);
    return !isDuplicate;
  });
}

function groupIntoIncidents(events: readonly Entry[]): readonly (readonly Entry[])[] {
  const incidents: Entry[][] = [];
  const ordered = new Map<ResourceId, WallTime>();
  // For each node, the deadline for the next event to count as part of the current incident. The
  // node's latest event sets the deadline. With one shared deadline, an event on one node could
  // shorten the deadline that another node had set.
  const ends = new Map<NodeName, WallTime>();
  let rejoinEnd = -Infinity;
  // No event marks the end of a restart outside of hb, so it awaits only the next significant one.
  let restartEnd = -Infinity;
  for (const one of events) {
    const { wall, event } = one;
    if (event.kind === "drained") rejoinSince(beginOf(one), incidents);
    if (event.kind === "daemonHung") mergeSince(beginOf(one), incidents);
    // The results of a dead node's last actions are missing, which would keep the incident open.
    const recovery = event.kind === "peerDead" ? incidents.at(-1)?.findLast(isRecovery) : undefined;
    const end = recovery?.wall ??
      Math.max(rejoinEnd, restartEnd, ...ends.values(), ...ordered.values());
    const isNewFault = event.kind === "peerDead" &&
      [isPlannedWork, isRetry].some((test) => test(incidents.at(-1) ?? []));
    const pause = beginOf(one) - end;
    if (isNewFault || (pause > 0 && pause > maxDelayOf(event, incidents.at(-1) ?? []))) {
      incidents.push([]);
      ordered.clear();
    }
    if (event.kind === "peerDead") includeStandInsSince(beginOf(one), incidents);
    incidents.at(-1)?.push(one);
    ends.set(one.node, wall + maxPauseAfter(event));
    if (event.kind === "unitRestarted") restartEnd = wall + event.timeout + 1000;
    else if (isSignificant(event)) restartEnd = -Infinity;
    if (event.kind === "watchdogReset") rejoinEnd = wall + REJOIN;
    if (event.kind === "action") ordered.set(event.resource, wall + REMOTE_ACTION_WAIT);
    if (event.kind === "operation") ordered.delete(event.resource);
    if (event.kind === "serves") event.resources.forEach((id) => ordered.delete(id));
  }
  return incidents;
}

const isRetry = (incident: readonly Entry[]): boolean =>
  !hasOwnCause(incident) && incident.some(({ event }) => event.kind === "action") &&
  incident.every(({ event }) => event.kind !== "serves" && event.kind !== "peerDead");

/** A retry has no cause of its own, so it continues the incident in which the start failed. */
function withRetries(incidents: readonly (readonly Entry[])[]): readonly (readonly Entry[])[] {
  const merged: Entry[][] = [];
  const failedIn = new Map<string, Entry[]>();
  for (const incident of incidents) {
    const begun = incident.flatMap(({ event }) =>
      (event.kind === "action" || event.kind === "operation") && GAINS.has(event.action)
        ? event.resource
        : []
    );
    const open = merged.findLast((one) => one.some(({ event }) => isSignificant(event)));
    const continues = open !== undefined && !hasOwnCause(incident) &&
      begun.some((id) => failedIn.get(id) === open);
    const entries = continues ? open : [];
    if (!continues) merged.push(entries);
    for (const entry of incident) {
      const { event } = entry;
      entries.push(entry);
      if (event.kind === "serves") event.resources.forEach((id) => failedIn.delete(id));
      if (event.kind !== "operation" || !GAINS.has(event.action)) continue;
      if (event.good) failedIn.delete(event.resource);
      else failedIn.set(event.resource, entries);
    }
  }
  return merged;
}

const MANAGED_SETTING = /^\S+ is managed$/;

/** hb recovers an unmanaged resource only after `hb manage`, which thus continues its failure. */
function withLateRecoveries(
  incidents: readonly (readonly Entry[])[],
): readonly (readonly Entry[])[] {
  const merged = new Set<readonly Entry[]>();
  /** The incident of each failure on which hb has not acted, by resource and node. */
  const failedIn = new Map<string, readonly Entry[]>();
  for (const incident of incidents) {
    const isManaged = incident.some(({ event }) =>
      event.kind === "setting" && MANAGED_SETTING.test(event.what)
    );
    const failures = new Set<readonly Entry[]>();
    for (const { event, node } of incident) {
      if (event.kind !== "operation" && event.kind !== "action") continue;
      const key = `${event.resource} ${event.kind === "action" ? event.node : node}`;
      const failure = failedIn.get(key);
      if (event.action === "monitor") {
        failedIn.set(key, failure ?? incident);
        continue;
      }
      if (isManaged && failure !== undefined && merged.delete(failure)) failures.add(failure);
      failedIn.delete(key);
    }
    const earlier = [...failures].flat().sort((one, other) => one.wall - other.wall);
    merged.add(earlier.length === 0 ? incident : [...earlier, ...incident]);
  }
  return [...merged];
}

/** A failback continues the failure that displaced the resource, which thus becomes the latest. */
function withFailbacks(incidents: readonly Incident[]): readonly Incident[] {
  const merged: Incident[] = [];
  for (const incident of incidents) {
    const resource = failbackIn(incident.entries);
    const at = resource === undefined
      ? -1
      : merged.findLastIndex(({ entries }) =>
        entries.some(({ event }) =>
          (event.kind === "action" || event.kind === "operation") && GAINS.has(event.action) &&
          event.resource === resource
        )
      );
    const continues = merged[at]?.narrative.summary.isPlanned === false &&
      incident.narrative.summary.isPlanned;
    merged.push(continues ? joined(merged.splice(at, 1)[0]!, incident) : incident);
  }
  return merged;
}

/** The summary stays that of the failure. */
const joined = ({ entries, narrative: failure }: Incident, failback: Incident): Incident => ({
  entries: [...entries, ...failback.entries],
  narrative: {
    ...failure,
    to: failback.narrative.to,
    steps: [...failure.steps, ...failback.narrative.steps],
    gaps: [...failure.gaps, ...failback.narrative.gaps],
    about: [...new Set([...failure.about, ...failback.narrative.about])],
  },
});

const GAINS: ReadonlySet<string> = new Set(["start", "promote"]);

/** Returns how long after the end of an incident this event still belongs to it. */
function maxDelayOf(event: Event, incident: readonly Entry[]): Millis {
  if (event.kind === "peerLeft") return SHUTDOWN;
  const followsProbe = event.kind === "adopted" ||
    (event.kind === "action" && event.action === "start");
  return followsProbe && isPlannedWork(incident) ? PROBES : 0;
}

const isRecovery = ({ event }: RecordedEvent): boolean => event.kind === "serves";

/** Reopens the incident in which a drain began, unless something has failed or moved since. */
function rejoinSince(began: WallTime, incidents: Entry[][]): void {
  const isAside = ({ wall, event }: Entry): boolean => wall > began && !isSignificant(event);
  while (incidents.length > 1 && incidents.at(-1)?.every(isAside)) {
    const aside = incidents.pop() ?? [];
    incidents.at(-1)?.push(...aside);
  }
}

/** A stand-in belongs to the loss of its holder, even if other events have come between. */
function includeStandInsSince(began: WallTime, incidents: Entry[][]): void {
  const first = incidents.findLastIndex((one) => (one.at(-1)?.wall ?? began) < began) + 1;
  const standIns = incidents.slice(first, -1).flat().filter(({ wall, event }) =>
    wall > began && (event.kind === "stoodIn" || event.kind === "standInAbandoned")
  );
  incidents.at(-1)?.unshift(...standIns);
}

/** Merges the incidents since a hang began: the takeover, and the return of the node. */
function mergeSince(began: WallTime, incidents: Entry[][]): void {
  const first = incidents.findIndex((incident) => incident.every(({ wall }) => wall > began));
  if (first >= 0) incidents.push(incidents.splice(first).flat());
}

/** Whether the event is routine or redundant, and therefore omitted from incidents. */
function isRoutine(event: Event): boolean {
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
      return ROUTINE_KINDS.has(event.kind);
  }
}

const ROUTINE_KINDS: ReadonlySet<Event["kind"]> = new Set<Event["kind"]>([
  ...["peerLate", "peerRecovered", "heldUp", "junk", "excess", "notUnderstood"] as const,
  "reportsMissing",
  "deployment",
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
    case "operation":
      return event.action !== "announce" || !event.good;
    default:
      return SIGNIFICANT.has(event.kind);
  }
}

const SIGNIFICANT: ReadonlySet<Event["kind"]> = new Set<Event["kind"]>([
  ...["peerDead", "serves", "releasing", "severalHolders", "fencingFailed", "paused"] as const,
  ...["putBack", "watchdogReset", "blocked", "unitRestarted", "daemonHung"] as const,
]);

function narrate(
  incident: readonly Entry[],
  self: NodeName,
  activeNodes: Map<UnitName, NodeName | undefined>,
  coordinator: NodeName | null,
): IncidentNarrative {
  const steps: IncidentStep[] = [];
  const gaps: UnitDowntime[] = [];
  const texts = new Map<Event, string>();
  const outages = new Map<Event, ServiceOutage>();
  const reasons = new Reasons(incident);
  const last = lastStart(incident);
  const ending = last === undefined ? "" : endingWith(last, incident);
  const isLocal = incident.every(({ node, alsoOn }) => node === self && alsoOn.length === 0);
  incident.forEach(({ wall, event, node: recorder, alsoOn }, index) => {
    const addStep = (text: string, at = wall): void => {
      steps.push({ at, text });
      texts.set(event, text);
    };
    // A prefix such as "On n1: ", which names the nodes that recorded the event. It is used for
    // sentences that would not name them otherwise.
    const on = isLocal ? "" : `On ${formatAbbreviatedList([recorder, ...alsoOn].sort())}: `;
    switch (event.kind) {
      case "peerDead":
        addStep(`${on}The last heartbeat from ${event.node} arrived`, wall - (event.silent ?? 0));
        return addStep(
          `${on}${event.node} was declared dead after ${
            formatElapsedTime(event.silent ?? 0)
          } without heartbeats`,
        );
      case "operation":
        return addStep(
          operationText(event, recorder) + reasons.of(event) +
            (event === last?.event ? ending : ""),
        );
      case "action":
        if (reasons.hasOperation(index)) return;
        return addStep(
          `The DC scheduled the ${event.action} of ${event.resource} on ${event.node}, because ` +
            event.because,
        );
      case "failures":
        return addStep(
          `${event.resource} now has fail-count ${formatScore(event.count)} on ${recorder} ` +
            `(migration-threshold ${formatScore(event.threshold)})`,
        );
      case "unitRestarted":
        return addStep(
          `${event.resource} was restarted on ${recorder} outside of hb, for example by ` +
            "systemctl restart",
        );
      case "releasing":
        return addStep(
          `${recorder} began stopping ${joinWithAnd(event.resources)}, because ${event.why}`,
        );
      case "stoodIn":
        return addStep(
          `${recorder} stood in for ${event.node} and served ${
            formatAbbreviatedList(event.resources)
          }, ` +
            `${formatElapsedTime(event.silent)} after its last heartbeat`,
        );
      case "fencing":
        return addStep(`${describeEvent(event).text} (DC: ${recorder})`);
      case "serves": {
        const { unit, node, promoted } = event;
        const outage = outageBefore(incident.slice(0, index), event, wall, activeNodes.get(unit));
        activeNodes.set(unit, node);
        const runs = `${unit} ${promoted ? "is promoted" : "runs"} on ${node}`;
        if (outage === null) return addStep(runs);
        const { length, after, began } = outage;
        const drained = isDrained(event, incident);
        gaps.push({
          unit,
          node,
          length: drained ? 0 : outage.untilStandIn ?? length,
          after,
          cause: began.kind,
        });
        if (drained) return addStep(runs);
        outages.set(event, outage);
        if (outage.untilStandIn !== undefined) return addStep(runs);
        return addStep(`${runs} again, ${formatElapsedTime(length)} after ${after}`);
      }
      default:
        return addStep(on + describeEvent(event).text);
    }
  });
  steps.sort((one, other) => one.at - other.at);
  return {
    from: steps[0]?.at ?? 0,
    to: steps.at(-1)?.at ?? 0,
    steps,
    gaps,
    summary: summarizeIncident(incident.map((entry) => ({
      ...entry,
      text: texts.get(entry.event) ?? "",
      outage: outages.get(entry.event),
    }))),
    about: [...new Set(incident.flatMap(({ event, units = [] }) => [...namesIn(event), ...units]))],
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

function operationText(event: Operation, node: NodeName): string {
  const { resource, action, good, meaning, reason, took } = event;
  const done = DONE[action];
  if (good && done !== undefined) {
    return `${resource} ${done} on ${node} (${formatElapsedTime(took)})`;
  }
  const why = reason === "" ? "" : ` (${reason})`;
  return good
    ? `${action} of ${resource} on ${node}: ${meaning} (${formatElapsedTime(took)})`
    : `${resource} failed on ${node}: ${action} returned '${meaning}'${why}`;
}

/**
 * Matches each completed operation to the reason that the DC gave when it scheduled the operation.
 * Each reason is shown only once, with its first operation.
 */
class Reasons {
  readonly #byOperation = new Map<Event, string>();
  readonly #matched = new Set<number>();

  constructor(incident: readonly Entry[]) {
    const shown = new Set<string>();
    incident.forEach(({ event }, index) => {
      if (event.kind !== "action") return;
      const done = incident.slice(index).find(({ event: later, node }) =>
        node === event.node && later.kind === "operation" && later.resource === event.resource &&
        later.action === event.action
      );
      if (done === undefined) return;
      this.#matched.add(index);
      if (!shown.has(event.because)) this.#byOperation.set(done.event, event.because);
      shown.add(event.because);
    });
  }

  of(operation: Operation): string {
    const because = this.#byOperation.get(operation);
    return because === undefined ? "" : `, because ${because}`;
  }

  hasOperation(index: number): boolean {
    return this.#matched.has(index);
  }
}

/**
 * Returns the outage that ended when a resource or group became active again (a `serves` event).
 * Returns null if no earlier event shows that the service was interrupted.
 * @param previousNode the node on which the resource or group ran before the outage.
 */
function outageBefore(
  before: readonly Entry[],
  { unit, resources }: Serves,
  wall: WallTime,
  previousNode: NodeName | undefined,
): ServiceOutage | null {
  const last = before.findLastIndex(({ event }) => event.kind === "serves" && event.unit === unit);
  const [since, ids] = [before.slice(last + 1), new Set(resources)];
  // `previousNode` is outdated if a former DC, whose events are missing, recorded the last move.
  const isDcNew = since.some(({ event }) => event.kind === "coordinator");
  const first = firstInterruption(since, ids, previousNode) ??
    (isDcNew ? firstInterruption(since, ids, undefined) : undefined);
  if (first === undefined) return null;
  const outage = { length: wall - first.at, after: first.text, began: first.event };
  // Each of the unit's addresses must have had a stand-in to the end.
  const standIns = resources.map((id) =>
    since.findLast(({ event }) =>
      (event.kind === "stoodIn" || event.kind === "standInAbandoned") &&
      event.resources.includes(id)
    )
  );
  const isBridged = first.event.kind === "peerDead" &&
    standIns.every((one) => one?.event.kind === "stoodIn" && one.wall > first.at);
  const untilStandIn = Math.max(...standIns.map((one) => one?.wall ?? wall)) - first.at;
  return isBridged ? { ...outage, untilStandIn } : outage;
}

const firstInterruption = (
  events: readonly Entry[],
  resources: ReadonlySet<ResourceId>,
  previousNode: NodeName | undefined,
): (IncidentStep & Pick<Entry, "event">) | undefined =>
  events.flatMap((one) => {
    const end = interruptionBy(one, resources, previousNode);
    return end === null ? [] : [{ ...end, event: one.event }];
  }).toSorted((one, other) => one.at - other.at)[0];

const isStart = ({ event }: RecordedEvent): boolean =>
  event.kind === "operation" && event.good && event.action === "start";

/**
 * Returns the last successful start in the incident, as an estimate of when the service recovered.
 * Returns undefined if the incident has a `serves` event, in which the DC recorded the actual
 * recovery.
 */
const lastStart = (incident: readonly RecordedEvent[]): RecordedEvent | undefined =>
  incident.some(isRecovery) ? undefined : incident.findLast(isStart);

function endingWith(
  last: RecordedEvent,
  incident: readonly Entry[],
): string {
  const started = new Set(
    incident.flatMap((one) =>
      isStart(one) && "resource" in one.event ? [one.event.resource as ResourceId] : []
    ),
  );
  const first = firstInterruption(incident, started, undefined);
  return first === undefined
    ? ""
    : `, ${formatElapsedTime(last.wall - first.at)} after ${first.text}`;
}

/**
 * Checks whether the event interrupted the service that `resources` provide. Returns the time and a
 * description of the interruption, or null if there was no interruption.
 */
function interruptionBy(
  one: Entry,
  resources: ReadonlySet<ResourceId>,
  previousNode: NodeName | undefined,
): IncidentStep | null {
  const { wall, event } = one;
  switch (event.kind) {
    case "peerDead":
      return previousNode === undefined || previousNode === event.node
        ? { at: beginOf(one), text: `the last heartbeat from ${event.node}` }
        : null;
    case "releasing":
      return event.resources.some((id) => resources.has(id))
        ? { at: wall, text: `${one.node} began stopping it` }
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
