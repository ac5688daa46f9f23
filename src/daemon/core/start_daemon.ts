/** Starts the daemon: opens its files and state, or reports why it cannot run. */
import { describeBug, ok, refuse, type Result } from "../../base/mod.ts";
import { findStandIn } from "../../engine/node/mod.ts";
import { makeAgentDirectories } from "../agent/tools.ts";
import { wallNow } from "../../host/system/clock.ts";
import {
  loadConfigText,
  type LoadedConfigAndKeys,
  readConfigAndKeysAtStartup,
} from "./cluster_files.ts";
import { Daemon, EXIT_INTERNAL_ERROR, type StandIn } from "./daemon.ts";
import {
  absolutePath,
  type DaemonOptions,
  type DaemonPaths,
  mayHostStillRunResources,
} from "./paths.ts";
import type { DaemonStateAfterEarlyHeartbeat } from "./early_heartbeat.ts";
import { findFormerManager } from "./former_manager.ts";
import { HangWatchdog } from "./hang_watchdog.ts";
import { formerNodeOf, readHardware, saveMachine } from "./machine.ts";
import { saveNodeName } from "./node_name.ts";
import { reapInheritedChildren } from "../../host/process/child.ts";
import { loadHeartbeat3Identity } from "../state/heartbeat_files.ts";
import type { CrashLoopBackoff, CrashLoopDelay } from "../state/crash_loop.ts";
import {
  type OpenedStateDirectory,
  openStateDirectory,
  readPreviousDaemonState,
} from "../state/state.ts";
import type { DaemonSignals } from "../../host/system/signals.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { printError } from "../log/log.ts";
import { stopResourcesLeftByCrashedDaemon } from "./stop_abandoned.ts";

const BAD_CONFIGURATION = 78;
const START_FAILED = 1;

export interface DaemonStartContext {
  readonly options: DaemonOptions;
  readonly paths: DaemonPaths;
  readonly crashLoop: CrashLoopBackoff;
  readonly signals: DaemonSignals;
  /**
   * The state left by the early heartbeat, which the daemon sends at startup before it has loaded
   * all its code. Null if no early heartbeat was sent.
   */
  readonly earlyHeartbeat: DaemonStateAfterEarlyHeartbeat | null;
  /**
   * A warning for each process setting that the operating system refused, such as real-time
   * priority.
   */
  readonly refusals: readonly string[];
}

interface StartFailure {
  readonly problems: readonly string[];
  readonly status: number;
}

/**
 * Delays the daemon's start after repeated crashes. It stops the local resources, because the peers
 * may take over during the delay.
 * @returns the exit status if a shutdown was requested, else null.
 */
export async function delayStartAfterCrashes(
  { wait, text }: CrashLoopDelay,
  { options, paths, crashLoop, signals }: Omit<DaemonStartContext, "earlyHeartbeat" | "refusals">,
): Promise<number | null> {
  printError(text);
  const [isStopped, isShutDown] = await Promise.all([
    stopResourcesLeftByCrashedDaemon(options, paths),
    awaitWithTimeout(wait, signals.shutdown),
  ]);
  if (!isShutDown) return null;
  crashLoop.forget();
  return isStopped ? 0 : START_FAILED;
}

/** Runs the daemon. @returns its exit status. */
export async function startDaemon(given: DaemonStartContext): Promise<number> {
  const { paths, earlyHeartbeat } = given;
  reapInheritedChildren();
  const hangWatchdog = new HangWatchdog(paths.runtime);
  const { options, files } = await readFilesAsNode(given.options, paths);
  const context = { ...given, options };
  if (!files.ok) {
    earlyHeartbeat?.unlock();
    return await refuseStart({ problems: files.problem, status: BAD_CONFIGURATION }, context);
  }
  const former = await findManagerAtMigration(files.value, paths);
  if (former !== null) {
    earlyHeartbeat?.unlock();
    return await refuseStart({ problems: [former], status: BAD_CONFIGURATION }, context);
  }
  const state = await openStateDirectory(paths.state, wallNow(), earlyHeartbeat, paths.copies);
  if (!state.ok) {
    return await refuseStart({ problems: [state.problem], status: START_FAILED }, context);
  }
  const daemon = await launch(context, files.value, state.value, hangWatchdog);
  if (daemon.ok) return await daemon.value.ended;
  state.value.store.abandon();
  return await refuseStart(daemon.problem, context);
}

