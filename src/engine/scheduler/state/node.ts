/** A node, while a plan is made (pe_node_t). */
import type { NodeInput } from "../input.ts";
import type { Resource } from "./resource.ts";
import type { GraphAction } from "./action.ts";

export interface SchedulerNode {
  /** Its place in the configuration, and in every array of scores. */
  readonly index: number;
  readonly name: string;
  readonly input: NodeInput;
  online: boolean;
  /** It must be fenced before its resources may run elsewhere. */
  unclean: boolean;
  uncleanBecause: string | null;
  pending: boolean;
  standby: boolean;
  /** It is in standby because of a failure with on-fail = "standby". */
  standbyOnFail: boolean;
  maintenance: boolean;
  shutdown: boolean;
  dc: boolean;
  /** `#uname` and its like included. */
  readonly attributes: Map<string, string>;
  /** Primitives that run on it now. */
  readonly running: Resource[];
  /** Primitives that are assigned to it. */
  readonly assigned: Resource[];
  /** How many resources are there, or will be. Between equal nodes the one with fewer wins. */
  count: number;
  /** The capacity that is left (utilization). */
  readonly capacity: Map<string, number>;
  /** Its fencing and unfencing, by task: `reboot`, `off`, `on`. */
  readonly fencing: Map<string, GraphAction>;
  /** What its health adds to each resource's score for it. */
  health: number;
}

/** Whether the node could run anything new (pcmk__node_available). */
export function isAvailable(node: SchedulerNode): boolean {
  return node.online && !node.unclean && !node.shutdown && !node.standby && !node.maintenance &&
    !node.pending;
}
