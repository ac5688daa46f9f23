/** The fencer's input and output: needs, the state of the cluster, results. */
import type {
  FenceAction,
  FenceDeviceName,
  FencingConfig,
  Millis,
  NodeName,
  SbdReport,
} from "../../model/mod.ts";

/** A node is to be fenced, for as long as this need is repeated. */
export interface FencerNeed {
  readonly node: NodeName;
  readonly action: FenceAction;
  /** A clause that follows "because". */
  readonly because: string;
  /** To wait before, besides the delays of the first device. */
  readonly delay: Millis;
  /** Asked for by an operator: without delay, and by the target itself if it is the only node. */
  readonly byOperator: boolean;
  /** A failed resource must end, so levels that revoke only storage access are skipped. */
  readonly needsPowerOff?: boolean;
}

export interface FencerView {
  readonly fencing: FencingConfig;
  /** Members that can be given orders, this node first. */
  readonly usable: readonly NodeName[];
  /** The latest life of a node that any member knows. */
  readonly generationOf: (target: NodeName) => number;
  /** For how long no member has heard the node; null: a member hears it, or may. */
  readonly silentFor: (target: NodeName) => Millis | null;
  /**
   * How long after the start of `silentFor` the node's watchdog resets it, by its last report. By
   * then it has released its resources, or does not feed the watchdog any more. Null: the watchdog
   * was not armed, or the node goes on without quorum.
   */
  readonly watchdogOf: (target: NodeName) => Millis | null;
  /** The state of the node's sbd daemon, by its last report. */
  readonly sbdOf: (target: NodeName) => readonly SbdReport[];
}

/** Confirmed by all devices of one level. */
export type FenceResult =
  /** The target runs nothing any more. */
  | {
    readonly kind: "fenced";
    readonly target: NodeName;
    /** The latest life that was known at the first call. It is over. */
    readonly generation: number;
    readonly action: "off" | "reboot";
    readonly devices: readonly FenceDeviceName[];
    /** The nodes that have called the devices; empty: its own watchdog has reset it. */
    readonly by: readonly NodeName[];
  }
  /** An operator has asked to switch the target on. */
  | {
    readonly kind: "switchedOn";
    readonly target: NodeName;
    readonly devices: readonly FenceDeviceName[];
    readonly by: readonly NodeName[];
  };
