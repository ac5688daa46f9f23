/**
 * Host I/O, and the daemon that drives the engine.
 *
 *     link/      datagram ──────┐                                       ┌─► link/      send
 *     agent/     agent result ──┤  one at a time, with the time         ├─► agent/     run, cancel
 *     fence/     fence result ──┼─► Driver ─► engine.step(input, now) ─►┼─► fence/     call, feed, panic
 *     ping/, arbiter/  reply ───┤  (daemon/)       effects, in order    ├─► arbiter/   request
 *     http/      request ───────┘  └ one timer ─► wake                  └─► state/, log/  save, log
 *
 * Inputs enter through `Driver.turn`, and effects leave through the driver's `World`.
 * `core/daemon.ts` connects both to these directories, which have no import cycles:
 *
 *     host/      libc, clocks, priority, signals, this process
 *     net/       sockets, interfaces, IP addresses, netlink, socket filters
 *     file/      whole-file reads and atomic writes
 *     log/       standard error, log file, syslog, systemd
 *     facts/     host facts for the configuration checks
 *     process/   child processes: start, input, output, timeout, exit
 *     link/      cluster links
 *     external_check/  health checks from standby nodes
 *     strays/    units and virtual IPs that are active or enabled outside of hb
 *     ping/      ICMP echo
 *     arbiter/   the etcd client
 *     alert/     alert delivery
 *     run/       supervised [[run]] programs
 *     vip/       the built-in agent hb:vip
 *     fence/     fence devices, the local watchdog, panic
 *     agent/     resource agent runs, their meta-data, the tools that agents call
 *     http/      the control socket and the status port
 *     state/     saved state, on disk and in /run
 *     daemon/    start-up, first heartbeat, main loop, reload, cleanup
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
export { type Answer, type NoAnswer, request } from "./http/control_client.ts";
export { agentHost, type DaemonOptions, fenceHost } from "./core/paths.ts";
export { TOOL_CLIENT_DIRECTORY } from "./agent/client_directory.ts";
export { COMMAND_PATH, hostFacts, hostname, type Terminal, terminal } from "../host/facts/host.ts";
export {
  askFenceAgent,
  checkSbd,
  closedLinkPorts,
  firewallCmd,
  openRootShell,
  readFirewall,
  runFence,
  runInquiry,
  runOperation,
  runTool,
  scanUnits,
} from "./on_demand.ts";
export { NODE_NAME_FILE } from "./core/paths.ts";
export { runDaemon } from "./core/run_daemon.ts";
export { type NewFile, writeDurably, writeTogether } from "../host/file/durable_file.ts";
export {
  type InPlace,
  type InstalledFile,
  putInPlace,
  whatIsInPlace,
} from "../host/file/installed_file.ts";
export { namesIn, readOldText, readPackedText, whyUnread } from "../host/file/text_file.ts";
export { answersOn, getText } from "../host/net/client.ts";
export { createDraft, type Draft } from "../host/process/editor.ts";
export { execProblem } from "../host/process/exec_problem.ts";
export type { ToolEnd } from "../host/process/run_tool.ts";
export type { RootShell, ScriptInput, ScriptResult } from "../host/process/root_shell.ts";
export {
  type DrbdOptions,
  type DrbdResource,
  drbdResourceOf,
  handlerToolsProblem,
  readDrbdOptions,
} from "./checks/readiness/drbd_handlers.ts";
export { ARCHITECTURE, type Architecture } from "../host/system/architecture.ts";
