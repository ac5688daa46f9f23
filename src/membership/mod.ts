/**
 * Which nodes are alive, which of them hear this one, and whose votes count for it.
 *
 *     unseen ──heard──► alive ──warntime──► late ──deadtime──► silent     (heard again → alive)
 *        └──initdead──► dead       └──────── "left" ──────────►┘
 *
 * Each keepalive echoes the last message that its sender heard of each peer. So a node knows by its
 * own clock when each peer last heard it (`heardUsAt`). Each peer grants it a lease from then on.
 * Without leases of a majority a node releases its resources (`mayHold`), before others can take it
 * for dead. `Absences` is the coordinator's side of the same rule.
 *
 * Two nodes have no majority. `Isolation` and `TakeoverHold` handle one that receives nothing.
 *
 * Invariants
 * - A life of a peer is believed once it has echoed a message of this node's life
 *   (`IdentityCheck`).
 * - The age of a message counts, not the time at which it arrives (`message_age.ts`).
 * - This node goes by its own deadtime, never by a peer's.
 * - The time in which this node was stopped is not its peers' silence (`discountPause`).
 * - A lease ends before the peer can give this node up.
 */
export { type Absence, Absences } from "./absences.ts";
export type { IdentityResult } from "./identity_check.ts";
export { LENT_PART } from "./lease.ts";
export { LEASE_PART } from "../model/mod.ts";
export { Membership } from "./membership.ts";
export {
  type Alive,
  aliveIn,
  hearsItself,
  isNew,
  lastWord,
  type Peer,
  type Silent,
  type Unseen,
} from "./peer.ts";
export { PingNodes } from "./ping_nodes.ts";
export { isPair } from "../model/mod.ts";
export { hasQuorum, type Votes, votesOf } from "./quorum.ts";
