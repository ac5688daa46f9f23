/** The latest reports of the other nodes that check the same resource. */
import {
  allowsReaction,
  type CheckSymptom,
  type Instant,
  type NodeName,
  type ResourceReport,
} from "../../../model/mod.ts";

/** The peers that would hand their clients over, with their symptoms. */
export type Rivals = ReadonlyMap<NodeName, CheckSymptom>;

/** The errors of a peer whose check has been passing since that time. */
export interface PeerErrors {
  readonly count: number;
  readonly since: Instant;
}

export class CheckPeers {
  readonly failing: Set<NodeName> = new Set();
  readonly rivals: Map<NodeName, CheckSymptom> = new Map();
  /** The peers that can outdo this instance. */
  readonly compared: Set<NodeName> = new Set();
  readonly errors: Map<NodeName, PeerErrors> = new Map();

  note(peer: NodeName, report: ResourceReport, now: Instant): void {
    const { check, checkErrors: count, outdoes } = report;
    const since = this.errors.get(peer)?.since ?? now;
    this.forget(peer);
    if (outdoes !== undefined) this.compared.add(peer);
    if (check?.state === "passing" && count !== undefined) this.errors.set(peer, { count, since });
    if (check?.state !== "failing") return;
    this.failing.add(peer);
    if (!allowsReaction(check, "drain")) return;
    // With `on_fail`, a node names no symptom.
    this.rivals.set(peer, check.symptom ?? "wrong");
  }

  forget(peer: NodeName): void {
    for (const all of [this.failing, this.rivals, this.compared, this.errors]) all.delete(peer);
  }
}
