/** What a daemon leaves to its next life in the same boot. */
import * as v from "valibot";
import type { NodeName } from "../names.ts";
import { byName, GENERATION, named, type Read, WHOLE } from "../schema.ts";
import { instant, NEVER } from "../time.ts";

const WITHOUT_END = "never";

const MOMENT = v.union([
  v.pipe(v.number(), v.minValue(0), v.maxValue(Number.MAX_SAFE_INTEGER), v.transform(instant)),
  v.pipe(v.literal(WITHOUT_END), v.transform(() => NEVER)),
]);

/** For `JSON.stringify`: JSON has no number without end. */
export const neverAsWord = (_key: string, value: unknown): unknown =>
  value === NEVER ? WITHOUT_END : value;

/** Until when its last life surely counted for whom: each granted that by itself, and it ends so. */
export const LEASE_LEFT = v.object({
  /** The life that leaves it. */
  generation: GENERATION,
  /** Those that are not in it granted nothing. */
  peers: byName(MOMENT, named<NodeName>()),
  /** The arbiter's vote; null: it had it not. */
  arbiter: v.nullable(MOMENT),
  /** The arbiter's vote as a peer had it; null: none had. */
  lent: v.optional(v.nullable(MOMENT), null),
  /** The heartbeats of the other of two nodes were overdue. */
  isPeerFailing: v.optional(v.boolean()),
  /** The nodes whose votes it cast in a quorum override. */
  proxyFor: v.optional(v.array(named<NodeName>())),
  /**
   * The last word that was heard of a life of each other node. What such a life says after that is no
   * recording, though it may not hear this node.
   */
  heard: byName(v.object({ generation: GENERATION, seq: WHOLE }), named<NodeName>()),
});
export interface LeaseLeft extends Read<typeof LEASE_LEFT> {}
export type LastHeard = LeaseLeft["heard"][NodeName];

/** Only the survivor of two nodes has a lease without an end. */
export const isSurvivorLease = (left: LeaseLeft | null): boolean =>
  Object.values(left?.peers ?? {}).includes(NEVER);
