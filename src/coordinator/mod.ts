/**
 * Elects the DC ("coordinator" in the code), and stores node reports and runtime settings.
 *
 *     heartbeats ─► elect ─► lead | claim | follow | apart | unable
 *     report messages ─► Reports ─┐
 *     runtime settings ───────────┴─► the scheduler's input, assembled by `node`
 *
 * Invariants
 * - An epoch belongs to one generation of one node, so each epoch has one DC.
 * - A node ignores epochs older than the latest one that it accepted.
 * - Only a node itself writes its report, and the report is valid only for that generation.
 * - Runtime settings are a map that merges in any order, so they do not depend on a DC.
 */
export { elect, type ElectionResult, type ElectionView } from "./election.ts";
export {
  currentExemptionOf,
  exemptionOf,
  exemptionRevision,
  publishExemption,
  writeExemption,
} from "./exemptions.ts";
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
