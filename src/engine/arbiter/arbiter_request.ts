/** The requests and responses that every kind of consensus store supports. */
import type { DiscriminatedUnionOnKind } from "../../base/mod.ts";
import type { Millis, NodeName } from "../../model/mod.ts";

/**
 * The state of the vote in the store. Each acquire and release is a compare-and-swap on `revision`,
 * so a delayed request has no effect.
 */
export type ArbiterVoteState =
  & { readonly revision: string }
  & DiscriminatedUnionOnKind<{
    /** The last owner has released the vote. */
    free: null;
    /** Node `by` has the vote. `lease` is the ID of its lease in the store. */
    held: { by: string; lease: string };
    /**
     * No node has the vote, because its etcd lease expired or its record was deleted. `last`
     * describes the previous owner, and is null if there never was one.
     */
    none: { last: { readonly by: string; readonly ttl: Millis } | null };
  }>;

export type ArbiterRequest =
  & { readonly id: number }
  & DiscriminatedUnionOnKind<{
    look: null;
    /**
     * Acquires the arbiter's vote.
     * - `by`: the node that gets the vote.
     * - `keep`: the time after which the store's lease expires, unless it is renewed.
     * - `ttl`: how long other nodes must wait after that lease has expired.
     * - `after`: the expected revision of the vote's record. With any other revision, nothing
     *   changes.
     */
    acquire: { by: NodeName; keep: Millis; ttl: Millis; after: string };
    /** Renews the lease, then checks that the vote's record still has this lease and revision. */
    renew: { lease: string; revision: string };
    /** Releases the vote, so that another node need not wait for it to expire. */
    release: { lease: string; revision: string };
  }>;

export type ArbiterResponse =
  /**
   * The node has acquired or renewed the arbiter's vote. This happened at an unknown time after the
   * request was sent.
   */
  | { readonly kind: "held"; readonly lease: string; readonly revision: string }
  /** The current record, returned after a read, a release or a request that had no effect. */
  | { readonly kind: "found"; readonly record: ArbiterVoteState }
  /** The arbiter (etcd) did not respond, or its response was ambiguous. */
  | { readonly kind: "failed"; readonly why: string };

/**
 * The daemon's client for a consensus store. Responses are linearizable, and the promise never
 * rejects.
 */
export interface ArbiterClient {
  ask(request: ArbiterRequest): Promise<ArbiterResponse>;
}
