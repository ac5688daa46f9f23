/**
 * Reads the entries of a resource's operation history (`lrm_rsc_op`) and orders them
 * chronologically.
 */
import type { Millis } from "../../../model/mod.ts";
import { glibMergeSort } from "../../../engine/scheduler/mod.ts";
import type { XmlElement } from "../element.ts";
import { readCibInteger } from "../value.ts";

/** Pacemaker's execution status codes (`op-status`). */
export const OPERATION_EXECUTION_STATUS = {
  pending: -1,
  done: 0,
  cancelled: 1,
  timeout: 2,
  notSupported: 3,
  error: 4,
  hardError: 5,
  fatalError: 6,
  notInstalled: 7,
  notConnected: 8,
  invalid: 9,
  noFenceDevice: 10,
  noSecrets: 11,
} as const;

/** An agent's exit status. Source: the OCF resource agent API 1.1. */
export const OCF_EXIT_STATUS = {
  ok: 0,
  error: 1,
  invalidParameter: 2,
  notImplemented: 3,
  notPrivileged: 4,
  notInstalled: 5,
  notConfigured: 6,
  notRunning: 7,
  promoted: 8,
  failedPromoted: 9,
  degraded: 190,
  degradedPromoted: 191,
} as const;

export interface OperationHistoryEntry {
  readonly element: XmlElement;
  readonly id: string;
  readonly task: string;
  readonly interval: Millis;
  /** The call id, or −1 if the operation is pending. */
  readonly callId: number;
  /** The execution status (`op-status`). Null if it is missing or not a number. */
  readonly execution: number | null;
  readonly exit: number;
  /** The expected exit status, or −1 if it is unknown. */
  readonly expected: number;
  /** The time of `last-rc-change`, in seconds since 1970. */
  readonly changed: number | null;
  readonly key: string;
  readonly onNode: string | null;
  /**
   * True if a simulation created this entry, so it is not from the CIB. The operation is assumed to
   * have used the current parameters, and its parameter digests are not checked.
   */
  readonly current?: boolean;
}

export function readHistoryEntry(element: XmlElement): OperationHistoryEntry {
  const { attributes } = element;
  return {
    element,
    id: attributes["id"] ?? "",
    task: attributes["operation"] ?? "",
    interval: Math.max(0, readCibInteger(attributes["interval"]) ?? 0),
    callId: readCibInteger(attributes["call-id"]) ?? -1,
    execution: readCibInteger(attributes["op-status"]),
    exit: readCibInteger(attributes["rc-code"]) ?? OCF_EXIT_STATUS.ok,
    expected: expectedExit(attributes["transition-key"]),
    changed: readCibInteger(attributes["last-rc-change"]),
    key: attributes["operation_key"] ?? attributes["id"] ?? "",
    onNode: attributes["on_node"]?.toLowerCase() ?? null,
  };
}

/** Extracts the expected exit status from a transition key, `ACTION:TRANSITION:EXPECTED:UUID`. */
const expectedExit = (key: string | undefined): number =>
  Number(/^-?\d+:-?\d+:(-?\d+):/.exec(key ?? "")?.[1] ?? -1);

export const isProbe = ({ task, interval }: OperationHistoryEntry): boolean =>
  task === "monitor" && interval === 0;

/**
 * True if a probe failed with "not installed" or "invalid parameter". Pacemaker treats that as "not
 * running".
 */
export const isMaskedProbeFailure = (entry: OperationHistoryEntry): boolean =>
  isProbe(entry) &&
  (entry.exit === OCF_EXIT_STATUS.notInstalled || entry.exit === OCF_EXIT_STATUS.invalidParameter ||
    entry.execution === OPERATION_EXECUTION_STATUS.notInstalled);

/**
 * Compares two operation history entries, and returns a negative number if `one` ran before
 * `other`. Entries of the same node are compared by call id, and entries of different nodes by
 * time. A pending operation has no call id, so it is compared by transition number.
 */
export function compareHistoryEntries(
  one: OperationHistoryEntry,
  other: OperationHistoryEntry,
  sameNode = true,
): number {
  const together = one.onNode === null || other.onNode === null
    ? sameNode
    : one.onNode === other.onNode;
  if (together && one.id === other.id) return 0;
  const [a, b] = [one.callId, other.callId];
  if (a === -1 && b === -1) return 0;
  if (together && a >= 0 && a < b) return -1;
  if (together && b >= 0 && a > b) return 1;
  if (a >= 0 && b >= 0) return compareTimes(one.changed ?? -1, other.changed ?? -1);
  return compareTransitions(one, other);
}

function compareTimes(one: number, other: number): number {
  if (one >= 0 && one < other) return -1;
  return other >= 0 && one > other ? 1 : 0;
}

function compareTransitions(one: OperationHistoryEntry, other: OperationHistoryEntry): number {
  const [left, right] = [transitionOf(one), transitionOf(other)];
  if (left === null || right === null) return 0;
  if (left.uuid !== right.uuid || left.number === right.number) {
    if (other.callId === -1) return -1;
    return one.callId === -1 ? 1 : 0;
  }
  if ((left.number >= 0 && left.number < right.number) || right.number === -1) return -1;
  return (right.number >= 0 && left.number > right.number) || left.number === -1 ? 1 : 0;
}

function transitionOf({ element }: OperationHistoryEntry): { number: number; uuid: string } | null {
  const magic = element.attributes["transition-magic"] ?? "";
  const found = /^-?\d+:-?\d+;-?\d+:(-?\d+):-?\d+:(.*)$/.exec(magic);
  return found === null ? null : { number: Number(found[1]), uuid: (found[2] ?? "").toLowerCase() };
}

/**
 * Sorts entries chronologically with Pacemaker's merge sort. The comparison is not a total order,
 * so another algorithm could give another result.
 */
export const sortHistoryEntries = (
  entries: readonly OperationHistoryEntry[],
): readonly OperationHistoryEntry[] => glibMergeSort(entries, compareHistoryEntries);

/** The indexes of the last start and the last stop in a sorted history, or −1 if there is none. */
export interface LastStartAndStopIndexes {
  readonly start: number;
  readonly stop: number;
}

export function findLastStartAndStop(
  entries: readonly OperationHistoryEntry[],
): LastStartAndStopIndexes {
  let start = -1;
  let stop = -1;
  let monitored = -1;
  let promoted = -1;
  entries.forEach(({ task, execution, exit }, index) => {
    if (task === "stop" && execution === OPERATION_EXECUTION_STATUS.done) stop = index;
    else if (task === "start" || task === "migrate_from") start = index;
    else if (monitored <= stop && task === "monitor") {
      if (exit === OCF_EXIT_STATUS.ok || exit === OCF_EXIT_STATUS.promoted) monitored = index;
    } else if (task === "promote" || task === "demote") promoted = index;
  });
  if (start === -1) start = promoted === -1 ? monitored : promoted;
  return { start, stop };
}
