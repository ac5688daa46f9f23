/**
 * Detects pauses of this daemon's process. A paused node neither sends nor receives, so its peers
 * may have declared it dead. See src/engine/safety.md, "Pauses and daemon failures".
 */
import { LEASE_FRACTION, type Membership } from "../../membership/mod.ts";
import {
  type ClusterConfig,
  type Event,
  type Instant,
  type Millis,
  millisBetween,
} from "../../../model/mod.ts";
import type { NodeEntries } from "../node_entries.ts";
import type { Lifecycle } from "../lifecycle.ts";
import { stopAfterGap } from "../pause_recovery.ts";
import type { PeerReportStore } from "../../coordinator/mod.ts";
import type { Safeguards } from "./safeguards.ts";

/**
 * The engine components that keep state about the peers. They must discard that state after a long
 * pause of the daemon.
 */
export interface PeerKnowledge {
  readonly entries: NodeEntries;
  readonly lifecycle: Lifecycle;
  readonly membership: Membership;
  readonly reports: PeerReportStore;
  readonly safeguards: Safeguards;
}

interface WakeContext extends PeerKnowledge {
  /** The time at which the engine's timer should have fired. */
  readonly expected: Instant;
  readonly lastKeepaliveAt: Instant;
  readonly config: ClusterConfig;
}

/**
 * Handles a pause of this daemon's process. A timer that fires late reveals the pause. The paused
 * time is not counted as time without heartbeats from the peers. If the peers may have taken over
 * during the pause, this node stops its resources and rejoins the cluster.
 */
export function handleDaemonPause(node: WakeContext, now: Instant): readonly Event[] {
  const { membership, safeguards } = node;
  const late = millisBetween(node.expected, now);
  if (!isLate(node, now)) return [];
  membership.discountPause(late, now);
  safeguards.discountPause(late, now);
  const length = unsafeHeartbeatGap(node, now);
  if (length === null) return [];
  const { why, mute } = stopAfterGap(length, membership.deadtime);
  node.lifecycle.pause.begin(length, node.config, now);
  return [{ kind: "paused", length }, ...stopResourcesAndRejoin(why, mute, node, now)];
}

/**
 * True if this daemon was paused for so long that its peers may have taken over.
 * `handleDaemonPause` would then stop all resources.
 */
export const wasPausedPastTakeoverLimit = (node: WakeContext, now: Instant): boolean =>
  isLate(node, now) && unsafeHeartbeatGap(node, now) !== null;

const isLate = ({ expected, config }: WakeContext, now: Instant): boolean =>
  millisBetween(expected, now) > config.keepalive / 2;

/**
 * Stops the resources, discards this node's state about its peers, and rejoins the cluster as if
 * the daemon had just started.
 */
export function stopResourcesAndRejoin(
  why: string,
  mute: boolean,
  { entries, membership, safeguards, reports, lifecycle, config }:
    & PeerKnowledge
    & Pick<WakeContext, "config">,
  now: Instant,
): readonly Event[] {
  for (const name of membership.names) reports.forget(name);
  entries.noteInterruption();
  safeguards.startOver(now);
  return lifecycle.startOver(why, mute, config, now);
}

/**
 * Returns the time since this node last sent a heartbeat, if the peers may have taken over in that
 * time. Returns null if the gap is short enough to be safe.
 */
function unsafeHeartbeatGap(
  { membership, config, lastKeepaliveAt }: WakeContext,
  now: Instant,
): Millis | null {
  const { names, lease, isAlone } = membership;
  const gap = millisBetween(lastKeepaliveAt, now);
  // If all peers are off, a peer must boot before it can take over. It then waits for `initdead`
  // (the startup timeout) instead of `deadtime`. A longer gap between this node's heartbeats is
  // therefore safe.
  const limit = isAlone ? config.initdead * LEASE_FRACTION : lease;
  return names.length > 0 && gap > limit ? gap : null;
}
