/**
 * Access to the Linux host. This module makes system calls and takes no cluster decisions.
 *
 *     system/   libc, clocks, scheduling priority, signals, this process
 *     net/      sockets, interfaces, IP addresses, netlink, socket filters
 *     file/     whole-file reads and atomic writes
 *     facts/    host facts for the configuration checks
 *     process/  child processes: start, input, output, timeout, exit
 *
 * This file exports only what the commands use, because it loads before the daemon's first
 * heartbeat. The daemon imports the files of this module directly, so that it loads each one only
 * when it needs it.
 */
export {
  CHILD_PROCESS_PATH_DIRS,
  collectHostFacts,
  detectTerminal,
  hostname,
  type TerminalCapabilities,
} from "./facts/host.ts";
export { walkLocally } from "./facts/path.ts";
export { readStartCommand, type Shell } from "./facts/start_command.ts";
export type { RequiredMount, UnitStorage } from "./facts/unit_storage.ts";
export { isUpgradePending } from "./facts/pending_upgrade.ts";
export { type FileToWrite, writeFileDurably, writeFilesAtomically } from "./file/durable_file.ts";
export { matchesGlob } from "./file/glob.ts";
export {
  compareWithFileOnDisk,
  type FileOnDiskComparison,
  type FileToInstall,
  installFileAtomically,
} from "./file/installed_file.ts";
export {
  describeReadError,
  listDirectoryNames,
  NO_SUCH_FILE_MESSAGE,
  PERMISSION_DENIED_MESSAGE,
  readTextFileWithLossyDecoding,
  readTextOrBzip2,
} from "./file/text_file.ts";
export { acceptsTcpConnection, fetchUrlAsText } from "./net/client.ts";
export { createEditableTempFile, type EditableTempFile } from "./process/editor.ts";
export { diagnoseExecFailure } from "./process/exec_problem.ts";
export type { HostUtilityResult } from "./process/run_tool.ts";
export type {
  LoginOptions,
  RootShell,
  ShellScriptResult,
  ShellScriptStdin,
} from "./process/root_shell.ts";
export { ARCHITECTURE, type Architecture } from "./system/architecture.ts";
export { preventCoreDumps } from "./system/core_dumps.ts";
export { ignoreHangup, keepHangupIgnored } from "./system/hangup.ts";
export { runForParsing, type RunUtility } from "./system/utility.ts";
export {
  closedLinkPorts,
  findProcessTreeLazily,
  findUnitPortsLazily,
  openRootShell,
  readFirewalldRulesLazily,
  readUnitStorage,
  runFirewallCmdLazily,
  runHostUtilityLazily,
} from "./on_demand.ts";
export { findUnloaded, readWorkers, type Workers } from "./process/workers.ts";
export { leaveDirectory } from "./system/own_process.ts";
