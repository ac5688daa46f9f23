/**
 * A resource is *interrupted* if this node stopped it only because its lease ended. The report marks
 * it until it runs on any node, so that even a new DC starts it here again:
 * - `noLease`: the DC starts it nowhere yet.
 * - `rejoining`: the lease is back, and the DC waits until this node is a member.
 * - `earlier`: the DC prefers this node, but no longer waits.
 *
 * The wait ends a quarter of `deadtime` after the lease, like the wait after a crash. If the lease
 * returns during the stop, the wait counts from the end of the stop.
 */
import type { PeerReportStore } from "../../coordinator/mod.ts";
import type { Executor } from "../../executor/mod.ts";
import type { Membership } from "../../membership/mod.ts";
import { type Instant, instantAfter, NEVER, type ResourceId } from "../../../model/mod.ts";

export class Interruptions {
  readonly #waits = new Map<ResourceId, { since: Instant; isStopping: boolean }>();
  #deadline = NEVER;

  constructor(
    private readonly executor: Executor,
    private readonly membership: Membership,
    private readonly reports: PeerReportStore,
  ) {}

  /** Call this before the stops begin. */
  begin(ids: readonly ResourceId[], now: Instant): void {
    for (const id of ids) {
      if (this.executor.isMeantToRun(id)) this.#waits.set(id, { since: now, isStopping: true });
    }
  }

  settle(isReleasing: boolean, now: Instant): void {
    this.#deadline = NEVER;
    if (this.#waits.size === 0) return;
    const { executor, membership } = this;
    const active = new Set(executor.active());
    const hasLease = membership.hasQuorumLease(now);
    for (const [id, wait] of this.#waits) {
      if (wait.isStopping && hasLease) wait.since = now;
      wait.isStopping &&= isReleasing && active.has(id);
      const until = instantAfter(wait.since, membership.deadtime - membership.lease);
      if (!wait.isStopping && (active.has(id) || this.#runsElsewhere(id))) {
        this.#waits.delete(id);
        executor.markInterrupted(id, undefined);
      } else if (now >= until) executor.markInterrupted(id, "earlier");
      else {
        executor.markInterrupted(id, hasLease ? "rejoining" : "noLease");
        if (until < this.#deadline) this.#deadline = until;
      }
    }
  }

  #runsElsewhere(id: ResourceId): boolean {
    return this.membership.names.some((name) =>
      this.reports.of(name)?.resources[id]?.state === "started"
    );
  }

  get deadline(): Instant {
    return this.#deadline;
  }
}
