/**
 * Changes the configuration and the keys of a running cluster.
 *
 *     hb apply ─► Transactions ─► cluster.toml ─► reload ─► ConfigChange ─► ActiveConfig
 *
 * Changes that affect quorum use joint consensus; `docs/internals/safety.md` has the argument.
 */
export { type ActiveConfig, type ClusterView } from "./active_config.ts";
export { type CheckTrialResult, describeCheckTrial, isCheckTrialRejected } from "./check_trials.ts";
export { ConfigMismatches } from "./config_agreement.ts";
export { ConfigChange, type ConfigChangeStatus } from "./config_change.ts";
export {
  type CheckTrial,
  type ConfigEffect,
  type ConfigFileResult,
  type ConfigFileTask,
  type ConfigInput,
} from "./config_io.ts";
export { type ConfigChangeRequest } from "./change_requests.ts";
export { SAVED_REVISION_SCHEMA } from "./loaded_revision.ts";
export { resumeConfig, type ResumedConfig, type SavedConfigState } from "./resume.ts";
export {
  type ConfigFileRequest,
  ConfigTransactions,
  isConfigFileRequest,
  type NodeCheckTrials,
  type RevisionsView,
} from "./transactions.ts";
export { outdatedTwoNodePeerWarning } from "./two_node_peer.ts";
export { type DistributedFileView } from "./two_step_requests.ts";
