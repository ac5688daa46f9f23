/**
 * Detects pauses of this daemon's process. A paused node neither sends nor receives, so its peers
 * may have declared it dead. See docs/safety.md, "Pauses and daemon failures".
 */
import { LEASE_PART } from "../../membership/mod.ts";
import {
  type ClusterConfig,
  type Event,
  type Instant,
  type Millis,
  since,
} from "../../../model/mod.ts";
import type { NodeParts } from "../node_parts.ts";

/** The components whose knowledge of the peers is reset after a long pause. */
type Forgetful = Pick<NodeParts, "entries" | "membership" | "safeguards" | "reports" | "lifecycle">;

interface Woken extends Forgetful {
  /** The engine's deadline, by which it should have been woken. */
  readonly expected: Instant;
  readonly lastKeepaliveAt: Instant;
  readonly config: ClusterConfig;
}

/**
 * Handles a late wake. The pause does not count against the peers' deadtime. If it was long enough
 * for the peers to take over, this node stops its resources and rejoins.
 */
export function noticePause(node: Woken, now: Instant): readonly Event[] {
  const { membership, safeguards } = node;
  const late = since(node.expected, now);
  if (!isLate(node, now)) return [];
  membership.discountPause(late, now);
  safeguards.discountPause(late, now);
  const length = silentFor(node, now);
  if (length === null) return [];
  const why = `this node stalled for ${Math.round(length)} ms`;
  return [{ kind: "paused", length }, ...startOver(why, node, now)];
}

/** Whether `noticePause` would stop all resources now. */
export const hasStalled = (node: Woken, now: Instant): boolean =>
  isLate(node, now) && silentFor(node, now) !== null;

const isLate = ({ expected, config }: Woken, now: Instant): boolean =>
  since(expected, now) > config.keepalive / 2;

/** Stops the resources, discards all knowledge of the peers, and rejoins as after a start. */
export function startOver(
  why: string,
  { entries, membership, safeguards, reports, lifecycle }: Forgetful,
  now: Instant,
): readonly Event[] {
  for (const name of membership.names) reports.forget(name);
  entries.noteInterruption();
  safeguards.startOver(now);
  return lifecycle.startOver(why, now);
}

/** The time since this node's last heartbeat if its peers may have taken over, otherwise null. */
function silentFor({ membership, config, lastKeepaliveAt }: Woken, now: Instant): Millis | null {
  const { names, lease, isAlone } = membership;
  const silent = since(lastKeepaliveAt, now);
  // A peer that boots declares this node dead after initdead.
  const longest = isAlone ? config.initdead * LEASE_PART : lease;
  return names.length > 0 && silent > longest ? silent : null;
}
