/**
 * Changes the configuration and the keys of a running cluster.
 *
 *     hb apply ─► Transactions ─► cluster.toml ─► reload ─► ConfigChange ─► ActiveConfig
 *
 * Changes that affect quorum use joint consensus; `docs/internals/safety.md` has the argument.
 */
export { type ActiveConfig, type ClusterView } from "./active_config.ts";
export {
  describeProposedHealthCheckResult,
  isProposedHealthCheckRejected,
  type ProposedHealthCheckResult,
} from "./check_trials.ts";
export { ConfigMismatchTracker } from "./config_agreement.ts";
export { type ConfigChangeStatus, ConfigChangeTracker } from "./config_change.ts";
export {
  type ConfigEffect,
  type ConfigFileResult,
  type ConfigFileTask,
  type ConfigInput,
  type ProposedHealthCheck,
} from "./config_io.ts";
export { type ConfigChangeRequest } from "./change_requests.ts";
export { SAVED_REVISION_SCHEMA } from "./loaded_revision.ts";
export { resumeConfig, type SavedConfigState, type StartupConfigState } from "./resume.ts";
export {
  type ConfigFileRequest,
  type ConfigRevisionsView,
  ConfigTransactions,
  isConfigFileRequest,
  type NodeHealthCheckTestResults,
} from "./transactions.ts";
export { outdatedTwoNodePeerWarning } from "./two_node_peer.ts";
export { type ConfigValidationView } from "./two_step_requests.ts";
