/** Decides whether enough nodes have confirmed a command or a runtime setting. */
import { hasQuorum } from "../membership/mod.ts";
import { type Instant, mergeSettings, type NodeName, type Settings } from "../model/mod.ts";
import type { NodeParts } from "./node_parts.ts";

/** The parties that must confirm a command. */
export interface Needs {
  readonly quorum?: true;
  readonly dc?: true;
  readonly disk?: true;
  /** Every node that could accept a competing command. */
  readonly allMembers?: true;
  /** The reports of all reachable peers. The command proceeds without those that are late. */
  readonly reports?: true;
}

export const ignoresQuorum = ({ change }: NodeParts): boolean =>
  change.inForce.config.noQuorum === "ignore";

/** Names the party that has not confirmed yet, or returns null. */
export function missingParty(
  parts: NodeParts,
  needs: Needs,
  confirms: (peer: NodeName) => boolean,
  now: Instant,
): string | null {
  const { self, leadership: { coordinator, members, quorum }, membership } = parts;
  const alive = membership.names.filter((peer) => membership.peer(peer).kind === "alive");
  const peers = alive.filter(confirms);
  const hasDc = [self, ...peers].some((node) => node === coordinator);
  // This node cannot count the arbiter's vote if the DC has it.
  const isQuorate = hasDc && quorum.held && membership.mayHold(now);
  const isWholePartition = peers.length === alive.length && (isQuorate || ignoresQuorum(parts));
  if (needs.quorum && !isWholePartition && !hasQuorum(membership.votes(peers, now))) {
    return "a quorum of nodes";
  }
  if (needs.dc && !hasDc) return "the DC";
  if (!needs.allMembers) return null;
  return [...members, ...alive.filter((peer) => membership.mutual(peer))]
    .find((node) => node !== self && !peers.includes(node)) ?? null;
}

/** True if the peer has reported these settings, or later ones. */
export function hasReceived({ reports }: NodeParts, peer: NodeName, changes: Settings): boolean {
  const theirs = reports.settingsOf(peer);
  return mergeSettings(theirs, changes) === theirs;
}

/** True if this node wrote the setting and no reachable quorum has it. */
export function isUnconfirmed(parts: NodeParts, key: string, now: Instant): boolean {
  const setting = parts.wishes.settings[key];
  if (setting === undefined || setting.stamp.by !== parts.self) return false;
  const confirms = (peer: NodeName): boolean => hasReceived(parts, peer, { [key]: setting });
  return missingParty(parts, { quorum: true }, confirms, now) !== null;
}
