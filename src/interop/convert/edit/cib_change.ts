/**
 * A configuration change in Pacemaker's model. The `crm` and `pcs` commands parse their arguments
 * into such changes.
 */
import type { XmlElement } from "../../cib/mod.ts";

/** Values by their Pacemaker names. Null removes a value. */
export type NameValuePairUpdates = ReadonlyMap<string, string | null>;

export type CibChange =
  /**
   * Adds a CIB element: a primitive (including a fence device), group, clone, master, rsc_location,
   * rsc_colocation, rsc_order or fencing-level. Inside a group or clone, a new resource is a full
   * element, and an existing one is a `<resource_ref id>`. If the id is already in use, the change
   * fails unless `replace` is set.
   */
  | { readonly kind: "add"; readonly element: XmlElement; readonly replace?: boolean }
  /**
   * Deletes a resource, fence device or constraint. Deleting a group or clone also deletes its
   * members.
   */
  | { readonly kind: "delete"; readonly id: string }
  /**
   * Deletes objects as `crm configure delete` does. If a group or clone is deleted, its members
   * remain, and the first member inherits its constraints. Deleting a running resource requires
   * `force`; the caller checks that.
   */
  | { readonly kind: "delete-only"; readonly ids: readonly string[]; readonly force: boolean }
  /**
   * Updates the parameters, meta attributes or utilization of a resource. `params` also applies to
   * fence devices.
   */
  | {
    readonly kind: "params" | "meta" | "utilization";
    readonly id: string;
    readonly values: NameValuePairUpdates;
  }
  /** Adds an `<op>`. `op-set` replaces the operation with the same name, role and depth. */
  | { readonly kind: "op-add" | "op-set"; readonly id: string; readonly op: XmlElement }
  /** Removes the operations that match every attribute of the `<op>`. */
  | { readonly kind: "op-remove"; readonly id: string; readonly op: XmlElement }
  /**
   * Adds members to a group, creating the group if necessary and removing them from other groups.
   */
  | {
    readonly kind: "group-add";
    readonly id: string;
    readonly members: readonly string[];
    readonly before?: string;
    readonly after?: string;
  }
  /**
   * Removes members from a group, or all members if the list is empty. A group without members is
   * deleted.
   */
  | { readonly kind: "group-remove"; readonly id: string; readonly members: readonly string[] }
  /** Removes a clone and keeps its resource. `id` names either of them. */
  | { readonly kind: "unclone"; readonly id: string }
  /** Removes the fencing levels that match every given field. */
  | {
    readonly kind: "level-remove";
    readonly index?: number;
    readonly target?: string;
    readonly devices?: readonly string[];
  }
  | {
    readonly kind: "rsc_defaults" | "op_defaults" | "property";
    readonly values: NameValuePairUpdates;
  };
