/**
 * The notification variables that clone instances receive: the current role and node of each
 * instance, and its planned actions. The names are Pacemaker's: `notify_start_resource`,
 * `notify_start_uname`, …
 */
import {
  ABSENT,
  type GraphAction,
  type NotificationPoints,
  type Primitive,
  primitivesOf,
  type Resource,
  type SchedulerNode,
  type WorkingSet,
} from "../state/mod.ts";

interface Entry {
  readonly instance: Primitive;
  readonly node: SchedulerNode | null;
}

export interface NotificationFacts {
  /** The instances that will be started, stopped, promoted or demoted, by operation. */
  readonly doing: Readonly<Record<NotificationPoints["operation"], Entry[]>>;
  readonly active: Entry[];
  readonly inactive: Entry[];
  readonly promoted: Entry[];
  readonly unpromoted: Entry[];
}

/** Collects the instances' roles, and also their planned actions if `withActions` is set. */
export function collectFacts(resource: Resource, withActions: boolean): NotificationFacts {
  const facts: NotificationFacts = {
    doing: { start: [], stop: [], promote: [], demote: [] },
    active: [],
    inactive: [],
    promoted: [],
    unpromoted: [],
  };
  for (const instance of primitivesOf(resource)) {
    collectState(facts, { instance, node: instance.runningOn[0] ?? null });
    if (withActions) {
      for (const action of instance.actions) collectAction(facts, instance, action);
    }
  }
  return facts;
}

function collectState(facts: NotificationFacts, entry: Entry): void {
  switch (entry.instance.role) {
    case "stopped":
      facts.inactive.push(entry);
      return;
    case "started":
      facts.active.push(entry);
      return;
    case "unpromoted":
      facts.unpromoted.push(entry);
      facts.active.push(entry);
      return;
    case "promoted":
      facts.promoted.push(entry);
      facts.active.push(entry);
      return;
    case "unknown":
  }
}

function collectAction(facts: NotificationFacts, instance: Primitive, action: GraphAction): void {
  const { task, node, optional, runnable } = action;
  if (optional || node === null || !isTold(task)) return;
  // A stop on an unclean node counts even if it is unrunnable, because fencing implies it.
  if (!runnable && !(task === "stop" && node.unclean)) return;
  facts.doing[task].push({ instance, node });
}

export const isTold = (task: string): task is NotificationPoints["operation"] =>
  task === "start" || task === "stop" || task === "promote" || task === "demote";

/**
 * Formats the data as the `notify_*` meta attributes for agents. An empty list is a single space.
 */
export function factsAsMeta(
  working: WorkingSet,
  resource: Resource,
  facts: NotificationFacts,
): Map<string, string> {
  const meta = new Map<string, string>();
  const lists: [string, readonly Entry[]][] = [
    ["stop", facts.doing.stop],
    ["start", facts.doing.start],
    ["demote", facts.doing.demote],
    ["promote", facts.doing.promote],
    ["active", facts.active],
    ["unpromoted", facts.unpromoted],
    ["slave", facts.unpromoted],
    ["promoted", facts.promoted],
    ["master", facts.promoted],
  ];
  for (const [name, entries] of lists) {
    const placed = distinct(entries.filter(({ node }) => node !== null));
    meta.set(`notify_${name}_resource`, words(placed.map(({ instance }) => instance.id)));
    meta.set(`notify_${name}_uname`, words(placed.map(({ node }) => node?.name ?? "")));
  }
  const inactive = distinct(facts.inactive).map(({ instance }) => instance.id);
  meta.set("notify_inactive_resource", words(inactive));
  const allowed = working.nodes.filter(({ index }) => resource.allowed.scores[index] !== ABSENT);
  meta.set("notify_available_uname", words(allowed.map(({ name }) => name).sort()));
  meta.set("notify_all_uname", words(working.nodes.map(({ name }) => name)));
  return meta;
}

const words = (list: readonly string[]): string => list.length === 0 ? " " : list.join(" ");

/** Sorts the entries by instance id and keeps one entry per instance. */
function distinct(entries: readonly Entry[]): Entry[] {
  const sorted = [...entries].sort((one, other) =>
    compare(one.instance.id, other.instance.id) ||
    compare(one.node?.input.id ?? "", other.node?.input.id ?? "")
  );
  return sorted.filter((entry, index) => entry.instance !== sorted[index - 1]?.instance);
}

const compare = (one: string, other: string): number => one < other ? -1 : one > other ? 1 : 0;
