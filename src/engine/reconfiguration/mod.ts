/**
 * Changes the configuration and the keys of a running cluster.
 *
 * For `hb apply`, `ConfigTransactions` distributes the new cluster.toml, and each node installs and
 * reloads it. `ConfigActivationStateMachine` then decides when it becomes the `ActiveConfig`.
 *
 * Changes that affect quorum use joint consensus; `src/engine/safety.md` has the argument.
 */
export { type ActiveConfig, type ActiveConfigWithRuntimeState } from "./active_config.ts";
export {
  describeProposedHealthCheckResult,
  isProposedHealthCheckRejected,
  type ProposedHealthCheckResult,
} from "./check_trials.ts";
export { PeerConfigMismatchTracker } from "./config_agreement.ts";
export { ConfigActivationStateMachine, type ConfigActivationStatus } from "./config_change.ts";
export {
  type ChangedHealthCheckToTest,
  type ConfigFileStageOrInstallTask,
  type ConfigFileTaskResult,
  type ReconfigurationEffect,
  type ReconfigurationEngineInput,
} from "./config_io.ts";
export { type ConfigChangeRequest } from "./change_requests.ts";
export { SAVED_CONFIG_REVISION_SCHEMA } from "./loaded_revision.ts";
export { adoptPassedChecks } from "./peer_checks.ts";
export { chooseStartupConfig, type SavedConfigState, type StartupConfigState } from "./resume.ts";
export { findStandIn } from "./stand_in.ts";
export {
  type ConfigFileChangeRequest,
  type ConfigRolloutStatus,
  ConfigTransactions,
  isConfigFileChangeRequest,
  type NodeHealthCheckTestResults,
} from "./transactions.ts";
export { outdatedTwoNodePeerWarning } from "./two_node_peer.ts";
export { type ConfigValidationResultsByNode } from "./installed_file.ts";
