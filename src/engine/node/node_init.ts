/**
 * The constructor arguments of `Node`: its configuration, and the state that the previous daemon
 * process saved.
 */
import type { AgentTraitsMap } from "../executor/mod.ts";
import type { Guard, Random } from "../../base/mod.ts";
import type {
  ClusterKeys,
  HbReleaseInfo,
  InheritedLease,
  Instant,
  Millis,
  NodeName,
  WallTime,
} from "../../model/mod.ts";
import type { StartupConfigState } from "../reconfiguration/mod.ts";
import type { SavedState } from "./saved_state.ts";

export interface NodeEngineOptions extends StartupConfigState {
  readonly self: NodeName;
  /** Must be higher than every earlier generation of this node. */
  readonly generation: number;
  readonly keys: ClusterKeys;
  /** The text of the cluster.toml that the daemon loaded. */
  readonly text: string;
  /** The ID of the revision that the daemon starts with instead of that text (`findStandIn`). */
  readonly standIn?: string | null;
  /** The version of hb and the protocol levels that it supports. */
  readonly release: HbReleaseInfo;
  /**
   * The time of the heartbeat that a restarted daemon sent before it created the engine. Undefined
   * if it sent none. See `daemon/core/early_heartbeat.ts`.
   */
  readonly earlyHeartbeatAt?: Instant;
  /**
   * Present if the previous daemon hung for longer than `deadtime`: the time after which a hung
   * daemon is replaced.
   */
  readonly hangTimeout?: Millis | undefined;
  /** The state that the previous daemon process saved, or null. */
  readonly saved: SavedState | null;
  /**
   * The last lease that the previous daemon process saved. Null if none was saved since the host
   * booted.
   */
  readonly lease: InheritedLease | null;
  /** The kernel's boot id. */
  readonly boot: string;
  /**
   * The resource agents' meta-data. If null, the engine delays probes until it receives the
   * meta-data in an `agents` input.
   */
  readonly agents: AgentTraitsMap | null;
  /** The host's processor count, which determines the default limit on concurrent agents. */
  readonly processors: number;
  /** The source of random delays. Each node should get different values. */
  readonly random: Random;
  /** Catches the bugs of the parts that only observe or report. Any other bug leaves `step`. */
  readonly guard: Guard;
  readonly now: Instant;
  readonly wall: WallTime;
}

/**
 * Returns the saved state if it was written in this boot, otherwise null. Resource states and
 * transient attributes do not survive a reboot.
 */
export const stateSavedInThisBoot = ({ saved, boot }: NodeEngineOptions): SavedState | null =>
  saved?.boot === boot ? saved : null;
