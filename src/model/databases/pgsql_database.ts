/** Interprets the reports of `ocf:heartbeat:pgsql` instances. */
import type { ResourceConfig } from "../config/resource_config.ts";
import type { ResourceId } from "../names.ts";
import { dataStatusName, isSynchronousPgsql } from "../pgsql.ts";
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
    const { copy, isPending, isLive, problem } = reportOf(holder);
    if (isPending) return { kind: "pending" };
    if (copy === undefined) return { kind: "unreported" };
    if (!holder.isStarted) return { kind: "cold", copy };
    if (isLive) return { kind: "live", copy };
    return problem === undefined ? { kind: "cold", copy } : { kind: "unreported" };
  }

  /** Only later commits wait for a standby that has become synchronous. It needs the earlier ones. */
  judge(primary: Holder, { node }: Holder): ReplicaState | null {
    const { problem, synchronized = [] } = reportOf(primary);
    if (!this.isSynchronous || problem !== undefined) return null;
    return synchronized.includes(node.toLowerCase()) ? "following" : "undecided";
  }

  verifies(primary: Holder, replica: Holder, wasVerified: boolean): boolean {
    if (reportOf(primary).weakCommit !== undefined) return false;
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
