/**
 * Reduces the operation histories to one summary (`ResourceStateOnNode`) per resource and node, in
 * the order in which Pacemaker reads them.
 */
import {
  cloneInstanceNumberOf,
  parsesAsBooleanTrue,
  stripInstanceSuffix,
} from "../../../model/mod.ts";
import {
  type RecurringOperationState,
  type ResourceStateOnNode,
  roleRank,
  type SchedulerClusterProperties,
} from "../../../engine/scheduler/mod.ts";
import type { XmlElement } from "../element.ts";
import { type CibNode, findCibNodeForStateElement, markUnclean } from "../node.ts";
import { type CibPrimitive, readOrphanPrimitive } from "../primitive.ts";
import { readCibInteger } from "../value.ts";
import {
  findLastStartAndStop,
  type LastStartAndStopIndexes,
  OPERATION_EXECUTION_STATUS,
  type OperationHistoryEntry,
  sortHistoryEntries,
} from "./entry.ts";
import type { ParamDigestComparisonResult } from "./digest.ts";
import { replayOperationHistoryEntry } from "./interpret.ts";
import type { LrmResource } from "./records.ts";
import { type ClusterFactsForOperationReplay, OperationHistoryReplayState } from "./state.ts";

export function readResourceStatesFromHistory(
  interpreter: ClusterFactsForOperationReplay,
  states: readonly XmlElement[],
  primitives: ReadonlyMap<string, CibPrimitive>,
): readonly ResourceStateOnNode[] {
  const { nodes, options, records } = interpreter;
  const managed = new Map<string, boolean>();
  const facts: ResourceStateOnNode[] = [];
  const done = new Set<CibNode>();
  for (const element of states) {
    const node = findCibNodeForStateElement(nodes, element);
    if (node === null || done.has(node)) continue;
    // The history of an offline node matters only for fencing and shutdown locks.
    if (!node.online && !options.fencingEnabled && options.shutdownLock === null) continue;
    done.add(node);
    for (const record of records.of(element)) {
      const fact = readFact(interpreter, record, node, primitives, managed);
      if (fact !== null) facts.push(fact);
    }
  }
  return facts;
}

function readFact(
  interpreter: ClusterFactsForOperationReplay,
  record: LrmResource,
  node: CibNode,
  primitives: ReadonlyMap<string, CibPrimitive>,
  managed: Map<string, boolean>,
): ResourceStateOnNode | null {
  const { options } = interpreter;
  const isEmpty = record.entries.length === 0;
  if (isEmpty && options.shutdownLock === null) return null;
  const known = primitiveOf(primitives, record.id, interpreter.nodes.length);
  if (isEmpty && known === null) return null;
  const primitive = known ??
    readOrphanPrimitive(interpreter.reading, options.nodeHealth, record.element);
  const wasManaged = managed.get(record.id) ?? isManaged(primitive, options);
  const state = new OperationHistoryReplayState(interpreter, record, primitive, node, wasManaged);
  const entries = sortHistoryEntries(record.entries.toReversed());
  for (const entry of entries) replayOperationHistoryEntry(state, entry);
  noteUnreachable(state);
  if (state.reaction === "fence") markUnclean(node, `${record.id} failed there`);
  if (state.reaction === "block" && node.unclean === null) state.managed = false;
  // A resource that is active on a node in maintenance mode is unmanaged on all nodes.
  if (node.maintenance && roleRank(state.role) > roleRank("stopped")) state.managed = false;
  const isOne = primitive.clone === null || primitive.clone.unique;
  if (isOne) managed.set(record.id, state.managed);
  return toFact(state, entries);
}

/**
 * Finds the configured primitive for an id in the history, or null for an orphan. An instance of a
 * unique clone needs a number below `clone-max`; an anonymous instance may have any number.
 */
function primitiveOf(
  primitives: ReadonlyMap<string, CibPrimitive>,
  recorded: string,
  nodes: number,
): CibPrimitive | null {
  const exact = primitives.get(recorded);
  if (exact !== undefined) return exact.clone?.unique ? null : exact;
  const number = cloneInstanceNumberOf(recorded);
  const cloned = primitives.get(stripInstanceSuffix(recorded));
  const clone = cloned?.clone ?? null;
  if (cloned === undefined || clone === null) return null;
  return clone.unique && Number(number) >= Math.max(1, clone.max ?? nodes) ? null : cloned;
}

function isManaged(primitive: CibPrimitive, options: SchedulerClusterProperties): boolean {
  if (primitive.orphan && !options.stopOrphanResources) return false;
  const { meta } = primitive;
  const managed = meta.get("is-managed");
  if (options.maintenanceMode || parsesAsBooleanTrue(meta.get("maintenance"))) return false;
  return managed === undefined || managed.toLowerCase() === "default" ||
    parsesAsBooleanTrue(managed);
}