/** If the host's name is no node of the file, this machine's former name may be one. */
async function readFilesAsNode(options: DaemonOptions, { state }: DaemonPaths): Promise<{
  readonly options: DaemonOptions;
  readonly files: Result<LoadedConfigAndKeys, readonly string[]>;
}> {
  const files = await readConfigAndKeysAtStartup(options);
  if (files.ok || !options.isNamedByHost) return { options, files };
  const node = await formerNodeOf(state, await readHardware());
  if (node === null || node === options.node) return { options, files };
  const former = { ...options, node };
  const retried = await readConfigAndKeysAtStartup(former);
  return retried.ok ? { options: former, files: retried } : { options, files };
}

async function findManagerAtMigration(
  { config, self }: LoadedConfigAndKeys,
  paths: DaemonPaths,
): Promise<string | null> {
  if (mayHostStillRunResources(paths)) return null;
  const { saved } = await readPreviousDaemonState(paths.state, paths.copies);
  return saved === null ? await findFormerManager(config, self) : null;
}

async function launch(
  { options, paths, crashLoop, signals, earlyHeartbeat, refusals }: DaemonStartContext,
  files: LoadedConfigAndKeys,
  state: OpenedStateDirectory,
  hangWatchdog: HangWatchdog,
): Promise<Result<Daemon, StartFailure>> {
  const fail = (problem: string, status: number) => refuse({ problems: [problem], status });
  const tools = makeAgentDirectories({ ...paths, socket: absolutePath(paths.socket) });
  if (!tools.ok) return fail(tools.problem, START_FAILED);
  const { heartbeat: config } = files.config;
  const heartbeat = config && await loadHeartbeat3Identity(config, paths.state, wallNow());
  if (heartbeat?.ok === false) return fail(heartbeat.problem, BAD_CONFIGURATION);
  // In Heartbeat 3 mode, ignore any state that this node saved while it was in a native hb cluster.
  const opened = heartbeat === null ? state : { ...state, saved: null, config: null };
  const heartbeat3Identity = heartbeat?.value ?? null;
  const standIn = await loadStandIn(files, opened, options);
  let daemon: Daemon;
  try {
    daemon = new Daemon(
      options,
      paths,
      files,
      standIn?.ok ? standIn.value : null,
      opened,
      crashLoop,
      hangWatchdog,
      signals,
      earlyHeartbeat,
      heartbeat3Identity,
    );
  } catch (error) {
    return fail(
      `Cannot start because of a bug in hb: ${describeBug(error)}; please report it`,
      EXIT_INTERNAL_ERROR,
    );
  }
  const warnings = [
    ...files.warnings,
    ...state.problems,
    ...refusals,
    ...tools.value,
    ...saveNodeName(options, paths),
  ];
  const problem = await daemon.start(warnings, standIn);
  if (problem !== null) return fail(problem, START_FAILED);
  if (options.isNamedByHost) {
    void readHardware().then((found) => saveMachine(paths.state, files.config, files.self, found));
  }
  return ok(daemon);
}

async function loadStandIn(
  files: LoadedConfigAndKeys,
  { saved }: OpenedStateDirectory,
  options: DaemonOptions,
): Promise<Result<StandIn, string> | null> {
  const found = findStandIn(files, saved);
  if (found === null) return null;
  const loaded = await loadConfigText(found.text, options, "activation");
  return loaded.ok ? ok({ ...found, config: loaded.value.config }) : loaded;
}

async function refuseStart(
  { problems, status }: StartFailure,
  { options, paths, crashLoop }: DaemonStartContext,
): Promise<number> {
  problems.forEach(printError);
  crashLoop.note(problems[0] ?? "");
  await stopResourcesLeftByCrashedDaemon(options, paths);
  // After a configuration error, systemd does not restart the daemon (RestartPreventExitStatus).
  // Reset the crash count, so that the next manual start is not delayed.
  if (status === BAD_CONFIGURATION) crashLoop.forget();
  return status;
}
