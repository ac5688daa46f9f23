/**
 * Data types for the nodes, resources, groups and clones that crm_mon-style output shows, one row
 * each.
 */
import type { RESOURCE_CONDITION_COLOURS } from "../../base/mod.ts";
import type { ResourceRole } from "../../model/mod.ts";

export type CrmMonRowSeverity = keyof typeof RESOURCE_CONDITION_COLOURS;

export interface NodeRow {
  readonly name: string;
  /** The node is a member of this partition. */
  readonly online: boolean;
  /** The node is alive, but not a member yet. */
  readonly pending: boolean;
  /** The node must be fenced. */
  readonly unclean: boolean;
  /** `on-fail` means that a resource failure put the node into standby. */
  readonly standby: boolean | "on-fail";
  readonly maintenance: boolean;
  /** At least one resource is active on the node. */
  readonly active: boolean;
  /** The node's health. Absent if it is green. */
  readonly health?: "yellow" | "red";
  /** A witness votes but runs no resources. Witnesses are listed separately, like remote nodes. */
  readonly witness?: boolean;
  /** Notes that are shown in parentheses after the node's state, such as "late" or "left". */
  readonly remarks?: readonly string[];
}

export type CrmMonUnitRow = ResourceRow | GroupRow | CloneRow;

/** One resource, or one instance of a cloned one. */
export interface ResourceRow {
  readonly kind: "resource";
  readonly id: string;
  /** The resource agent, such as `ocf:heartbeat:IPaddr2`. */
  readonly agent: string;
  /** The current role. A promotable instance that is started but not promoted is `unpromoted`. */
  readonly role: ResourceRole;
  /** The text shown instead of the role if the resource's state is unknown. */
  readonly doubt?: string;
  readonly active: boolean;
  /** The nodes on which the resource is running, starting or locked. */
  readonly nodes: readonly string[];
  /** The operation in progress. Null if there is none or pending operations are hidden. */
  readonly pending: string | null;
  readonly failed: boolean;
  readonly blocked: boolean;
  readonly unmanaged: UnmanagedLabel;
  readonly targetRole: ResourceRole | null;
  /**
   * Set if the resource's target-role prevents its promotion. The value is that target-role as
   * written in the configuration, such as `Unpromoted`.
   */
  readonly limited?: string;
  /** The resource is no longer in the configuration. */
  readonly orphaned?: boolean;
  readonly failureIgnored?: boolean;
  /** The resource's node is offline and must be fenced. */
  readonly unclean?: boolean;
  /** The resource is not being monitored. Pacemaker does not show this flag. */
  readonly unmonitored?: boolean;
  /** The resource is locked to a node that was shut down (shutdown-lock). */
  readonly locked?: boolean;
  /** The reason for a failed probe, such as `not installed`. */
  readonly probeFailure?: string | null;
}

/** crm_mon's label for a resource that the cluster does not manage. Null if it is managed. */
export type UnmanagedLabel = "unmanaged" | "maintenance" | null;

export interface GroupRow {
  readonly kind: "group";
  readonly id: string;
  readonly unmanaged: UnmanagedLabel;
  readonly disabled: boolean;
  readonly members: readonly ResourceRow[];
}

export interface CloneRow {
  readonly kind: "clone";
  readonly id: string;
  /** The resource or group that is cloned. */
  readonly of: string;
  readonly promotable: boolean;
  /** True if the clone is globally unique. The output then shows each instance on its own line. */
  readonly unique: boolean;
  readonly unmanaged: UnmanagedLabel;
  readonly disabled: boolean;
  /** The clone's target-role prevents the promotion of its instances. */
  readonly limited: boolean;
  /** The maximum number of instances (clone-max). */
  readonly max: number;
  readonly instances: readonly (ResourceRow | GroupRow)[];
  /**
   * The nodes that run no instance of the clone, grouped under a label such as "Stopped". They are
   * shown only if fewer than clone-max instances are running normally.
   */
  readonly without: readonly LabelledNodeList[];
  /**
   * The names of the clone's stopped instances. If clone-max instances are already running, the
   * output shows these names instead of the nodes that have no instance.
   */
  readonly idle: readonly string[];
}

/** A labelled list of nodes, such as `Stopped: [ n1 n2 ]`. */
export interface LabelledNodeList {
  readonly kind: "nodes";
  readonly word: string;
  readonly names: readonly string[];
  readonly condition: CrmMonRowSeverity;
}

/** The number of resource instances in total, and how many of them are disabled or blocked. */
export interface ResourceInstanceCounts {
  readonly instances: number;
  readonly disabled: number;
  readonly blocked: number;
}

export const resourceRowsIn = (unit: CrmMonUnitRow): readonly ResourceRow[] =>
  unit.kind === "resource"
    ? [unit]
    : unit.kind === "group"
    ? unit.members
    : unit.instances.flatMap(resourceRowsIn);

/**
 * Returns the rows that `crm_mon -n -r` lists as inactive: stopped resources, including group
 * members, and clones that have no active instance.
 */
export const inactiveUnitRows = (units: readonly CrmMonUnitRow[]): readonly CrmMonUnitRow[] =>
  units.flatMap((unit): readonly CrmMonUnitRow[] => {
    const idle = resourceRowsIn(unit).filter(({ active }) => !active);
    if (unit.kind !== "clone") return idle;
    return idle.length === resourceRowsIn(unit).length ? [unit] : [];
  });
