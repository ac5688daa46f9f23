/**
 * Decides whether the daemon can restart without stopping its resources. The old daemon then exits
 * without any cleanup of resources, as if it had been killed. The new daemon must be running before
 * the peers declare the node dead. There are two kinds of restart:
 *
 * - With `systemctl reload hb` after an update, this process executes the new binary.
 * - With `systemctl restart hb`, systemd ends this process and starts a new one, which takes
 *   longer. systemd sends SIGTERM for both a stop and a restart, so hb reads systemd's job list to
 *   distinguish them.
 */
import { isDeepStrictEqual } from "node:util";
import { reasonToRefuseLiveConfigChange } from "../../config/mod.ts";
import {
  type ClusterConfig,
  formatMillis,
  type InheritedLease,
  isTwoNodeSurvivorLease,
  type Millis,
} from "../../model/mod.ts";
import { ownExecutablePath } from "../../host/system/own_process.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import { fileFingerprintOf } from "../../host/file/stat.ts";
import { runHostUtility } from "../../host/process/run_tool.ts";
import { readConfigAndKeys, readConfigAndKeysAtStartup } from "./cluster_files.ts";
import { isUnitRestarting } from "./own_unit.ts";
import { absolutePath, type DaemonOptions } from "./paths.ts";

/**
 * The minimum deadtime for restarting the daemon without stopping resources. A restart suspends
 * heartbeats for 0.3 to 0.6 s, and for longer on a busy host.
 */
const MIN_FOR_RESTART: Millis = 2000;

/**
 * The minimum deadtime for restarting the daemon without stopping resources if a watchdog is
 * configured. With a shorter deadtime, the watchdog timeout is only 1 s and could expire during the
 * restart.
 */
const MIN_WITH_WATCHDOG: Millis = 3000;

/**
 * The minimum deadtime at which the daemon may execute an upgraded binary without stopping
 * resources. The daemon sends no heartbeats for 100 to 200 ms during that restart (measured).
 */
const MIN_DEADTIME_FOR_REEXEC: Millis = 600;

const PROGRAM = ownExecutablePath();
/** The executable's metadata at startup, for detecting an update. */
const INITIAL_PROGRAM_MARK = fileFingerprintOf(PROGRAM);

/**
 * The timeout for running `hb check`, which can be slow because it queries the agents. This timeout
 * plus the wait for disk writes must stay below systemd's reload timeout of 60 s.
 */
const CHECK_WITHIN: Millis = 40_000;
/**
 * The number of bytes kept from the end of the output of `hb check`. The limit is large because the
 * errors are at the beginning of the output.
 */
const CHECK_OUTPUT_BYTES = 16_384;
const WRITES_WITHIN: Millis = 5000;

/**
 * Checks whether resources can keep running while systemd restarts this daemon.
 * @returns null if systemd is not restarting the daemon, `{ why: null }` if resources can keep
 * running, or else the reason in `why`.
 */
export async function checkResourcesSurviveDaemonRestart(
  options: DaemonOptions,
  config: ClusterConfig,
  lease: InheritedLease | null,
): Promise<{ readonly why: string | null } | null> {
  const minDeadtime = config.watchdog === null ? MIN_FOR_RESTART : MIN_WITH_WATCHDOG;
  return await isUnitRestarting()
    ? { why: await whyNotResumed(options, config, lease, minDeadtime) }
    : null;
}

/**
 * Checks whether resources can keep running while the daemon executes its upgraded binary.
 * @returns null if the binary has not been replaced, `{ why: null }` if resources can keep running,
 * or else the reason in `why`.
 */
export async function checkResourcesSurviveReexec(
  options: DaemonOptions,
  config: ClusterConfig,
  lease: InheritedLease | null,
): Promise<{ readonly why: string | null } | null> {
  return isReplaced()
    ? { why: await whyNotResumed(options, config, lease, MIN_DEADTIME_FOR_REEXEC) }
    : null;
}

/**
 * Waits for pending disk writes before the daemon restarts. A thread that is blocked on a disk
 * would delay the exec or exit, and the node would send no heartbeats during that delay.
 * @returns null if the writes have finished, or else the reason why the daemon must not restart.
 */
export async function awaitPendingDiskWrites(
  writes: readonly Promise<void>[],
): Promise<string | null> {
  if (await awaitWithTimeout(WRITES_WITHIN, Promise.all(writes)) !== null) return null;
  return `a write to the state directory or log file did not finish in ${
    formatMillis(WRITES_WITHIN)
  }`;
}

const isReplaced = (): boolean =>
  !isDeepStrictEqual(fileFingerprintOf(PROGRAM), INITIAL_PROGRAM_MARK);

async function whyNotResumed(
  options: DaemonOptions,
  config: ClusterConfig,
  lease: InheritedLease | null,
  minDeadtime: Millis,
): Promise<string | null> {
  const { deadtime, heartbeat, nodes, watchdog } = config;
  if (heartbeat !== null) return "this node is a member of a Heartbeat cluster";
  // A restart must normally finish before the peers declare this node dead. There is no such limit
  // if the node can keep its lease without any peer, as in a single-node cluster. A watchdog still
  // limits the restart time.
  const needsNoPeer = nodes.length === 1 || isTwoNodeSurvivorLease(lease) ||
    lease?.proxyFor !== undefined;
  const hasNoDeadline = watchdog === null && needsNoPeer;
  if (deadtime < minDeadtime && !hasNoDeadline) {
    return `deadtime is shorter than ${formatMillis(minDeadtime)}`;
  }
  const installed = await readConfigAndKeys(options.config, options.node, "start");
  // If cluster.toml has a change that a running cluster cannot apply, resources must be stopped.
  // Such a change takes effect only after a clean shutdown.
  const conflict = installed.ok
    ? reasonToRefuseLiveConfigChange(config, installed.value.config)
    : null;
  if (conflict !== null) return conflict;
  const files = installed.ok ? installed : await readConfigAndKeysAtStartup(options);
  if (!files.ok) return files.problem[0] ?? "the configuration is invalid";
  if (!isReplaced()) return null;
  // Run `hb check` with the upgraded executable, because that version may not support every key in
  // cluster.toml. All released versions of hb accept these arguments.
  const { status, output } = await runHostUtility(
    [PROGRAM, "check", "--node", files.value.self, absolutePath(options.config)],
    CHECK_WITHIN,
    CHECK_OUTPUT_BYTES,
  );
  if (status === 0) return null;
  return `${PROGRAM} check ${options.config} exited with status ${status}: ${output}`;
}
