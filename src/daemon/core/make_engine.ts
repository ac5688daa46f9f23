/**
 * Creates the engine: either hb's native one, or one that acts as a member of a Heartbeat 3
 * cluster.
 */
import { Heartbeat3MemberEngine } from "../../interop/heartbeat3/member/mod.ts";
import { Random } from "../../base/mod.ts";
import type { ClusterKeys, InheritedLease, Instant, Millis, NodeName } from "../../model/mod.ts";
import { type chooseStartupConfig, Node, type SavedState } from "../../engine/node/mod.ts";
import { PROTOCOL_LEVELS } from "../../engine/wire/mod.ts";
import { bootId, bootNow, wallNow } from "../../host/system/clock.ts";
import { guard } from "../../host/system/guard.ts";
import type { ClusterEngine } from "./driver.ts";
import type { Heartbeat3Identity } from "../state/heartbeat_files.ts";

export interface ClusterEngineOptions {
  readonly resumed: ReturnType<typeof chooseStartupConfig>;
  readonly text: string;
  readonly standIn: string | null;
  readonly self: NodeName;
  readonly generation: number;
  readonly keys: ClusterKeys;
  readonly version: string;
  readonly saved: SavedState | null;
  readonly lease: InheritedLease | null;
  /**
   * When this daemon sent its first heartbeat during startup (`sendEarlyHeartbeat`), or null if
   * it did not.
   */
  readonly earlyHeartbeatAt: Instant | null;
  /** See `NodeEngineOptions.hangTimeout`. */
  readonly hangTimeout: Millis | undefined;
  /** Null unless this node is a member of a Heartbeat 3 cluster. */
  readonly heartbeat: Heartbeat3Identity | null;
}

export function createClusterEngine(needs: ClusterEngineOptions): ClusterEngine {
  const { resumed, heartbeat, version, earlyHeartbeatAt, saved, lease, hangTimeout, ...identity } =
    needs;
  const common = {
    ...identity,
    release: { version, ...PROTOCOL_LEVELS },
    now: bootNow(),
    wall: wallNow(),
  };
  if (heartbeat !== null) {
    return new Heartbeat3MemberEngine({ ...common, ...heartbeat, config: resumed.config });
  }
  return new Node({
    ...{ ...resumed, ...common, saved, lease, hangTimeout },
    ...(earlyHeartbeatAt === null ? {} : { earlyHeartbeatAt }),
    boot: bootId(),
    agents: null,
    guard,
    processors: navigator.hardwareConcurrency,
    random: new Random(crypto.getRandomValues(new Uint32Array(1))[0] ?? 0),
  });
}
