/** What a node must do for its PostgreSQL instance. `replicas/duties.ts` derives it. */
import type { NodeName, ResourceId } from "../../../model/mod.ts";

export type Task =
  /** Another node is the primary, and has all commits that this former primary acknowledged. */
  | { readonly kind: "rejoin" }
  /**
   * This former primary is the only node that can be promoted, so its lock file protects nothing.
   * Neither does the mark that a peer's failed promotion has left.
   */
  | { readonly kind: "unlock"; readonly hasStaleMark: boolean }
  /** This primary still waits for a lost standby. */
  | { readonly kind: "detach"; readonly standby: NodeName }
  /** This standby has the data of every node, so the agent's slow election could only confirm it. */
  | { readonly kind: "elect" }
  /** It is this server's turn in a restart that keeps the roles. */
  | { readonly kind: "restart" }
  /** This standby's primary is restarting, and commits will wait for its connection. */
  | { readonly kind: "reconnect" }
  /** This server's turn cannot come any more. */
  | { readonly kind: "cancel"; readonly reason: string };

export type PgsqlDuty = Task & {
  readonly resource: ResourceId;
  readonly node: NodeName;
  /** False if the duty is left to an administrator. */
  readonly isAutomatic: boolean;
};
