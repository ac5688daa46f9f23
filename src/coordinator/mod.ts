/**
 * Who coordinates, and what the coordinator knows.
 *
 *     keepalives ─► elect ─► lead | claim | follow | apart
 *     report messages ─► Reports ─┐
 *     settings ─► wishes, facts ──┴─► (node: the scheduler's input)
 *
 * Invariants: an epoch belongs to one life of one node, so there is one coordinator an epoch; a
 * node obeys no epoch older than the latest it accepted; each node alone writes its report, and
 * a report is of use only in the life of the node that wrote it; operators' wishes are a map
 * that merges in any order, so that they need no coordinator and survive every one.
 */
export { elect, type ElectionResult, type ElectionView } from "./election.ts";
export { exemptionOf, exemptionRevision, writeExemption } from "./exemptions.ts";
export {
  type FactKind,
  nodeFacts,
  problemOfAttribute,
  properties,
  setNodeFact,
  setProperty,
} from "./facts.ts";
export {
  askFence,
  confirmations,
  confirmOff,
  endConfirmation,
  endFence,
  type FenceWish,
  fenceWishes,
  type LivesOn,
} from "./fence_wishes.ts";
export {
  appliedFile,
  applyFile,
  giveFile,
  givenDigest,
  type GivenFile,
  givenFile,
  giveVerdict,
  verdictsOn,
} from "./given_file.ts";
export {
  endWish,
  type LimitedWish,
  limitedWishes,
  limitWish,
  maintenanceKey,
  standbyKey,
} from "./lifetimes.ts";
export { Reach } from "./reach.ts";
export { Reports } from "./reports.ts";
export { describeSetting, type Verdict } from "./setting_kinds.ts";
export { type Holder, keepOne, type Kept } from "./several_holders.ts";
export * from "./wishes.ts";