/**
 * Marks an offline node as unclean if a resource may be active on it. Only fencing can prove that
 * the resource has stopped.
 */
function noteUnreachable(
  { role, node, managed, record, interpreter }: OperationHistoryReplayState,
) {
  if (roleRank(role) <= roleRank("stopped") || node.online || node.maintenance) return;
  if (managed && interpreter.options.fencingEnabled) {
    markUnclean(node, `${record.id} is thought to be active there`);
  }
}

function toFact(
  state: OperationHistoryReplayState,
  entries: readonly OperationHistoryEntry[],
): ResourceStateOnNode {
  const { record, role, reaction } = state;
  const { type = "", class: standard = "", provider } = record.element.attributes;
  const span = findLastStartAndStop(entries);
  return {
    resource: record.id,
    node: state.node.name,
    agent: { class: standard, provider: provider ?? null, type },
    role,
    failureIgnored: state.failureIgnored,
    reaction: reaction === "ignore" ? null : reaction,
    nextRole: state.nextRole,
    nextRoleCleared: state.nextRoleCleared,
    bans: state.bans,
    pending: state.startPending ? "start" : state.pending,
    recurring: recurringOf(state, entries, span),
    definition: definitionOf(state, entries, span),
    clearFailures: state.clearFailures,
    ...(state.migrating === null ? {} : { migrating: state.migrating }),
    ...(state.blocked ? { blocked: true } : {}),
    ...shutdownLockOf(state),
    ...(state.probeFailure === null ? {} : { probeFailure: state.probeFailure }),
  };
}

/**
 * Reads the `shutdown-lock` timestamp, which locks a resource to a node that shut down, and checks
 * whether the lock has expired.
 */
function shutdownLockOf(
  { record, interpreter: { options: { shutdownLock }, reading } }: OperationHistoryReplayState,
): Pick<ResourceStateOnNode, "shutdownLock"> {
  const since = readCibInteger(record.element.attributes["shutdown-lock"]) ?? 0;
  if (shutdownLock === null || since === 0) return {};
  const expired = shutdownLock > 0 && reading.now > since + Math.trunc(shutdownLock / 1000);
  return { shutdownLock: expired ? "expired" : "held" };
}

/** Returns the recurring operations recorded since the last start or stop. */
function recurringOf(
  state: OperationHistoryReplayState,
  entries: readonly OperationHistoryEntry[],
  { start, stop }: LastStartAndStopIndexes,
): readonly RecurringOperationState[] {
  const from = start < stop ? stop + 1 : Math.max(0, start);
  return entries.slice(from).flatMap((entry): readonly RecurringOperationState[] => {
    const { task: name, interval, expected, execution } = entry;
    if (interval === 0) return [];
    const underWay = execution === OPERATION_EXECUTION_STATUS.pending;
    const found = compareWith(state, entry);
    const fact = { name, interval, same: found === "same", expects: Math.max(0, expected) };
    const again = found === "restart" ? { again: true } : {};
    const sinceStop = start < stop ? { sinceStop: true } : {};
    return [{ ...fact, ...again, ...sinceStop, ...(underWay ? { underWay } : {}) }];
  });
}

function compareWith(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
): ParamDigestComparisonResult {
  const { primitive, node, stale, interpreter: { digests } } = state;
  if (primitive.orphan) return "same";
  const found = digests.compare(primitive, entry, node, stale.includes(entry));
  return digests.onlySecretsDiffer(primitive, entry, node) ? "same" : found;
}

const DEFINING: ReadonlySet<string> = new Set(["monitor", "start", "promote", "migrate_from"]);

/**
 * Returns whether a configuration change requires a restart of the resource, a reload, or nothing.
 * It compares the configuration with the parameter digests recorded since the last start. A restart
 * takes precedence over a reload.
 */
function definitionOf(
  { primitive, node, interpreter: { digests } }: OperationHistoryReplayState,
  entries: readonly OperationHistoryEntry[],
  { start, stop }: LastStartAndStopIndexes,
): ResourceStateOnNode["definition"] {
  if (primitive.orphan || start < stop) return "same";
  let definition: ResourceStateOnNode["definition"] = "same";
  for (const entry of entries.slice(Math.max(0, start))) {
    if (entry.interval > 0 || !DEFINING.has(entry.task)) continue;
    const found = digests.compare(primitive, entry, node);
    if (found === "same" || digests.onlySecretsDiffer(primitive, entry, node)) continue;
    const reloadable = found === "other" &&
      entry.element.attributes["op-restart-digest"] !== undefined;
    if (!reloadable) return "restart";
    definition = "reload";
  }
  return definition;
}
