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
  permanentNodeValues,
  setClusterProperty,
  setPermanentNodeValue,
  validateAttribute,
} from "./attributes.ts";
export { amendBan, banKey, bansIn, setBan } from "./bans.ts";
export {
  currentLeaseExemptionOf,
  leaseExemptionOf,
  leaseExemptionRevision,
  publishLeaseExemption,
  writeLeaseExemption,
} from "./exemptions.ts";
export {
  clearFenceConfirmation,
  clearFenceRequest,
  confirmNodeOff,
  fenceConfirmationsIn,
  fenceRequestsIn,
  type IsGenerationAlive,
  requestFence,
} from "./fence_requests.ts";
export {
  clearMove,
  dueCleanups,
  isInMaintenance,
  isStandby,
  nodeToRestartOn,
  pendingMoves,
  requestCleanup,
  requestMove,
  type RuntimeOverride,
  runtimeOverridesIn,
  setRuntimeOverride,
  setStandby,
} from "./overrides.ts";
export { clearResourceSettings } from "./resource_settings.ts";
export { describeSetting } from "./setting_kinds.ts";
export {
  acknowledgeSplitBrains,
  recordSplitBrains,
  type SplitBrain,
  splitBrainsIn,
} from "./split_brains.ts";
export {
  expireSetting,
  maintenanceSettingKey,
  setSettingTimeLimit,
  standbySettingKey,
  type TimeLimitedSetting,
  timeLimitedSettingsIn,
} from "./time_limits.ts";
