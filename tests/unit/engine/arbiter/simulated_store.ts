/**
 * A simulation of the arbiter's etcd store. It is linearizable, has its own clock, and can
 * reproduce etcd's known faults.
 */
import type {
  ArbiterRequest,
  ArbiterResponse,
  ArbiterVoteState,
} from "../../../../src/engine/arbiter/mod.ts";
import type { Millis } from "../../../../src/model/mod.ts";

/**
 * Bugs that a test can deliberately enable in the simulated etcd store, to prove that the
 * simulation detects them.
 */
export type StoreFault =
  /**
   * The store wrongly reports that a node released the arbiter's vote, when the node's etcd lease
   * has only expired.
   */
  | "endsAreReleases"
  /** A release succeeds even if its revision is outdated. */
  | "releasesAnything";

type Acquire = Extract<ArbiterRequest, { readonly kind: "acquire" }>;
type Release = Extract<ArbiterRequest, { readonly kind: "release" }>;

export class SimulatedStore {
  readonly #leases = new Map<string, { readonly keep: Millis; endsAt: Millis }>();
  #held: { readonly by: string; readonly lease: string } | null = null;
  #last: { readonly by: string; readonly ttl: Millis } | null = null;
  #given = false;
  #revision = 0;
  #grants = 0;

  constructor(private readonly fault: StoreFault | null) {}

  get holder(): string | null {
    return this.#held?.by ?? null;
  }

  /**
   * Simulates the first phase of an arbiter request: granting or renewing an etcd lease. Returns
   * the ID of a new lease, or "". The second phase, `endWith`, reads or changes which node has the
   * arbiter's vote.
   *
   * @param isDeposed true if a renewal reaches an etcd server that is no longer the leader. The
   * renewal then has no effect.
   */
  beginWith(request: ArbiterRequest, now: Millis, isDeposed: boolean): string {
    this.#endLeases(now);
    if (request.kind === "acquire") return this.#grant(request.keep, now);
    const lease = request.kind === "renew" ? this.#leases.get(request.lease) : undefined;
    if (lease !== undefined && !isDeposed) lease.endsAt = now + lease.keep;
    return "";
  }

  endWith(request: ArbiterRequest, granted: string, now: Millis): ArbiterResponse {
    this.#endLeases(now);
    switch (request.kind) {
      case "read":
        return { kind: "found", record: this.#record };
      case "acquire":
        return this.#acquire(request, granted);
      case "renew": {
        const { lease, revision } = request;
        const isSame = this.#held?.lease === lease && revision === String(this.#revision);
        return isSame ? { kind: "held", lease, revision } : { kind: "found", record: this.#record };
      }
      case "release":
        return this.#release(request);
    }
  }

  /**
   * Simulates an etcd fault in which the lease expires too early. A stalled etcd leader can cause
   * this if it has not noticed that it was replaced.
   */
  endLeaseTooEarly(): void {
    this.#held = null;
  }

  #grant(keep: Millis, now: Millis): string {
    const lease = String(++this.#grants);
    this.#leases.set(lease, { keep, endsAt: now + keep });
    return lease;
  }

  #acquire({ by, ttl, after }: Acquire, lease: string): ArbiterResponse {
    if (!this.#leases.has(lease)) return { kind: "failed", why: "requested lease not found" };
    if (after !== String(this.#revision)) return { kind: "found", record: this.#record };
    this.#held = { by, lease };
    this.#last = { by, ttl };
    this.#given = false;
    return { kind: "held", lease, revision: String(++this.#revision) };
  }

  #release({ revision }: Release): ArbiterResponse {
    if (revision === String(this.#revision) || this.fault === "releasesAnything") {
      this.#held = null;
      this.#given = true;
      this.#revision += 1;
    }
    return { kind: "found", record: this.#record };
  }

  get #record(): ArbiterVoteState {
    const revision = String(this.#revision);
    if (this.#held !== null) return { kind: "held", ...this.#held, revision };
    if (this.#given || this.fault === "endsAreReleases") return { kind: "free", revision };
    return { kind: "none", last: this.#last, revision };
  }

  #endLeases(now: Millis): void {
    for (const [lease, { endsAt }] of this.#leases) {
      if (endsAt > now) continue;
      this.#leases.delete(lease);
      if (this.#held?.lease === lease) this.#held = null;
    }
  }
}
