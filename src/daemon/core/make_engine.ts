/** Creates the engine: hb's own, or a member of a Heartbeat 3 cluster. */
import { HeartbeatMember } from "../../interop/heartbeat3/member/mod.ts";
import { Random } from "../../base/mod.ts";
import type { Instant, Keys, LeaseLeft, NodeName } from "../../model/mod.ts";
import { Node, type resumeConfig, type SavedState } from "../../engine/node/mod.ts";
import { LEVELS } from "../../engine/wire/mod.ts";
import { bootId, bootNow, wallNow } from "../../host/system/clock.ts";
import type { Engine } from "./driver.ts";
import type { HeartbeatLife } from "../state/heartbeat_files.ts";

export interface EngineNeeds {
  readonly resumed: ReturnType<typeof resumeConfig>;
  readonly text: string;
  readonly self: NodeName;
  readonly generation: number;
  readonly keys: Keys;
  readonly version: string;
  readonly saved: SavedState | null;
  readonly lease: LeaseLeft | null;
  /** When the early heartbeat was sent, or null if none was. */
  readonly spokenAt: Instant | null;
  /** Null unless this node is a member of a Heartbeat 3 cluster. */
  readonly heartbeat: HeartbeatLife | null;
}

export function makeEngine(needs: EngineNeeds): Engine {
  const { resumed, heartbeat, version, spokenAt, saved, lease, ...life } = needs;
  const common = { ...life, release: { version, ...LEVELS }, now: bootNow(), wall: wallNow() };
  if (heartbeat !== null) {
    return new HeartbeatMember({ ...common, ...heartbeat, config: resumed.config });
  }
  return new Node({
    ...{ ...resumed, ...common, saved, lease },
    ...(spokenAt === null ? {} : { spokenAt }),
    boot: bootId(),
    agents: null,
    processors: navigator.hardwareConcurrency,
    random: new Random(crypto.getRandomValues(new Uint32Array(1))[0] ?? 0),
  });
}
