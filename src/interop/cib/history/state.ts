/** The state that accumulates while the history of one resource on one node is replayed. */
import type { ResourceRole } from "../../../model/mod.ts";
import {
  type BanCausedByAgentError,
  type LiveMigrationState,
  roleRank,
  type SchedulerClusterProperties,
  type SchedulerOnFailPolicy,
} from "../../../engine/scheduler/mod.ts";
import type { CibNode } from "../node.ts";
import type { CibPrimitive } from "../primitive.ts";
import type { CibReadContext } from "../reading.ts";
import type { OperationDigestComparer } from "./digest.ts";
import type { OperationHistoryEntry } from "./entry.ts";
import type { FailcountTotals } from "./failcount.ts";
import type { LrmResource, OperationHistoryIndex } from "./records.ts";

/** The cluster-wide data needed to interpret an operation history. */
export interface ClusterFactsForOperationReplay {
  readonly reading: CibReadContext;
  readonly options: SchedulerClusterProperties;
  readonly nodes: readonly CibNode[];
  readonly records: OperationHistoryIndex;
  readonly failcounts: FailcountTotals;
  readonly digests: OperationDigestComparer;
  /** Returns true if this partition can fence the node. */
  readonly canFence: (node: CibNode) => boolean;
}

export class OperationHistoryReplayState {
  role: ResourceRole = "unknown";
  reaction: SchedulerOnFailPolicy = "ignore";
  lastFailure: OperationHistoryEntry | null = null;
  failureIgnored = false;
  /** The reason why a probe could not check the resource, or null. */
  probeFailure: string | null = null;
  blocked = false;
  nextRole: ResourceRole | null = null;
  nextRoleCleared = false;
  pending: string | null = null;
  startPending = false;
  clearFailures: string | null = null;
  readonly bans: BanCausedByAgentError[] = [];
  migrating: LiveMigrationState | null = null;
  /** Recurring operations whose failures have expired, and which must be rescheduled. */
  readonly stale: OperationHistoryEntry[] = [];

  constructor(
    readonly interpreter: ClusterFactsForOperationReplay,
    readonly record: LrmResource,
    readonly primitive: CibPrimitive,
    readonly node: CibNode,
    public managed: boolean,
  ) {}

  setActive(): void {
    this.role = this.primitive.clone?.promotable ? "unpromoted" : "started";
  }

  get active(): boolean {
    return roleRank(this.role) >= roleRank("started");
  }

  /**
   * Resets `nextRole`, the role that the resource was going to have after recovering from earlier
   * failures.
   */
  clearNextRole(): void {
    this.nextRole = null;
    this.nextRoleCleared = true;
  }

  /**
   * Sets the role that the resource will have after recovery, unless a higher role is already set.
   */
  raiseNextRole(role: ResourceRole): void {
    if (this.nextRole === null || roleRank(this.nextRole) < roleRank(role)) this.nextRole = role;
  }

  block(): void {
    this.managed = false;
    this.blocked = true;
  }

  ban(node: string | null, why: string, instance = false): void {
    this.bans.push({ node, why, ...(instance ? { instance } : {}) });
  }

  noteMigration(migration: LiveMigrationState): void {
    this.migrating = { ...this.migrating, ...migration };
  }
}
