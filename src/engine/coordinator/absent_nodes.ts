/**
 * The nodes that are absent in this DC's epoch. See "Absence" in src/engine/safety.md.
 *
 * An expired lease is not enough for a takeover, because a quorum may have acknowledged a lease
 * exemption that the DC has not received. The DC has an absent node's record once it has had
 * current reports from a quorum after the expiry. Together they contain every acknowledged change.
 */
import { Absences, hasQuorum, type Membership } from "../membership/mod.ts";
import type { Epoch, Instant, Millis, NodeName } from "../../model/mod.ts";
import type { Leadership } from "./leadership.ts";
import type { PeerReportStore } from "./reports.ts";

export class AbsentNodes {
  #epoch: Epoch | null = null;
  #absences: Absences;
  #withRecord: ReadonlySet<NodeName> = new Set();

  constructor(
    private readonly membership: Membership,
    private readonly reports: PeerReportStore,
    private readonly leadership: Leadership,
  ) {
    this.#absences = new Absences(membership);
  }

  /** Must follow each `Leadership.settle`, so that no evidence outlives its epoch or majority. */
  settle(now: Instant): void {
    const { coordinating, coordinator, members, hasMajority } = this.leadership;
    if (coordinating === null) return;
    if (coordinating.epoch !== this.#epoch) {
      this.#epoch = coordinating.epoch;
      this.#absences = new Absences(this.membership);
      this.#withRecord = new Set();
    }
    const following = members.filter((name) => name !== coordinator);
    // A DC that has quorum only through its own lease declares no node absent.
    if (hasMajority || !coordinating.hasQuorum) this.#absences.settle(following, hasMajority, now);
    else this.#absences.clear();
    this.#readRecords(following, now);
  }

  #readRecords(following: readonly NodeName[], now: Instant): void {
    const { membership, reports } = this;
    const absent = new Set(membership.names.filter((name) => this.includes(name)));
    const isCurrent = (name: NodeName): boolean =>
      reports.currentOf(name, membership.peer(name)) !== null;
    const hasRead = absent.isSubsetOf(this.#withRecord) ||
      hasQuorum(membership.votes(following.filter(isCurrent), now));
    this.#withRecord = hasRead ? absent : absent.intersection(this.#withRecord);
  }

  /** Discards the evidence, because the votes that it was based on have changed. */
  clear(): void {
    this.#absences.clear();
  }

  includes(name: NodeName): boolean {
    return this.#absences.isLeaseExpired(name);
  }

  hasRecordOf(name: NodeName): boolean {
    return this.#withRecord.has(name);
  }

  absentFor(name: NodeName, now: Instant): Millis | null {
    return this.#absences.absentFor(name, now);
  }

  isShutdownFinal(name: NodeName, now: Instant): boolean {
    return this.#absences.isShutdownFinal(name, now);
  }
}
