/**
 * The notification variables that clone instances receive: the current role and node of each
 * instance, and its planned actions. The names are Pacemaker's: `notify_start_resource`,
 * `notify_start_uname`, …
 */
import {
  type GraphAction,
  type NotificationPseudoActions,
  type Primitive,
  primitivesOf,
  type Resource,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  type WorkingSet,
} from "../state/mod.ts";

interface InstanceOnNode {
  readonly instance: Primitive;
  readonly node: SchedulerNode | null;
}

export interface CloneNotificationData {
  /** The instances that will be started, stopped, promoted or demoted, by operation. */
  readonly doing: Readonly<Record<NotificationPseudoActions["operation"], InstanceOnNode[]>>;
  readonly active: InstanceOnNode[];
  readonly inactive: InstanceOnNode[];
  readonly promoted: InstanceOnNode[];
  readonly unpromoted: InstanceOnNode[];
}

/**
 * Collects the data for a clone notification. It always includes each instance's current role. If
 * `withActions` is true, it includes the instances' planned actions too.
 */
export function collectCloneNotificationData(
  resource: Resource,
  withActions: boolean,
): CloneNotificationData {
  const facts: CloneNotificationData = {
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

function collectState(facts: CloneNotificationData, entry: InstanceOnNode): void {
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

function collectAction(
  facts: CloneNotificationData,
  instance: Primitive,
  action: GraphAction,
): void {
  const { task, node, optional, runnable } = action;
  if (optional || node === null || !isCloneNotificationTask(task)) return;
  // Skip actions that cannot run, except for a stop on an unclean node. Fencing that node will stop
  // the instance.
  if (!runnable && !(task === "stop" && node.unclean)) return;
  facts.doing[task].push({ instance, node });
}

export const isCloneNotificationTask = (
  task: string,
): task is NotificationPseudoActions["operation"] =>
  task === "start" || task === "stop" || task === "promote" || task === "demote";

/**
 * Formats the notification data as the `notify_*` meta attributes that agents receive. An empty
 * list is formatted as a single space.
 */
export function notificationMetaAttributes(
  working: WorkingSet,
  resource: Resource,
  facts: CloneNotificationData,
): Map<string, string> {
  const meta = new Map<string, string>();
  const lists: [string, readonly InstanceOnNode[]][] = [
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
    meta.set(`notify_${name}_resource`, spaceSeparated(placed.map(({ instance }) => instance.id)));
    meta.set(`notify_${name}_uname`, spaceSeparated(placed.map(({ node }) => node?.name ?? "")));
  }
  const inactive = distinct(facts.inactive).map(({ instance }) => instance.id);
  meta.set("notify_inactive_resource", spaceSeparated(inactive));
  const allowed = working.nodes.filter(({ index }) =>
    resource.allowed.scores[index] !== SCORE_NOT_ALLOWED
  );
  meta.set("notify_available_uname", spaceSeparated(allowed.map(({ name }) => name).sort()));
  meta.set("notify_all_uname", spaceSeparated(working.nodes.map(({ name }) => name)));
  return meta;
}

const spaceSeparated = (list: readonly string[]): string =>
  list.length === 0 ? " " : list.join(" ");

/** Sorts the entries by instance id and keeps one entry per instance. */
function distinct(entries: readonly InstanceOnNode[]): InstanceOnNode[] {
  const sorted = [...entries].sort((one, other) =>
    compare(one.instance.id, other.instance.id) ||
    compare(one.node?.input.id ?? "", other.node?.input.id ?? "")
  );
  return sorted.filter((entry, index) => entry.instance !== sorted[index - 1]?.instance);
}

const compare = (one: string, other: string): number => one < other ? -1 : one > other ? 1 : 0;
