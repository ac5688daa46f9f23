/**
 * The requests that hb sends to the arbiter, and its responses. They do not depend on the kind of
 * arbiter, such as etcd.
 */
import type { DiscriminatedUnionOnKind } from "../../base/mod.ts";
import type { Millis, NodeName } from "../../model/mod.ts";

/**
 * The state of the arbiter's vote, as recorded in etcd. Acquiring or releasing the vote is a
 * compare-and-swap on `revision`, so an outdated request has no effect.
 */
export type ArbiterVoteState =
  & { readonly revision: string }
  & DiscriminatedUnionOnKind<{
    /** No node has the arbiter's vote, because its last owner released it. */
    free: null;
    /**
     * The node `by` has the arbiter's vote. `lease` is the ID of the etcd lease under which it has
     * the vote.
     */
    held: { by: string; lease: string };
    /**
     * No node has the arbiter's vote, because the vote's record in etcd expired or was deleted.
     * `last` describes the previous owner of the vote, or is null if there was none.
     */
    none: { last: { readonly by: string; readonly ttl: Millis } | null };
  }>;

export type ArbiterRequest =
  & { readonly id: number }
  & DiscriminatedUnionOnKind<{
    /** Reads the record of the vote without changing it. */
    read: null;
    /**
     * Acquires the arbiter's vote, which is a record in etcd.
     * - `by`: the node that gets the vote.
     * - `keep`: the lifetime of the record's etcd lease, unless the node renews it.
     * - `ttl`: how long other nodes must wait to acquire the vote after the etcd lease expires.
     * - `after`: the revision that the record must have. Otherwise the request has no effect.
     */
    acquire: { by: NodeName; keep: Millis; ttl: Millis; after: string };
    /**
     * Renews the etcd lease that keeps the arbiter's vote for this node. Then checks that the
     * vote's record in etcd still has this lease and revision.
     */
    renew: { lease: string; revision: string };
    /** Releases the vote, so that another node need not wait for it to expire. */
    release: { lease: string; revision: string };
  }>;

export type ArbiterResponse =
  /**
   * The node has acquired or renewed the arbiter's vote. The exact time is unknown; it is only
   * certain to be after the request was sent.
   */
  | { readonly kind: "held"; readonly lease: string; readonly revision: string }
  /**
   * The current state of the arbiter's vote. This is the response to a read, to a release, and to
   * any request that had no effect.
   */
  | { readonly kind: "found"; readonly record: ArbiterVoteState }
  /** The arbiter (etcd) did not respond, or its response was ambiguous. */
  | { readonly kind: "failed"; readonly why: string };

/**
 * The daemon's client for the arbiter (etcd). Responses are linearizable. `ask` reports a failure
 * in its response, and never rejects.
 */
export interface ArbiterClient {
  ask(request: ArbiterRequest): Promise<ArbiterResponse>;
}
