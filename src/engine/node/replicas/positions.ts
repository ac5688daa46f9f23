/** Judges a replica by what the databases report. Null leaves the decision to the general rule. */
import {
  type DatabaseFacts,
  type NodeName,
  positionIn,
  type ResourceReport,
} from "../../../model/mod.ts";
import type { ReplicaRecord } from "../../settings/mod.ts";
import type { ReplicaObservation } from "./next_record.ts";

type Facts = DatabaseFacts | undefined;
type Verdict = ReplicaObservation["state"] | null;

const isUsable = (facts: Facts): facts is DatabaseFacts =>
  facts !== undefined && facts.problem === undefined;

/** Only later commits wait for a standby that has become synchronous. It needs the earlier ones. */
export function judgeSynchronous(primary: Facts, node: NodeName): Verdict {
  if (!isUsable(primary)) return null;
  return primary.synchronized?.includes(node.toLowerCase()) ? "following" : "undecided";
}

/** A link that is down proves nothing by itself, because the primary may just have died. */
export function judgeAsynchronous(primary: Facts, replica: Facts): Verdict {
  if (!isUsable(primary) || !isUsable(replica)) return null;
  if (primary.isFull && replica.isBroken) return "away";
  if (!primary.isPrimary || replica.position === undefined) return "undecided";
  const position = positionIn(primary, replica);
  if (position < (primary.required ?? -1)) return "away";
  const { fork } = primary;
  if (position < 0 && fork && positionIn(fork, replica) < (fork.position ?? 0)) return "away";
  return replica.isLinked && position >= 0 ? "following" : "undecided";
}

/** False if the primary is known to have saved all that the replica has. */
export const mayExceedDump = (primary: Facts, replica: Facts): boolean =>
  primary?.saved === undefined || replica?.position === undefined ||
  positionIn(primary, replica) > primary.saved;

/** True if the replica's link is down, so its position is final, and the primary has saved more. */
export const trailsDump = (primary: Facts, replica: Facts): boolean =>
  replica?.isLinked === false && (replica.position ?? Infinity) < (primary?.saved ?? 0);

export interface Holder {
  readonly node: NodeName;
  readonly instance: ResourceReport | undefined;
  readonly facts: Facts;
}

/** True if the instance still has in memory what it wrote or replicated. */
const isLive = ({ instance, facts }: Holder): boolean =>
  instance?.state === "started" && !facts?.isRestored;

/**
 * The position with which each Redis instance would become primary. Null while the last primary
 * is live, because it is ahead of its successor until a switchover has ended.
 */
export function positionsOf(
  holders: readonly Holder[],
  primary: NodeName,
): Readonly<Record<string, number>> | null {
  const last = holders.find(({ node }) => node === primary);
  if (last !== undefined && isLive(last)) return null;
  // Append-only files store no position. The primary wrote its own before any replica did.
  const saved = last?.facts?.saved;
  const isUnknown = saved === undefined || (saved > 0 &&
    holders.every((one) =>
      one === last || (one.facts?.isRestored && one.facts.saved === undefined)
    ));
  if (isUsable(last?.facts) && isUnknown && !holders.some(isLive)) {
    return Object.fromEntries(holders.map(({ node }) => [node, Number(node === primary)]));
  }
  return Object.fromEntries(holders.flatMap((one) => {
    if (!isUsable(one.facts)) return [];
    const position = isLive(one) ? (one.facts.fork ?? one.facts).position : one.facts.saved;
    return position === undefined ? [] : [[one.node, position]];
  }));
}

/** A replica of the reserve is current again if it has more than every current one has left. */
export function withBetterReserve(
  record: ReplicaRecord,
  positions?: ReturnType<typeof positionsOf>,
): ReplicaRecord {
  const { current, reserve = [] } = record;
  const best = Math.max(...current.map((node) => positions?.[node] ?? Infinity));
  const better = reserve.filter((node) => (positions?.[node] ?? 0) > best);
  return better.length === 0 ? record : {
    ...record,
    current: [...current, ...better],
    reserve: reserve.filter((node) => !better.includes(node)),
  };
}

/** The agent starts no locked server, so someone else did, and no standby has those commits. */
export const ranByHand = (record: ReplicaRecord, facts: Facts, isLast: boolean): boolean => {
  const differs = (key: "startedAt" | "checkpoint"): boolean =>
    record[key] !== undefined && record[key] !== (facts?.[key] ?? record[key]);
  // Single-user mode moves only the checkpoint. So does a rewind, which needs a later primary.
  return facts?.isLocked === true && (differs("startedAt") || (isLast && differs("checkpoint")));
};
