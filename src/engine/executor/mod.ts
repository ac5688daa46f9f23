/**
 * Resource agents: calling conventions, exit statuses, and the local executor.
 *
 * 1. `Executor` creates a `ResourceAgentOperation` for an action from the DC or a monitor that is
 *    due.
 * 2. The daemon runs the command that `agentInvocationOf` builds for the operation.
 * 3. `interpretAgentOutcome` interprets the result, and `Executor` updates the `ResourceReport`.
 *
 * `parseAgentMetadataXml` and `agentTraitsFromMetadata` read an agent's meta-data, which
 * `actionTimeoutOf` and `canReloadDefinition` use.
 *
 * Layout:
 * - `agent/`: command lines, environments, meta-data, exit statuses and output of agents.
 * - `monitoring/`: recurring monitors and health checks.
 * - `failure/`: fail counts, back-off and retries.
 * - The top level: the executor, its records and reports, and stopping resources without a DC.
 *
 * Invariants:
 * - A resource has one operation at a time.
 * - Only the local executor writes the report on this node's resources.
 * - Every output and exit status of an agent maps to an `InterpretedAgentResult`.
 *
 * The rest of the engine does not depend on the agent class (OCF, LSB, systemd and others).
 */
export { type AgentLogMessage, AgentOutputLogFilter } from "./agent/agent_log.ts";
export * from "./agent/agent_traits.ts";
export {
  REFUSED_PACEMAKER_COMMAND_SCHEMA,
  type RefusedPacemakerCommand,
} from "./agent/refused_call.ts";
export * from "./agent/check_agent.ts";
export {
  cloneMetaVariables,
  type EffectiveCloneMetaAttributes,
  resourceIdWithoutInstanceNumber,
  resourceInstancesOf,
} from "./clone_traits.ts";
export * from "./agent/invocation.ts";
export { Executor } from "./executor.ts";
export { deriveResourceExecutorConfig, type ResourceExecutorConfig } from "./executor_rules.ts";
export * from "./agent/exit_status.ts";
export * from "./agent/metadata.ts";
export * from "./agent/metadata_query.ts";
export type { LocalResource } from "./local_resource.ts";
export * from "./operation.ts";
export {
  MANUAL_CONTROL_UNMANAGED,
  MANUAL_CONTROL_UNMONITORED,
  resourceStatesAfterReboot,
  SAVED_RESOURCE_STATES_SCHEMA,
  type SavedResourceState,
  type SavedResourceStates,
} from "./resource_report.ts";
export { type LocalStopOrDemoteStep, localStopOrder } from "./stop_order.ts";
export type { HealthCheckAttempt } from "./operation.ts";
export { extractAgentExitReason, parseSystemdUnitProperties, unitListOf } from "./agent/output.ts";
export { parseSystemdTimespan } from "./agent/metadata_query.ts";
export { RESOURCES_TARGET, SHUTDOWN_FUNCTIONS } from "./agent/systemd/scripts.ts";
export { findUnitRestart, UNIT_RESTART_SCRIPT } from "./monitoring/unit_restart.ts";
