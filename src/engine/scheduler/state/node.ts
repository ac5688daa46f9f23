/** A node's state during one scheduler run (pe_node_t). */
import type { SchedulerNodeInput } from "../input.ts";
import type { Resource } from "./resource.ts";
import type { GraphAction } from "./action.ts";

export interface SchedulerNode {
  /** The node's position in the configuration and in every score array. */
  readonly index: number;
  readonly name: string;
  readonly input: SchedulerNodeInput;
  online: boolean;
  /** The node must be fenced before its resources may run elsewhere. */
  unclean: boolean;
  uncleanBecause: string | null;
  pending: boolean;
  standby: boolean;
  /** The node is in standby because of a failure with on-fail = "standby". */
  standbyOnFail: boolean;
  maintenance: boolean;
  shutdown: boolean;
  dc: boolean;
  /** The node attributes, including built-in ones such as `#uname`. */
  readonly attributes: Map<string, string>;
  /** The primitives that are currently active on the node. */
  readonly running: Resource[];
  /** The primitives that are assigned to the node. */
  readonly assigned: Resource[];
  /** The number of assigned resources. If scores are equal, the node with fewer wins. */
  count: number;
  /** The free utilization capacity. */
  readonly capacity: Map<string, number>;
  /** The node's fencing and unfencing actions, by task: `reboot`, `off` or `on`. */
  readonly fencing: Map<string, GraphAction>;
  /** The node's health score, which is added to every resource's score on it. */
  health: number;
}

/** Whether resources may be assigned to the node (pcmk__node_available). */
export function isNodeAvailable(node: SchedulerNode): boolean {
  return node.online && !node.unclean && !node.shutdown && !node.standby && !node.maintenance &&
    !node.pending;
}
