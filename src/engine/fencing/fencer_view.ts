/** The types of the fencer's input and output. */
import type {
  FenceAction,
  FenceDeviceName,
  FenceDeviceReport,
  FencingConfig,
  Millis,
  NodeName,
  SbdDaemonReport,
} from "../../model/mod.ts";

/**
 * A request to fence a node. It stays in effect only as long as the caller includes it in every
 * call of `Fencer.want`.
 */
export interface NodeToFence {
  readonly node: NodeName;
  readonly action: FenceAction;
  /** The reason, as a clause that follows "because" in the log. */
  readonly because: string;
  /** The delay before fencing starts. The first fence device's own delays are added to it. */
  readonly delay: Millis;
  /**
   * True if an administrator requested the fencing. Such a request runs without delay, and lets the
   * only node of a cluster fence itself.
   */
  readonly byOperator: boolean;
  /**
   * True if the node must lose power, because it is being fenced for a resource failure. Fencing
   * levels that only revoke storage access are then skipped.
   */
  readonly needsPowerOff?: boolean;
}

export interface FencerInput {
  readonly fencing: FencingConfig;
  /** The cluster members that can run fence agents, with this node first. */
  readonly usable: readonly NodeName[];
  /** Returns the target's newest generation that is known to any cluster member. */
  readonly generationOf: (target: NodeName) => number;
  /**
   * The time since any member last received a heartbeat from the node. Null if a member may still
   * be receiving its heartbeats.
   */
  readonly unreachableFor: (target: NodeName) => Millis | null;
  /**
   * Returns the time after which an unreachable node is certain to run no resources. By then it has
   * stopped them, or its watchdog has reset it. The value comes from the node's last report. Null
   * if its watchdog was not armed, or if it keeps running without quorum.
   */
  readonly watchdogOf: (target: NodeName) => Millis | null;
  /** The state of the node's sbd daemon, according to its last report. */
  readonly sbdOf: (target: NodeName) => readonly SbdDaemonReport[];
  /** The health of the fence devices, according to the node's last report. */
  readonly devicesOf: (target: NodeName) => readonly FenceDeviceReport[];
}

/** The result of a fencing operation that succeeded on every device of one fencing level. */
export type ConfirmedFenceResult =
  /** The target no longer runs any resources. */
  | {
    readonly kind: "fenced";
    readonly target: NodeName;
    /**
     * Identifies which run of the target's daemon was fenced. It is the newest generation that was
     * known when fencing began.
     */
    readonly generation: number;
    readonly action: "off" | "reboot";
    readonly devices: readonly FenceDeviceName[];
    /** The nodes that ran the fence agents. Empty if the target was reset by its own watchdog. */
    readonly by: readonly NodeName[];
  }
  /** The target was powered on at an administrator's request. */
  | {
    readonly kind: "switchedOn";
    readonly target: NodeName;
    readonly devices: readonly FenceDeviceName[];
    readonly by: readonly NodeName[];
  };
