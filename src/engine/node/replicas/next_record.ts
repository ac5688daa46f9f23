/** Derives a clone's replica record from the last one, on the node of the running primary. */
import type { NodeName, ReplicaState, WallTime } from "../../../model/mod.ts";
import type { ReplicaRecord } from "../../settings/mod.ts";

export interface ReplicaObservation {
  readonly node: NodeName;
  readonly state: ReplicaState;
  /** The time of the node's last heartbeat, or the present time. */
  readonly seenAt: WallTime;
}

/** @param isForced true if an administrator accepted data loss for this promotion. */
export function nextRecord(
  last: ReplicaRecord | null,
  own: Omit<ReplicaRecord, "term" | "current" | "former">,
  peers: readonly ReplicaObservation[],
  isForced: boolean,
): ReplicaRecord {
  const wasCurrent = (node: NodeName): boolean => last?.current.includes(node) ?? true;
  const diverged = isForced || !wasCurrent(own.primary);
  const isCurrent = ({ node, state }: ReplicaObservation): boolean =>
    state === "following" || (state === "undecided" && wasCurrent(node) && !diverged);
  // The clock orders the terms of two primaries that did not know of each other.
  const term = last?.primary === own.primary && !diverged
    ? last.term
    : Math.max((last?.term ?? 0) + 1, Math.floor(own.writtenAt / 1000));
  return {
    ...own,
    term,
    current: [own.primary, ...peers.filter(isCurrent).map(({ node }) => node)],
    former: peers.filter((peer) => !isCurrent(peer)).flatMap(({ node, seenAt }) =>
      last?.current.includes(node)
        ? { node, since: seenAt, diverged }
        : last?.former.find((one) => one.node === node) ?? []
    ),
  };
}
