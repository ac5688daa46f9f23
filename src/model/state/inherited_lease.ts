/**
 * The lease that a daemon passes to its successor in the same boot. See docs/safety.md, "Lease
 * inheritance".
 */
import * as v from "valibot";
import type { NodeName } from "../names.ts";
import { byName, GENERATION, named, type Read, WHOLE } from "../schema.ts";
import { instant, NEVER } from "../time.ts";

const WITHOUT_END = "never";

const MOMENT = v.union([
  v.pipe(v.number(), v.minValue(0), v.maxValue(Number.MAX_SAFE_INTEGER), v.transform(instant)),
  v.pipe(v.literal(WITHOUT_END), v.transform(() => NEVER)),
]);

/** A `JSON.stringify` replacer that writes `NEVER` as "never", because JSON has no Infinity. */
export const neverAsWord = (_key: string, value: unknown): unknown =>
  value === NEVER ? WITHOUT_END : value;

/**
 * The expiry times of the previous generation's leases. The successor inherits them and does not
 * extend them.
 */
export const LEASE_LEFT = v.object({
  /** The generation that wrote the lease. */
  generation: GENERATION,
  /** The expiry of each peer's lease. A peer that is not listed granted none. */
  peers: byName(MOMENT, named<NodeName>()),
  /** The expiry of the arbiter's vote, or null if this node did not have it. */
  arbiter: v.nullable(MOMENT),
  /** The expiry of the arbiter's vote as lent by a peer, or null if none lent it. */
  lent: v.optional(v.nullable(MOMENT), null),
  /** True if the peer's heartbeats were overdue in a two-node cluster. */
  isPeerFailing: v.optional(v.boolean()),
  /** The nodes whose votes this node cast in a quorum override. */
  proxyFor: v.optional(v.array(named<NodeName>())),
  /**
   * The last message received from each peer. A later message of the same generation cannot be a
   * replay, even if the peer does not receive from this node.
   */
  heard: byName(v.object({ generation: GENERATION, seq: WHOLE }), named<NodeName>()),
});
export interface LeaseLeft extends Read<typeof LEASE_LEFT> {}
export type LastHeard = LeaseLeft["heard"][NodeName];

/**
 * True if the lease never expires, which is the case only for the survivor of a two-node cluster.
 */
export const isSurvivorLease = (left: LeaseLeft | null): boolean =>
  Object.values(left?.peers ?? {}).includes(NEVER);
