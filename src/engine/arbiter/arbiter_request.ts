/** Requests to a consensus store, and its answers. They are the same for each kind of store. */
import type { OneOf } from "../../base/mod.ts";
import type { Millis, NodeName } from "../../model/mod.ts";

/**
 * The state of the vote. `revision` changes with each acquire and release, and each of them names
 * the revision that it expects. So a late request has no effect.
 */
export type ArbiterRecord =
  & { readonly revision: string }
  & OneOf<{
    /** Nobody has it: the last holder has given it back. */
    free: null;
    /** `lease`: its lease in the store. */
    held: { by: string; lease: string };
    /** The lease has ended, or somebody has deleted the record; `last` null: nobody ever had it. */
    none: { last: { readonly by: string; readonly ttl: Millis } | null };
  }>;

export type ArbiterRequest =
  & { readonly id: number }
  & OneOf<{
    look: null;
    /**
     * Acquires the vote for `by`, if the revision is still `after`. The store ends the new lease if
     * it is not renewed for `keep`. Other nodes wait for `ttl` after its end.
     */
    acquire: { by: NodeName; keep: Millis; ttl: Millis; after: string };
    /** Renews the lease, then checks that the vote still has it, with this revision. */
    renew: { lease: string; revision: string };
    /** Gives the vote back, so that another node need not wait for its end. */
    release: { lease: string; revision: string };
  }>;

export type ArbiterAnswer =
  /** Acquired or renewed, at some time after the request was sent. */
  | { readonly kind: "held"; readonly lease: string; readonly revision: string }
  /** The present record: after a look, a release, or a request that had no effect. */
  | { readonly kind: "found"; readonly record: ArbiterRecord }
  /** No answer, or an unclear one. */
  | { readonly kind: "failed"; readonly why: string };

/** A consensus store, as `io` reaches it. Answers are linearizable; none is a rejection. */
export interface ArbiterStore {
  ask(request: ArbiterRequest): Promise<ArbiterAnswer>;
}
