/**
 * Pauses of this node's own process. A process that does not run does not listen either, and the others
 * may have taken the node for dead.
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

/** The parts that forget what they knew of the others. */
type Forgetful = Pick<NodeParts, "entries" | "membership" | "safeguards" | "reports" | "lifecycle">;

interface Woken extends Forgetful {
  /** When the node was to be woken at the latest. */
  readonly expected: Instant;
  readonly lastKeepaliveAt: Instant;
  readonly config: ClusterConfig;
}

/**
 * After a pause the others' silence is no proof against them. Where the pause was so long that they may
 * have given this node up, it releases all resources and starts over.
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

/** Releases all resources, and goes on as after a start: nothing is known of the others. */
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

/** For how long this node has said nothing; null: not long enough for others to give it up. */
function silentFor({ membership, config, lastKeepaliveAt }: Woken, now: Instant): Millis | null {
  const { names, lease, isAlone } = membership;
  const silent = since(lastKeepaliveAt, now);
  // A node that starts takes this one for dead after initdead.
  const longest = isAlone ? config.initdead * LEASE_PART : lease;
  return names.length > 0 && silent > longest ? silent : null;
}
