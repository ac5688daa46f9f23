/**
 * Interprets live migrations in the operation history. A migration has three steps: migrate_to on
 * the source, migrate_from on the target, and stop on the source. Each step may have failed or may
 * not have run yet.
 */
import type { CibNode } from "../node.ts";
import {
  OCF_EXIT_STATUS,
  OPERATION_EXECUTION_STATUS,
  type OperationHistoryEntry,
} from "./entry.ts";
import type { OperationHistoryReplayState } from "./state.ts";

interface MigrationNodes {
  readonly source: string;
  readonly target: string;
}

/**
 * Updates the resource's state for a successful migrate_to in its operation history. The migration
 * as a whole may still be unfinished or may have failed.
 */
export function replaySuccessfulMigrateTo(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
): void {
  const { records } = state.interpreter;
  const ends = migrationNodesOf(entry, state.node, null);
  if (ends === null) return;
  const { source, target } = ends;
  const id = nameOf(state);
  const arrival = records.find(id, "migrate_from", target, source);
  const sourceMovedOn = records.hasActionAfter(id, source, entry, true);
  if (arrival !== null && sourceMovedOn) return;
  const targetMovedOn = hasNewerState(state, target, ends, entry, arrival);
  if (sourceMovedOn && targetMovedOn) return;
  if (arrival !== null && isSuccessful(arrival)) {
    state.role = "stopped";
    state.noteMigration({ dangling: true });
    return;
  }
  state.role = "started";
  const there = onlineNode(state, target);
  // Stop here if the resource's state on the online target node is unknown. A probe will determine
  // that state.
  if (there !== null && records.isUnknown(id, target)) return;
  const onTarget = !targetMovedOn && there !== null;
  if (arrival !== null && arrival.execution !== OPERATION_EXECUTION_STATUS.pending) {
    state.noteMigration(onTarget ? { alsoOn: there.name } : { failed: true });
    return;
  }
  if (onTarget) {
    state.noteMigration({ alsoOn: there.name });
    const here = onlineNode(state, source);
    if (here !== null) state.noteMigration({ partial: { source: here.name, target: there.name } });
  } else if (!sourceMovedOn) {
    state.noteMigration({ failed: true });
  }
}

/** Applies a failed migrate_to, after which the resource may be active on both nodes. */
export function replayFailedMigrateTo(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
): void {
  const ends = migrationNodesOf(entry, state.node, null);
  if (ends === null) return;
  const { source, target } = ends;
  state.role = "started";
  const arrival = findSuccessful(state, "migrate_from", target, source);
  if (mayBeAt(state, target, ends, entry, arrival)) noteAlsoOn(state, target);
  else if (!state.interpreter.records.hasActionAfter(nameOf(state), source, entry, true)) {
    state.noteMigration({ dangling: true });
  }
}

/**
 * Updates the resource's state for a failed migrate_from in its operation history. The resource may
 * still be active on the source node.
 */
export function applyFailedMigrateFrom(
  state: OperationHistoryReplayState,
  entry: OperationHistoryEntry,
): void {
  const ends = migrationNodesOf(entry, null, state.node);
  if (ends === null) return;
  const { source, target } = ends;
  state.role = "started";
  const departure = findSuccessful(state, "migrate_to", source, target);
  if (mayBeAt(state, source, ends, departure, entry)) noteAlsoOn(state, source);
}

/**
 * True if the resource may be active on `end`, the source or target node of a live migration. False
 * if that node has no operation history for the resource, or has recorded a newer state since the
 * migration.
 */
const mayBeAt = (
  state: OperationHistoryReplayState,
  end: string,
  ends: MigrationNodes,
  departure: OperationHistoryEntry | null,
  arrival: OperationHistoryEntry | null,
): boolean =>
  !state.interpreter.records.isUnknown(nameOf(state), end) &&
  !hasNewerState(state, end, ends, departure, arrival);

function noteAlsoOn(state: OperationHistoryReplayState, end: string): void {
  const node = onlineNode(state, end);
  if (node !== null) state.noteMigration({ alsoOn: node.name });
}

function findSuccessful(
  state: OperationHistoryReplayState,
  task: "migrate_to" | "migrate_from",
  node: string,
  other: string,
): OperationHistoryEntry | null {
  const found = state.interpreter.records.find(nameOf(state), task, node, other);
  return found !== null && isSuccessful(found) ? found : null;
}

/**
 * Returns the ID with which to look up this resource in other nodes' operation histories. For an
 * anonymous clone instance, the ID deliberately matches nothing. This imitates Pacemaker, whose
 * lookup uses an instance number that the history may not contain.
 */
const nameOf = ({ record, primitive }: OperationHistoryReplayState): string =>
  primitive.clone === null || primitive.clone.unique ? record.id : UNMATCHED_ID;

const UNMATCHED_ID = "";

const isSuccessful = ({ exit, execution }: OperationHistoryEntry): boolean =>
  exit === OCF_EXIT_STATUS.ok && execution === OPERATION_EXECUTION_STATUS.done;

/**
 * Returns the source and target nodes that a migration's history entry names. Returns null if
 * either is missing, or is not the node that the caller expects.
 */
function migrationNodesOf(
  { element }: OperationHistoryEntry,
  isSource: CibNode | null,
  isTarget: CibNode | null,
): MigrationNodes | null {
  const source = element.attributes["migrate_source"];
  const target = element.attributes["migrate_target"];
  if (source === undefined || target === undefined) return null;
  if (isSource !== null && !isNamed(isSource, source)) return null;
  if (isTarget !== null && !isNamed(isTarget, target)) return null;
  return { source, target };
}

const isNamed = (node: CibNode, name: string): boolean =>
  node.name.toLowerCase() === name.toLowerCase();

const onlineNode = ({ interpreter }: OperationHistoryReplayState, name: string): CibNode | null =>
  interpreter.nodes.find((node) => node.online && isNamed(node, name)) ?? null;

/**
 * True if the operation history on `node` records a state of the resource from after the migration.
 */
function hasNewerState(
  state: OperationHistoryReplayState,
  node: string,
  { source, target }: MigrationNodes,
  departure: OperationHistoryEntry | null,
  arrival: OperationHistoryEntry | null,
): boolean {
  const isTarget = node.toLowerCase() === target.toLowerCase();
  const isSource = !isTarget && node.toLowerCase() === source.toLowerCase();
  const event = isSource ? departure ?? arrival : arrival ?? departure;
  const sameNode = isTarget ? arrival !== null : isSource && departure !== null;
  const id = nameOf(state);
  const { records } = state.interpreter;
  return records.hasActionAfter(id, node, event, sameNode) ||
    records.isStoppedAfter(id, node, event, sameNode);
}
