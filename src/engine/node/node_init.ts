/** The data that a node is made with: its configuration, and the state that an earlier life has saved. */
import type { Agents } from "../executor/mod.ts";
import type { Random } from "../../base/mod.ts";
import type { Instant, Keys, LeaseLeft, NodeName, Release, WallTime } from "../../model/mod.ts";
import type { ResumedConfig } from "../reconfiguration/mod.ts";
import type { SavedState } from "./saved_state.ts";

export interface NodeInit extends ResumedConfig {
  readonly self: NodeName;
  /** Higher than in any earlier life of this node. */
  readonly generation: number;
  readonly keys: Keys;
  /** The text of the cluster.toml that the daemon loaded. */
  readonly text: string;
  /** The version of hb, and the levels that it reads. */
  readonly release: Release;
  /** When `daemon/core/early_heartbeat.ts` sent this life's first datagram; absent: it sent none. */
  readonly spokenAt?: Instant;
  /** The state that the last life saved; null: there is none. */
  readonly saved: SavedState | null;
  /** The last `lease` effect of the last life in this boot; null: there is none. */
  readonly lease: LeaseLeft | null;
  /** The kernel's boot id. */
  readonly boot: string;
  /** The agents' meta-data; null: an `agents` input brings it, and nothing is probed before. */
  readonly agents: Agents | null;
  /** The host's number of processors, from which follows how many agents run at a time. */
  readonly processors: number;
  /** For random delays, which should differ between nodes. */
  readonly random: Random;
  readonly now: Instant;
  readonly wall: WallTime;
}

/** The saved state, if it is of this boot; null: resources and transient attributes are of another one. */
export const savedInThisBoot = ({ saved, boot }: NodeInit): SavedState | null =>
  saved?.boot === boot ? saved : null;
