/**
 * The daemon's entry point. It first switches to real-time priority and, after a restart, may send
 * one heartbeat right away. Only then does it load the rest of the program (`start_daemon.ts`),
 * because loading is slow.
 */
import { type DaemonOptions, daemonPathsOf, mayHostStillRunResources } from "./paths.ts";
import { sendEarlyHeartbeat } from "./early_heartbeat.ts";
import { withOldReleaseStateAndRunDirs } from "./legacy_instance.ts";
import { daemonOptionsWithNodeName } from "./node_name.ts";
import { enableRealtimePriority, protectFromSwapAndOomKiller } from "../../host/system/realtime.ts";
import { DaemonSignals } from "../../host/system/signals.ts";
import { CrashLoopBackoff } from "../state/crash_loop.ts";

const printLater = (text: string): void =>
  void import("../log/log.ts").then(({ printError }) => printError(text));

/** Runs the daemon. @returns its exit status. */
export async function runDaemon(initialOptions: DaemonOptions): Promise<number> {
  // Switch to real-time priority before anything else. A restarted daemon must send a heartbeat
  // before its peers declare it dead.
  const refusal = enableRealtimePriority();
  const signals = new DaemonSignals();
  const isOldSystemd = Deno.env.has("HB_OLD_SYSTEMD");
  const located = await withOldReleaseStateAndRunDirs(
    initialOptions,
    daemonPathsOf(initialOptions),
    isOldSystemd,
    printLater,
  );
  const paths = daemonPathsOf(located);
  const options = daemonOptionsWithNodeName(located, paths);
  if (options.cleanup !== undefined && !mayHostStillRunResources(paths)) return 0;
  if (options.cleanup === "local") {
    const { stopResourcesLeftByCrashedDaemon } = await import("./stop_abandoned.ts");
    return await stopResourcesLeftByCrashedDaemon(options, paths) ? 0 : 1;
  }
  if (options.cleanup === "handover") signals.requestShutdown();
  const crashLoop = new CrashLoopBackoff(paths.runtime);
  const delay = crashLoop.begin();
  if (delay !== null) {
    const { delayStartAfterCrashes } = await import("./start_daemon.ts");
    const status = await delayStartAfterCrashes(delay, { options, paths, crashLoop, signals });
    if (status !== null) return status;
  }
  const earlyHeartbeat = sendEarlyHeartbeat(options, paths);
  const refusals = [...refusal === null ? [] : [refusal], ...protectFromSwapAndOomKiller()];
  const { startDaemon } = await import("./start_daemon.ts");
  return await startDaemon({ options, paths, crashLoop, signals, earlyHeartbeat, refusals });
}
