/**
 * Resource agents: how they are called, what their results mean, and the executor that runs them.
 *
 *     Operation ─► invocationOf ─► (io runs it) ─► Outcome ─► meaningOf ─► Meaning
 *     meta-data ─► parseMetadata ─► traitsOf ─► timeoutOf, isReloadable
 *
 *     order, monitor due ─► Executor ─► Operation …   Outcome ─► Executor ─► ResourceReport
 *
 * Invariants
 * - A resource has one operation at a time.
 * - Only this node writes the report on what it runs.
 * - Every result of an agent has a meaning, whatever the agent prints or returns.
 *
 * The classes of agents differ only here: no other module knows an exit status.
 */
export * from "./agent_traits.ts";
export { baseOf, type CloneTraits, instancesOf } from "./clone_traits.ts";
export * from "./invocation.ts";
export { Executor } from "./executor.ts";
export { type ExecutorRules, executorRules } from "./executor_rules.ts";
export * from "./meaning.ts";
export * from "./metadata.ts";
export * from "./metadata_answer.ts";
export * from "./operation.ts";
export { type ResourceSaved, SAVED_RESOURCES, type SavedResources } from "./resource_report.ts";
export { stopOrder, type StopStep } from "./stop_order.ts";
