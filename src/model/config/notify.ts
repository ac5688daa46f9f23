/** `[[notify]]`: scripts that run when a node's state for a resource changes, as in keepalived. */
import type { Millis } from "../time.ts";

export const VRRP_NOTIFY_STATES = ["MASTER", "BACKUP", "FAULT", "STOP"] as const;
export type VrrpNotifyState = typeof VRRP_NOTIFY_STATES[number];

/**
 * What a script can run on: a change of state, or a split brain that this node has won. The latter
 * has keepalived's name, and is not a default, because most scripts know only the states.
 */
export const NOTIFY_TRIGGERS = [...VRRP_NOTIFY_STATES, "MASTER_RX_LOWER_PRI"] as const;
export type NotifyTrigger = typeof NOTIFY_TRIGGERS[number];

export interface NotifyScript {
  /** The resource or group that the script watches for state changes. Clones are not supported. */
  readonly resource: string;
  readonly on: readonly NotifyTrigger[];
  readonly command: readonly string[];
  /**
   * If true, the new state and the node's VRRP priority are appended to the command's arguments.
   */
  readonly appendState: boolean;
  /** The VRRP priority of each node, before location rules adjust it. */
  readonly priority: Readonly<Record<string, number>>;
  /** The nodes on which the script runs. Empty means all nodes. */
  readonly nodes: readonly string[];
  /**
   * The user that runs the script. Null means keepalived_script if that user exists, and otherwise
   * the daemon's user.
   */
  readonly user: string | null;
  readonly group: string | null;
  /** Null if root also runs a script that another user can modify. */
  readonly ifInsecure: "skip" | null;
  readonly timeout: Millis;
}
