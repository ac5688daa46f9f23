/** The states of a node, as the planner sees them. */

export type NodeState =
  /** A member that may run resources. */
  | "online"
  /** A member that must run no resources. */
  | "standby"
  /** A member that must run no resources because hb is shutting down there. */
  | "leaving"
  /** A member on which hb starts and stops nothing. */
  | "maintenance"
  /** A member that votes and never runs resources. */
  | "witness"
  /** The node is alive, but does not accept actions from the DC yet. */
  | "joining"
  /** Unreachable. It may still run its resources. */
  | "silent"
  /** Shut down, but resources still run there because they are unmanaged or their stop failed. */
  | "left"
  /**
   * The node is unreachable, and counts as off only after it is fenced. Until then, its resources
   * keep the states from its last report.
   */
  | "unclean"
  /** Off, or treated as off because its lease has expired. */
  | "offline";

/** True if the node accepts actions from the DC. */
export const isMember = ({ standing }: { readonly standing: NodeState }): boolean =>
  standing === "online" || standing === "standby" || standing === "leaving" ||
  standing === "maintenance" || standing === "witness";

/**
 * True if the node may be running resources, but does not accept actions from the DC. Pacemaker
 * calls this "pending".
 */
export const isNodePending = ({ standing }: { readonly standing: NodeState }): boolean =>
  standing === "joining" || standing === "silent" || standing === "left";
