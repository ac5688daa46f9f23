/** The labels for the states of nodes and resources, as crm_mon prints them. */
import type { ResourceRole } from "../../model/mod.ts";
import type { CloneRow, CrmMonRowSeverity, GroupRow, NodeRow, ResourceRow } from "./rows.ts";

export const ROLE_LABELS: Readonly<Record<ResourceRole, string>> = {
  unknown: "Unknown",
  stopped: "Stopped",
  started: "Started",
  unpromoted: "Unpromoted",
  promoted: "Promoted",
};

/** The banner shown while the whole cluster is in maintenance mode. */
export const MAINTENANCE_BANNER = [
  "              *** Resource management is DISABLED ***",
  "  The cluster will not attempt to start, stop or recover services",
] as const;

/** Formats names as `[ node1 node2 ]`. */
export const formatBracketedList = (names: readonly string[]): string => `[ ${names.join(" ")} ]`;

/** Formats flags as ` (disabled, unmanaged)`. Returns an empty string for an empty list. */
export const formatParenthesizedList = (words: readonly string[]): string =>
  words.length === 0 ? "" : ` (${words.join(", ")})`;

/**
 * Formats a node's most severe state: `online`, `standby (with active resources)`, `UNCLEAN
 * (offline)`.
 */
export function nodeStateLabel(node: NodeRow): string {
  const { online, pending, standby, maintenance, active, remarks = [] } = node;
  if (node.unclean) return `UNCLEAN (${online ? "online" : pending ? "pending" : "offline"})`;
  if (pending) return `pending${formatParenthesizedList(remarks)}`;
  if (standby === "on-fail") return "standby (on-fail)";
  const set = standby === true ? ["standby"] : maintenance ? ["maintenance"] : [];
  if (!online) return `OFFLINE${formatParenthesizedList([...remarks, ...set])}`;
  const busy = standby === true && active ? ["with active resources"] : [];
  return `${set[0] ?? "online"}${formatParenthesizedList([...remarks, ...busy])}`;
}

export function nodeRowSeverity(node: NodeRow): CrmMonRowSeverity {
  if (node.unclean || !node.online && !node.pending) return "bad";
  return nodeStateLabel(node) === "online" ? "good" : "moving";
}

/**
 * Formats a resource's state: `Started node1`, `FAILED Promoted node2 (blocked)`, `Started
 * (disabled) [ node1 node2 ]`.
 */
export function resourceStateLabel(row: ResourceRow): string {
  const { nodes, probeFailure } = row;
  const several = nodes.length > 1;
  const words = [...row.orphaned ? ["ORPHANED"] : [], roleLabel(row), ...several ? [] : nodes];
  const failure = probeFailure ? ` (${probeFailure}) ` : "";
  const places = several ? ` ${formatBracketedList(nodes)}` : "";
  return `${words.join(" ")}${failure}${formatParenthesizedList(flagsOf(row))}${places}`;
}

const PENDING_LABELS: ReadonlyMap<string | null, string> = new Map([
  ["start", "Starting"],
  ["stop", "Stopping"],
  ["migrate_to", "Migrating"],
  ["migrate_from", "Migrating"],
  ["promote", "Promoting"],
  ["demote", "Demoting"],
]);

/**
 * The label of a pending operation, such as `Starting`. Undefined unless the operation changes a
 * role.
 */
export const pendingTaskLabel = (task: string | null): string | undefined =>
  PENDING_LABELS.get(task);

function roleLabel({ role, failed, pending, doubt }: ResourceRow): string {
  if (failed) return role === "promoted" ? "FAILED Promoted" : "FAILED";
  return pendingTaskLabel(pending) ?? doubt ?? ROLE_LABELS[role];
}

const flagsOf = (row: ResourceRow): readonly string[] => [
  ...row.unclean ? ["UNCLEAN"] : [],
  ...row.locked ? ["LOCKED"] : [],
  ...row.pending === "monitor" ? ["Monitoring"] : [],
  ...row.targetRole === "stopped" ? ["disabled"] : [],
  ...row.limited === undefined ? [] : [`target-role:${row.limited}`],
  ...row.blocked ? ["blocked"] : row.unmanaged === null ? [] : [row.unmanaged],
  ...row.failureIgnored ? ["failure ignored"] : [],
  ...row.unmonitored && row.active ? ["not monitored"] : [],
];

export function resourceRowSeverity(row: ResourceRow): CrmMonRowSeverity {
  if (row.failed || row.nodes.length > 1) return "bad";
  if (row.role === "unknown" || pendingTaskLabel(row.pending) !== undefined) return "moving";
  return row.active ? "good" : "off";
}

/**
 * Formats a title such as `Clone Set: dbs [db] (promotable, disabled)` or `Resource Group: web`.
 * `hidden` is the number of inactive members that are not listed.
 */
export function formatGroupOrCloneTitle(unit: GroupRow | CloneRow, hidden = 0): string {
  const flags = [
    ...unit.kind === "clone" && unit.promotable ? ["promotable"] : [],
    ...unit.kind === "clone" && unit.unique ? ["unique"] : [],
    ...hidden === 0 ? [] : [`${hidden} member${hidden === 1 ? "" : "s"} inactive`],
    ...unit.unmanaged === null ? [] : [unit.unmanaged],
    ...unit.disabled ? ["disabled"] : [],
  ];
  const name = unit.kind === "clone"
    ? `Clone Set: ${unit.id} [${unit.of}]`
    : `Resource Group: ${unit.id}`;
  return `${name}${formatParenthesizedList(flags)}`;
}
