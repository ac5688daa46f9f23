/**
 * The engine: the state machine of one cluster node.
 *
 * `Node.step` (`node.ts`) applies one input and then updates the components (`node_parts.ts`) in
 * turn. It detects failures, updates the node's role, runs resources, and finally sends messages
 * and saves the state.
 *
 * `Node` has no clock or timer and never waits, so a driver supplies the inputs and executes the
 * effects. In this sketch, `execute` and `waitForInput` stand for the driver's own code:
 *
 *     const node = new Node(init);
 *     let input: EngineInput = { kind: "wake" };
 *     while (true) {
 *       for (const effect of node.step(input, clock.now())) {
 *         if (effect.kind === "exit") return effect.code;
 *         execute(effect); // A result, such as `agentFinished`, returns as an input.
 *       }
 *       const next = await waitForInput({ until: node.deadline() }); // Null at the deadline.
 *       input = next ?? { kind: "wake" };
 *     }
 *
 * The daemon's driver is `daemon/core/driver.ts`. The simulator (`tests/sim/cluster/cluster.ts`) is
 * a second driver, with randomized clocks, networks, disks and agents.
 *
 * Invariants
 * - The same inputs at the same times give the same effects. `init.random` is the only source of
 *   randomness.
 * - After each step, `deadline()` is later than the time of the step.
 * - The driver never reuses `init.generation`. It makes epochs unique without a disk write.
 *
 * `src/engine/safety.md` explains how the engine prevents split brain.
 */
export { VIRTUAL_IP_PING_INTERVAL } from "./safeguards/address_hold.ts";
export * from "./effect.ts";
export type { Event } from "../../model/mod.ts";
export type { FailoverInput } from "./coordination.ts";
export { nodeAttributesIfHealthy, resourcesExcludedFromNode } from "./readiness/exclusions.ts";
export { handleHostEvent } from "./resources/host_events.ts";
export * from "./input.ts";
export { ComponentDeadlines } from "./deadlines.ts";
export { RejectedDatagramCounter } from "./limited_events.ts";
export { LeftoverResourceStopper } from "./resources/local_stop.ts";
export { Node } from "./node.ts";
export type { NodeEngineOptions } from "./node_init.ts";
export type { ResourceReadinessProblem, StandbyReadinessProblem } from "./readiness/findings.ts";
export {
  READINESS_CHECK,
  splitFailedAndInconclusiveChecks,
  unverifiedAfterBug,
} from "./readiness/findings.ts";
export type { ClosedPort } from "./readiness/differences.ts";
export type { FileDifference } from "./readiness/file_comparison.ts";
export {
  type AdmittedPorts,
  type ClientFirewall,
  type ComparedFiles,
  type FileMatch,
  type Listener,
  NOTHING_OBSERVED,
  type ObservedHost,
  type PortRange,
} from "./readiness/host_facts.ts";
export type { ResourceNotVerifiedStartable } from "./readiness/view.ts";
export {
  type ChangedHealthCheckToTest,
  chooseStartupConfig,
  type ConfigActivationStatus,
  type ConfigChangeRequest,
  type ConfigFileStageOrInstallTask,
  type ConfigFileTaskResult,
  describeProposedHealthCheckResult,
  findStandIn,
  isProposedHealthCheckRejected,
  type NodeHealthCheckTestResults,
  outdatedTwoNodePeerWarning,
  type ProposedHealthCheckResult,
  type SavedConfigState,
} from "../reconfiguration/mod.ts";
export { LocalLinkStateTracker } from "./messaging/own_links.ts";
export type { SilentOffer } from "./safeguards/stand_in_watch.ts";
export type { LocalControl } from "./resources/local_control.ts";
export type { PgsqlDuty } from "./snapshot/duty.ts";
export { isLockedOut, LOCK_FILE } from "./replicas/locked_out.ts";
export * from "./saved_state.ts";
export * from "./snapshot/snapshot.ts";
export { buildUnitViews } from "./snapshot/unit_view.ts";
export {
  createVrrpStateObserver,
  type LastNotifiedVrrpState,
  vrrpStatesToNotify,
} from "./snapshot/notify_state.ts";
export { colocatedVirtualIps } from "./readiness/observations.ts";
export type { FailingSite } from "./readiness/sites.ts";
export { isWildcard } from "./readiness/ports.ts";
export { findObsoletePaths } from "./readiness/absent_paths.ts";
