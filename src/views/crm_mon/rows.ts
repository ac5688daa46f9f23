/** The rows of crm_mon's screen, as plain data. */
import type { CONDITION_COLOURS } from "../../base/mod.ts";
import type { Role } from "../../model/mod.ts";

export type Condition = keyof typeof CONDITION_COLOURS;

export interface NodeRow {
  readonly name: string;
  /** A member of the partition. */
  readonly online: boolean;
  /** Alive, but not a member yet. */
  readonly pending: boolean;
  /** To be fenced. */
  readonly unclean: boolean;
  /** `on-fail`: set because a resource failed there. */
  readonly standby: boolean | "on-fail";
  readonly maintenance: boolean;
  /** Some resource is active there. */
  readonly active: boolean;
  /** Absent: green. */
  readonly health?: "yellow" | "red";
  /** It votes and runs nothing. Witnesses have lists of their own, as Pacemaker's remote nodes. */
  readonly witness?: boolean;
  /** Shown in parentheses after the state: `late`, `left`. */
  readonly remarks?: readonly string[];
}

export type UnitRow = ResourceRow | GroupRow | CloneRow;

/** One resource, or one instance of a cloned one. */
export interface ResourceRow {
  readonly kind: "resource";
  readonly id: string;
  /** `ocf:heartbeat:IPaddr2` */
  readonly agent: string;
  /** `unpromoted` where a promotable instance is only started. */
  readonly role: Role;
  /** Shown in the place of an unknown role. */
  readonly doubt?: string;
  readonly active: boolean;
  /** The nodes where it runs, is being started, or waits to run. */
  readonly nodes: readonly string[];
  /** The operation under way; null: none, or not to be shown. */
  readonly pending: string | null;
  readonly failed: boolean;
  readonly blocked: boolean;
  readonly unmanaged: Unmanaged;
  readonly targetRole: Role | null;
  /** The target-role that keeps it from being promoted, as it is written. */
  readonly limited?: string;
  /** No longer configured. */
  readonly orphaned?: boolean;
  readonly failureIgnored?: boolean;
  /** Its node is off, and to be fenced. */
  readonly unclean?: boolean;
  /** Nobody asks whether it is well. Pacemaker does not say so. */
  readonly unmonitored?: boolean;
  /** It waits for its node, which was shut down (shutdown-lock). */
  readonly locked?: boolean;
  /** Why a probe could not look for it: `not installed`. */
  readonly probeFailure?: string | null;
}

/** Why the cluster does nothing with it, in crm_mon's word; null: it is managed. */
export type Unmanaged = "unmanaged" | "maintenance" | null;

export interface GroupRow {
  readonly kind: "group";
  readonly id: string;
  readonly unmanaged: Unmanaged;
  readonly disabled: boolean;
  readonly members: readonly ResourceRow[];
}

export interface CloneRow {
  readonly kind: "clone";
  readonly id: string;
  /** The resource or group that is cloned. */
  readonly of: string;
  readonly promotable: boolean;
  /** Instances differ, so each has its own line. */
  readonly unique: boolean;
  readonly unmanaged: Unmanaged;
  readonly disabled: boolean;
  /** Its target-role keeps its instances from being promoted. */
  readonly limited: boolean;
  /** How many instances there may be. */
  readonly max: number;
  readonly instances: readonly (ResourceRow | GroupRow)[];
  /** Nodes without an instance, by reason; shown where more instances are possible. */
  readonly without: readonly NodeList[];
  /** Names of stopped instances; shown where no more instances are possible. */
  readonly idle: readonly string[];
}

/** `Stopped: [ n1 n2 ]` */
export interface NodeList {
  readonly kind: "nodes";
  readonly word: string;
  readonly names: readonly string[];
  readonly condition: Condition;
}

/** The numbers of resource instances: all, disabled, blocked. */
export interface Counts {
  readonly instances: number;
  readonly disabled: number;
  readonly blocked: number;
}

export const resourcesIn = (unit: UnitRow): readonly ResourceRow[] =>
  unit.kind === "resource"
    ? [unit]
    : unit.kind === "group"
    ? unit.members
    : unit.instances.flatMap(resourcesIn);

/** crm_mon -n -r: stopped units, and stopped members of groups. */
export const idleUnits = (units: readonly UnitRow[]): readonly UnitRow[] =>
  units.flatMap((unit): readonly UnitRow[] => {
    const idle = resourcesIn(unit).filter(({ active }) => !active);
    if (unit.kind !== "clone") return idle;
    return idle.length === resourcesIn(unit).length ? [unit] : [];
  });
