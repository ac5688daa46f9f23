/**
 * Runtime settings: standby, moves, bans, maintenance, fence requests and permanent node
 * attributes.
 *
 * Every node stores them in a last-writer-wins map (`model/state/settings.ts`), which merges in any
 * order, so they do not depend on a DC. `setting_kinds.ts` defines the keys and values. The other
 * files read and write one family of settings each.
 */
export {
  clusterPropertiesIn,
  explainInvalidAttribute,
  nodeAttributesOrUtilizationOf,
  setClusterProperty,
  setNodeAttributeOrUtilization,
} from "./attributes.ts";
export {
  bansInRuntimeSettings,
  runtimeSettingKeyOfBan,
  setBan,
  updateBanUnlessSuperseded,
} from "./bans.ts";
export {
  currentLeaseExemptionOf,
  leaseExemptionChangeToken,
  leaseExemptionOf,
  publishLeaseExemption,
  writeLeaseExemption,
} from "./exemptions.ts";
export {
  clearFenceConfirmation,
  clearFenceRequest,
  fenceConfirmationsIn,
  fenceRequestsIn,
  type GenerationLivenessPredicate,
  recordFenceConfirmation,
  requestFence,
} from "./fence_requests.ts";
export {
  clearPendingMove,
  isInMaintenance,
  isNodeInStandby,
  nodeToRestartOn,
  pendingCleanupsForNode,
  pendingMoves,
  requestCleanup,
  requestMove,
  type RuntimeOverride,
  runtimeOverridesIn,
  setNodeStandby,
  setRuntimeOverride,
} from "./overrides.ts";
export { clearResourceSettings } from "./resource_settings.ts";
export { describeSetting } from "./setting_kinds.ts";
export {
  acknowledgeSplitBrains,
  recordSplitBrains,
  unacknowledgedSplitBrainsIn,
  type UnitSplitBrainRecord,
} from "./split_brains.ts";
export {
  maintenanceSettingKey,
  removeExpiredSetting,
  setSettingTimeLimit,
  standbySettingKey,
  type TimeLimitedSetting,
  timeLimitedSettingsIn,
} from "./time_limits.ts";
