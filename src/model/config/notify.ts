/** `[[notify]]`: scripts that run when a node's state for a resource changes, as in keepalived. */
import type { Millis } from "../time.ts";

export const NOTIFY_STATES = ["MASTER", "BACKUP", "FAULT", "STOP"] as const;
export type NotifyState = typeof NOTIFY_STATES[number];

export interface NotifyScript {
  /** A resource or group that is not cloned. */
  readonly resource: string;
  readonly on: readonly NotifyState[];
  readonly command: readonly string[];
  /** If true, the state and the node's priority follow the command's own arguments. */
  readonly appendState: boolean;
  /** The priority of each node before location rules adjust it. */
  readonly priority: Readonly<Record<string, number>>;
  /** Empty means all nodes. */
  readonly nodes: readonly string[];
  /** Null means keepalived_script if that user exists, and otherwise the daemon's user. */
  readonly user: string | null;
  readonly group: string | null;
  readonly timeout: Millis;
}
