/**
 * The daemon: it drives the engine and executes its effects through `host`.
 *
 * The engine's inputs are datagrams, results of resource and fence agents, ping and arbiter
 * replies, requests on the control socket, and a timer. `Driver` passes each input to `engine.step`
 * with the current time. It then executes the returned effects in order, such as sending a
 * datagram, running an agent or saving the state.
 *
 * Inputs enter through `Driver.turn`, and effects leave through the driver's
 * `EngineEffectHandlers`. `core/daemon.ts` connects both to these directories, which have no import
 * cycles:
 *
 *     log/       standard error, log file, syslog, systemd
 *     link/      cluster links
 *     ping/      ICMP echo
 *     arbiter/   the etcd client
 *     checks/    health checks, external checks, readiness verification, disks, stray resources
 *     alert/     alert delivery
 *     notify/    [[notify]] scripts
 *     programs/  supervised [[run]] programs
 *     vip/       the built-in agent hb:vip
 *     fence/     fence devices, the local watchdog, panic
 *     agent/     resource agent runs, their meta-data, the tools that agents call
 *     http/      the control socket and the status port
 *     state/     saved state, on disk and in /run
 *     core/      start-up, first heartbeat, main loop, reload, cleanup
 *
 * Invariants
 * - The engine makes all cluster decisions; this module executes them.
 * - The engine receives one input at a time. After a delay it receives a `wake` first.
 * - Agents and disk writes do not block the running engine. Writes to /run, and some reads, are
 *   synchronous.
 * - The generation is saved on disk, or derived from the clock, before the daemon sends a message.
 * - Resources keep running if the daemon is killed, so that its successor can adopt them.
 *
 * This file imports little. Most of the daemon loads after the first heartbeat
 * (`core/run_daemon.ts`), and rarely used functions load on their first call (`on_demand.ts`).
 */
export {
  type ControlRequestError,
  type ControlResponse,
  sendControlRequest,
} from "./http/control_client.ts";
export {
  buildAgentExecutionEnvironment,
  buildFenceAgentPathsAndNames,
  type DaemonOptions,
} from "./core/paths.ts";
export { CRM_COMMANDS_FALLBACK_DIRECTORY } from "./agent/client_directory.ts";
export { listStartGuardFiles, removeStartGuardsScript } from "./agent/start_guard/paths.ts";
export {
  checkSbdLazily,
  clusterMountsLazily,
  findActiveOrEnabledUnitsLazily,
  isVirtualMachineLazily,
  queryFenceAgentMetadataLazily,
  redactServerOutputLazily,
  requestSiteLazily,
  runAgentMetadataOrValidationLazily,
  runAgentOperationLazily,
  runFenceOperationLazily,
  runFileScanLazily,
  runLocalHealthCheckLazily,
  runPgsqlLoginLazily,
  serveDiskRequestLazily,
  tryLinksLazily,
} from "./on_demand.ts";
export { NODE_NAME_FILE } from "./core/paths.ts";
export { runDaemon } from "./core/run_daemon.ts";
export {
  type DrbdOptions,
  type DrbdResource,
  drbdResourceOf,
  explainMissingDrbdHandlerTools,
  readDrbdOptions,
} from "./checks/readiness/drbd_handlers.ts";
export {
  hasPreflightTimedOut,
  PREFLIGHT_TIMED_OUT,
  preflightShellCode,
  unassignedAddresses,
  wasPreflightRefused,
  whyNoPreflightResult,
} from "./checks/probe/preflight_unit.ts";
export { adviseOnPerl } from "./agent/perl.ts";
