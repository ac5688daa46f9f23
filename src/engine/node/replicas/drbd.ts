/**
 * Judges DRBD's secondaries by the disk states that the nodes report.
 *
 * A disconnected secondary still calls its disk UpToDate, and its agent gives it a score. With a
 * fencing policy and a handler, the primary bans it before it writes alone. Without them, a crash of
 * the primary looks the same as a failed link, some writes, and then a crash.
 *
 * Invariant: while the record has `mayWriteAlone`, a secondary is promoted only if the primary's
 * node is reachable and sees that its peers are UpToDate.
 */
import {
  type DatabaseReport,
  type DatabaseReports,
  isDrbd,
  type Unit,
} from "../../../model/mod.ts";

const UP_TO_DATE = "UpToDate";

const drbdReports = ({ members }: Unit, all?: DatabaseReports): readonly DatabaseReport[] =>
  members.flatMap(({ id, agent }) => (isDrbd(agent) ? all?.[id] : undefined) ?? []);

/**
 * True if the primary with these reports may acknowledge writes that its secondaries lack. A ban
 * does not change that, because it can be lifted too early, or lost in a rename.
 * @param before the last answer, which stands while the states are unknown.
 */
export const mayWriteAlone = (
  unit: Unit,
  reports: DatabaseReports | undefined,
  before: boolean,
): boolean =>
  drbdReports(unit, reports).some(({ isPending, isFenced, peerDisks = [] }) => {
    if (!isPending && !isFenced) return true;
    return peerDisks.length === 0 ? before : !peerDisks.includes(UP_TO_DATE);
  });

/** True if the node with these reports is connected to all its peers, and they have its writes. */
export function arePeersUpToDate(unit: Unit, reports: DatabaseReports | undefined): boolean {
  const all = drbdReports(unit, reports);
  return all.length > 0 && all.every(({ peerDisks }) => peerDisks?.join() === UP_TO_DATE);
}

/** True if DRBD has not compared this node's disk with every peer's. */
export const hasUnknownPeer = (unit: Unit, reports: DatabaseReports | undefined): boolean =>
  drbdReports(unit, reports).some(({ peerDisks = [] }) =>
    peerDisks.length === 0 || peerDisks.includes("DUnknown")
  );
