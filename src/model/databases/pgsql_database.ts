/** Interprets the reports of `ocf:heartbeat:pgsql` instances. */
import type { ResourceConfig } from "../config/resource_config.ts";
import type { ResourceId } from "../names.ts";
import { dataStatusName, isSynchronousPgsql } from "../pgsql.ts";
import type { Hindrance } from "../state/hindered_replica.ts";
import type { Objection } from "../state/outdated_replica.ts";
import { compareCopies } from "./data_copy.ts";
import type { Database, Holder, Holding, ReplicaState } from "./database.ts";
import type { PgsqlReport } from "./report.ts";

const reportOf = ({ report }: Holder): PgsqlReport => report ?? { problem: "no report" };

export class PgsqlDatabase implements Database {
  readonly id: ResourceId;
  readonly isSynchronous: boolean;
  readonly markName: string;
  readonly memory = null;

  constructor(resource: ResourceConfig) {
    this.id = resource.id;
    this.isSynchronous = isSynchronousPgsql(resource);
    this.markName = dataStatusName(resource.id);
  }

  holdingOf(holder: Holder): Holding {
    const { copy, isPending, isLive } = reportOf(holder);
    if (isPending) return { kind: "pending" };
    if (copy === undefined) return { kind: "unreported" };
    return { kind: holder.isStarted && isLive ? "live" : "cold", copy };
  }

  /** Only later commits wait for a standby that has become synchronous. It needs the earlier ones. */
  judge(primary: Holder, replica: Holder): ReplicaState | null {
    if (findDivergence(replica, primary) !== null) return "away";
    const { synchronized = [] } = reportOf(primary);
    if (!this.isSynchronous || primary.report === undefined) return null;
    return synchronized.includes(replica.node.toLowerCase()) ? "following" : "undecided";
  }

  /** A standby with a recovery target keeps receiving, so it is current again without the setting. */
  objectionTo(replica: Holder, primary: Holder | undefined): Objection | null {
    const { recoveryTarget: setting } = reportOf(replica);
    if (!replica.isStarted) return null;
    if (setting !== undefined) return { finding: "behind", rival: replica.node, setting };
    return primary ? findDivergence(replica, primary) : null;
  }

  /** A promotion ends a manual pause and a configured delay. */
  hindranceOf(replica: Holder, primary: Holder): Hindrance | null {
    const { limits, isBroken, isLinked, isPaused, isDelayed } = reportOf(replica);
    const [lacking] = limitsAbove(reportOf(primary).limits, limits);
    if (lacking !== undefined) return { cause: "limit", name: lacking[0], required: lacking[1] };
    const isIntended = isLinked && (isPaused || isDelayed);
    return isBroken && !isIntended ? { cause: "stalled" } : null;
  }

  verifies(primary: Holder, replica: Holder, wasVerified: boolean): boolean {
    if (reportOf(primary).weakCommit !== undefined) return false;
    if (this.objectionTo(replica, primary) !== null) return false;
    return wasVerified || this.judge(primary, replica) === "following";
  }

  startOf(holder: Holder): number | undefined {
    return reportOf(holder).startedAt;
  }

  ranByHand(holder: Holder, start: number | undefined): boolean {
    const { isLocked = false, startedAt } = reportOf(holder);
    return isLocked && start !== undefined && startedAt !== undefined && startedAt !== start;
  }
}

/** A standby streams from any primary whose timeline has the same number, whatever its history. */
function findDivergence(replica: Holder, primary: Holder): Objection | null {
  const [own, source] = [reportOf(replica), reportOf(primary)];
  if (own.isPrimary !== false || !source.isPrimary || !own.copy || !source.copy) return null;
  const finding = compareCopies(own.copy, source.copy);
  return finding === "diverged" || finding === "unrelated"
    ? { finding, rival: primary.node, isBesidePrimary: true }
    : null;
}

/** The limits of a primary that its standby does not reach. */
export const limitsAbove = (
  primary: PgsqlReport["limits"] = {},
  standby: PgsqlReport["limits"] = {},
): readonly (readonly [name: string, value: number])[] =>
  Object.entries(primary).filter(([name, value]) => value > (standby[name] ?? Infinity));
