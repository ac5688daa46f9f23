/**
 * The daemon begins anew, and what runs here need not stop for it: it ends as if it were killed, and its next
 * life is back before the peers miss it.
 *
 * - `systemctl reload hb` after an update: this very process becomes the new executable.
 * - `systemctl restart hb`: systemd ends this process and starts another one, which takes longer. It sends
 *   SIGTERM for a stop and for a restart alike; only its list of jobs tells which it is.
 */
import { problemOf } from "../../config/mod.ts";
import {
  type ClusterConfig,
  formatMillis,
  isSurvivorLease,
  type LeaseLeft,
  type Millis,
} from "../../model/mod.ts";
import { ownProgram } from "../../host/system/own_process.ts";
import { within } from "../../host/system/time_limit.ts";
import { markOf } from "../../host/file/stat.ts";
import { runTool } from "../../host/process/run_tool.ts";
import { readClusterFiles, readFilesForStart } from "./cluster_files.ts";
import { type DaemonOptions, fromRoot } from "./paths.ts";

/** A restart suspends heartbeats for 0.3 to 0.6 s, and for longer on a busy host. */
const MIN_FOR_RESTART: Millis = 2000;

/** A shorter deadtime implies a watchdog timeout of 1 s, which could expire during the restart. */
const MIN_WITH_WATCHDOG: Millis = 3000;

/** Measured: in the same process it is heard after 0.1 to 0.2 s. */
const MIN_DEADTIME_FOR_REEXEC: Millis = 600;

const PROGRAM = ownProgram();
/** Before any update. */
const BEGAN_AS = JSON.stringify(markOf(PROGRAM));

/** A systemd that does not answer is no reason to stay. */
const ANSWER_WITHIN: Millis = 5000;

/** `hb check` queries the agents. With the wait for writes, this fits systemd's 60 s for a reload. */
const CHECK_WITHIN: Millis = 40_000;
/** The errors come first, and a longer output loses its beginning. */
const CHECK_OUTPUT_BYTES = 16_384;
const WRITES_WITHIN: Millis = 5000;

/**
 * Null: systemd does not start this daemon again once it has ended. `why`: what keeps the next life from
 * going on where this one ends; null: nothing does.
 */
export async function restartOf(
  options: DaemonOptions,
  config: ClusterConfig,
  lease: LeaseLeft | null,
): Promise<{ readonly why: string | null } | null> {
  const shortest = config.watchdog === null ? MIN_FOR_RESTART : MIN_WITH_WATCHDOG;
  return await isRestarting()
    ? { why: await whyNotResumed(options, config, lease, shortest) }
    : null;
}

/** As `restartOf`, for another executable that has come into the place of this one. Null: none has. */
export async function updateOf(
  options: DaemonOptions,
  config: ClusterConfig,
  lease: LeaseLeft | null,
): Promise<{ readonly why: string | null } | null> {
  return isReplaced()
    ? { why: await whyNotResumed(options, config, lease, MIN_DEADTIME_FOR_REEXEC) }
    : null;
}

/**
 * Waits for writes in progress. The kernel completes neither an exec nor an exit while a thread is
 * blocked on a disk, and the node would send no heartbeats meanwhile.
 * @returns null, or the reason why this process must keep running.
 */
export async function awaitWrites(writes: readonly Promise<void>[]): Promise<string | null> {
  if (await within(WRITES_WITHIN, Promise.all(writes)) !== null) return null;
  return `a write to the state directory or log file did not finish in ${
    formatMillis(WRITES_WITHIN)
  }`;
}

const isReplaced = (): boolean => JSON.stringify(markOf(PROGRAM)) !== BEGAN_AS;

async function isRestarting(): Promise<boolean> {
  if (Deno.env.get("NOTIFY_SOCKET") === undefined) return false;
  const [unit] = /[^/\n]+\.service$/m.exec(Deno.readTextFileSync("/proc/self/cgroup")) ?? [];
  if (unit === undefined) return false;
  const { output } = await runTool(
    ["systemctl", "list-jobs", "--no-legend", unit],
    ANSWER_WITHIN,
  );
  return / restart /.test(output);
}

async function whyNotResumed(
  options: DaemonOptions,
  config: ClusterConfig,
  lease: LeaseLeft | null,
  shortest: Millis,
): Promise<string | null> {
  const { deadtime, heartbeat, nodes, watchdog } = config;
  if (heartbeat !== null) return "this node is a member of a Heartbeat cluster";
  // Without a peer, only a watchdog limits the time for a restart.
  const needsNoPeer = nodes.length === 1 || isSurvivorLease(lease) || lease?.proxyFor !== undefined;
  const isUnhurried = watchdog === null && needsNoPeer;
  if (deadtime < shortest && !isUnhurried) {
    return `deadtime is shorter than ${formatMillis(shortest)}`;
  }
  const installed = await readClusterFiles(options.config, options.node, "start");
  // Such a change takes effect only after a clean shutdown.
  const conflict = installed.ok ? problemOf(config, installed.value.config) : null;
  if (conflict !== null) return conflict;
  const files = installed.ok ? installed : await readFilesForStart(options);
  if (!files.ok) return files.problem[0] ?? "the configuration is invalid";
  if (!isReplaced()) return null;
  // Another version may not support every key. All released versions have this command line.
  const { status, output } = await runTool(
    [PROGRAM, "check", "--node", files.value.self, fromRoot(options.config)],
    CHECK_WITHIN,
    CHECK_OUTPUT_BYTES,
  );
  if (status === 0) return null;
  return `${PROGRAM} check ${options.config} exited with status ${status}: ${output}`;
}
