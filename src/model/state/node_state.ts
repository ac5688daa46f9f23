/** The states of a node, as the coordinator's plans see it. */

export type NodeState =
  /** A member that may run resources. */
  | "online"
  /** A member that is to run no resources. */
  | "standby"
  /** A member that is to run no resources, for hb stops there. */
  | "leaving"
  /** A member on which nothing is started or stopped. */
  | "maintenance"
  /** A member that votes and never runs resources. */
  | "witness"
  /** Alive, but takes no orders yet. */
  | "joining"
  /** Not heard. It may still run its resources. */
  | "silent"
  /** It has left, and resources still run there: unmanaged ones, or after a failed stop. */
  | "left"
  /** Not heard, and to be fenced before it counts as off. Its resources are those of its last report. */
  | "unclean"
  /** Off, or counted as off by the rules of leases. */
  | "offline";

/** Whether the node takes orders. */
export const isMember = ({ standing }: { readonly standing: NodeState }): boolean =>
  standing === "online" || standing === "standby" || standing === "leaving" ||
  standing === "maintenance" || standing === "witness";

/** Whether the node takes no orders but may run resources (Pacemaker: pending). */
export const isPending = ({ standing }: { readonly standing: NodeState }): boolean =>
  standing === "joining" || standing === "silent" || standing === "left";
