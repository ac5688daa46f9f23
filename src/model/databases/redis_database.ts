/** Interprets the reports of `ocf:heartbeat:redis` instances. */
import { type AgentRef, formatAgentRef } from "../config/agent_ref.ts";
import type { NodeName, ResourceId } from "../names.ts";
import type { Hindrance } from "../state/hindered_replica.ts";
import { compareCopies, UNKNOWN_COPY } from "./data_copy.ts";
import type { Database, Holder, Holding, MemoryRules, Ranks, ReplicaState } from "./database.ts";
import type { RedisReport } from "./report.ts";

export const isRedis = (agent: AgentRef): boolean =>
  formatAgentRef(agent) === "ocf:heartbeat:redis";

/** Replication IDs are random, so a part is enough, and keeps the reports short. */
export const historyName = (id: string): string => id.slice(0, 12);

const reportOf = ({ report }: Holder): RedisReport => report ?? { problem: "no report" };

const isQueried = (holder: Holder): boolean => reportOf(holder).problem === undefined;

/** A place in a replication stream. */
interface Point {
  readonly history?: string;
  readonly position?: number;
}

/** Where a replica stands in relation to a point. It is `elsewhere` in another history. */
function progressTo(
  point: Point,
  replica: Point,
): "short" | "at" | "past" | "elsewhere" | "unknown" {
  if (point.position === undefined || replica.position === undefined) return "unknown";
  if (point.history !== replica.history) return "elsewhere";
  if (replica.position === point.position) return "at";
  return replica.position < point.position ? "short" : "past";
}

const misses = (point: Point, replica: Point): boolean =>
  ["short", "elsewhere"].includes(progressTo(point, replica));

const hasReached = (point: Point, replica: Point): boolean =>
  ["at", "past"].includes(progressTo(point, replica));

export class RedisDatabase implements Database, MemoryRules {
  readonly isSynchronous = false;
  readonly markName = null;
  readonly memory: MemoryRules = this;

  constructor(readonly id: ResourceId) {}

  holdingOf(holder: Holder): Holding {
    const { copy, stored, isPending, isLive, unlogged: margin } = reportOf(holder);
    if (isPending) return { kind: "pending" };
    if (copy === undefined || stored === undefined) return { kind: "unreported" };
    if (!holder.isStarted) return { kind: "cold", copy: stored, margin };
    if (!isQueried(holder)) return { kind: "cold", copy: UNKNOWN_COPY };
    return isLive ? { kind: "live", copy } : { kind: "cold", copy, margin };
  }

  /** A link that is down proves nothing by itself, because the primary may just have died. */
  judge(primary: Holder, replica: Holder): ReplicaState | null {
    if (primary.report === undefined) return null;
    if (!isQueried(primary) || replica.report?.problem !== undefined) return "away";
    const { isFull, isPrimary, history, required, fork } = reportOf(primary);
    const own = reportOf(replica);
    if (isFull && own.isBroken) return "away";
    if (!isPrimary || own.position === undefined) return "undecided";
    if (misses({ history, position: required }, own)) return "away";
    if (own.history === history) return own.isLinked ? "following" : "undecided";
    // It has yet to find the new primary, and is current if it has all that the primary began with.
    return fork === undefined || hasReached(fork, own) ? "undecided" : "away";
  }

  /** A replica with other data copies its primary by itself. */
  objectionTo(): null {
    return null;
  }

  hindranceOf(replica: Holder): Hindrance | null {
    return reportOf(replica).isBroken ? { cause: "stalled" } : null;
  }

  /** Replication is asynchronous. */
  verifies(): boolean {
    return false;
  }

  startOf(): undefined {}

  ranByHand(): boolean {
    return false;
  }

  mayExceedFiles(primary: Holder, replica: Holder): boolean {
    const { history, saved: position } = reportOf(primary);
    return ["past", "unknown"].includes(progressTo({ history, position }, reportOf(replica)));
  }

  trailsFiles(primary: Holder, replica: Holder): boolean {
    const { stored, saved } = reportOf(primary);
    const { copy, position, isLinked } = reportOf(replica);
    if (isLinked !== false) return false;
    return copy && stored
      ? compareCopies(copy, stored) === "behind"
      : misses({ position: saved }, { position });
  }

  trailsServer(primary: Holder, replica: Holder): boolean {
    return isQueried(primary) && isQueried(replica) && misses(reportOf(primary), reportOf(replica));
  }

  rank(holders: readonly Holder[], primary: NodeName): Ranks | null {
    const last = holders.find(({ node }) => node === primary);
    if (last !== undefined && servesFromMemory(last)) return null;
    return this.#rankByCopies(holders) ?? rankByPositions(holders, last);
  }

  /** Counts the copies that each is ahead of. Null unless all are comparable. */
  #rankByCopies(holders: readonly Holder[]): Ranks | null {
    const known = holders.flatMap((holder) => {
      const holding = this.holdingOf(holder);
      return "copy" in holding ? { node: holder.node, copy: holding.copy } : [];
    });
    if (known.length < holders.length) return null;
    const ranks: Record<string, number> = {};
    for (const { node, copy } of known) {
      const results = known.map((other) => compareCopies(copy, other.copy));
      if (results.includes("unknown") || results.includes("diverged")) return null;
      ranks[node] = results.filter((one) => one === "ahead").length;
    }
    return ranks;
  }
}

const servesFromMemory = (holder: Holder): boolean =>
  holder.isStarted && !reportOf(holder).isRestored;

/** For copies that are not comparable, such as files without a stamp. */
function rankByPositions(holders: readonly Holder[], last: Holder | undefined): Ranks {
  if (last !== undefined && isBestGuess(last, holders)) {
    return Object.fromEntries(holders.map((one) => [one.node, Number(one === last)]));
  }
  return Object.fromEntries(
    holders.filter(isQueried).flatMap((one) => {
      const report = reportOf(one);
      const position = servesFromMemory(one) ? (report.fork ?? report).position : report.saved;
      return position === undefined ? [] : [[one.node, position]];
    }),
  );
}

/** An append-only file stores no position, but the primary wrote its own before any replica did. */
function isBestGuess(primary: Holder, holders: readonly Holder[]): boolean {
  if (!isQueried(primary) || holders.some(servesFromMemory)) return false;
  const { saved } = reportOf(primary);
  if (saved === undefined) return true;
  const others = holders.filter((one) => one !== primary).map(reportOf);
  return saved > 0 && others.every((one) => one.isRestored && one.saved === undefined);
}
