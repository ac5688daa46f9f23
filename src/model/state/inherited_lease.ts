/**
 * The lease that a daemon saves for its next run, for use after a restart of the daemon but not
 * after a reboot. See src/engine/safety.md, "Lease inheritance".
 */
import * as v from "valibot";
import type { NodeName } from "../names.ts";
import {
  brandedNameSchema,
  GENERATION_SCHEMA,
  type Infer,
  nameKeyedRecordSchema,
  WHOLE_NUMBER_SCHEMA,
} from "../schema.ts";
import { asInstant, NEVER } from "../time.ts";

const NEVER_IN_JSON = "never";

const EXPIRY = v.union([
  v.pipe(v.number(), v.minValue(0), v.maxValue(Number.MAX_SAFE_INTEGER), v.transform(asInstant)),
  v.pipe(v.literal(NEVER_IN_JSON), v.transform(() => NEVER)),
]);

/** A `JSON.stringify` replacer that writes `NEVER` as "never", because JSON has no Infinity. */
export const neverReplacer = (_key: string, value: unknown): unknown =>
  value === NEVER ? NEVER_IN_JSON : value;

/**
 * The lease expiry times that a daemon saves for its next run. The restarted daemon uses these
 * times without extending them.
 */
export const INHERITED_LEASE_SCHEMA = v.object({
  /** The generation of the daemon that saved the lease. */
  generation: GENERATION_SCHEMA,
  /**
   * When the lease that each peer granted to this node expires. Peers that granted no lease are
   * omitted.
   */
  peers: nameKeyedRecordSchema(EXPIRY, brandedNameSchema<NodeName>()),
  /**
   * The time until which this node may count the arbiter's vote. Null if this node did not have
   * that vote.
   */
  arbiter: v.nullable(EXPIRY),
  /**
   * A peer that has the arbiter's vote can let this node count that vote too. This is the time at
   * which that permission expires, or null if no peer gave it.
   */
  lent: v.optional(v.nullable(EXPIRY), null),
  /**
   * For a two-node cluster only: true if the peer's heartbeats were overdue when the lease was
   * saved.
   */
  isPeerFailing: v.optional(v.boolean()),
  /** True if the runtime settings were not on disk, so the next daemon may lack some. */
  isUnsaved: v.optional(v.boolean()),
  /**
   * An administrator can force quorum while nodes are absent. This lists the absent nodes whose
   * votes this node then counted as its own.
   */
  proxyFor: v.optional(v.array(brandedNameSchema<NodeName>())),
  /**
   * The generation and sequence number of the last message received from each peer. A message with
   * the same generation and a higher sequence number cannot be a replay. The restarted daemon can
   * therefore accept such a message, even if the peer receives nothing from this node.
   */
  heard: nameKeyedRecordSchema(
    v.object({ generation: GENERATION_SCHEMA, seq: WHOLE_NUMBER_SCHEMA }),
    brandedNameSchema<NodeName>(),
  ),
});
export interface InheritedLease extends Infer<typeof INHERITED_LEASE_SCHEMA> {}
export type LastReceivedMessageId = InheritedLease["heard"][NodeName];

/**
 * True if the lease never expires. A node has such a lease only in a two-node cluster, after it has
 * lost its peer.
 */
export const isTwoNodeSurvivorLease = (lease: InheritedLease | null): boolean =>
  Object.values(lease?.peers ?? {}).includes(NEVER);
