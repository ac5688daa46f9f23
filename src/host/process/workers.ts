/**
 * Reads a server's processes, which show when it last loaded its files.
 *
 * nginx, httpd and HAProxy have a *master* that starts new *workers* for each configuration that it
 * accepts. Their reload command only sends a signal, so its exit status shows nothing.
 */
import { basename } from "node:path";
import { shellProgram } from "../../base/mod.ts";
import { type AgentRef, type KnownProgram, knownProgramsOf } from "../../model/mod.ts";
import type { RunUtility } from "../system/utility.ts";
import SCRIPT from "./workers.sh" with { type: "text" };

/** USER_HZ, which is the same on all supported processors. */
const TICKS_PER_SECOND = 100;
const SIGUSR2_BIT = 1 << 11;
const MAX_OUTPUT = 1024 * 1024;

interface Process {
  readonly pid: number;
  /** Seconds since 1970. */
  readonly started: number;
  /** The kernel function in which it sleeps; see proc_pid_wchan(5). */
  readonly channel: string;
}

export interface Workers {
  /** Changes when systemd starts the unit again. */
  readonly invocation: string;
  readonly master: Process;
  /** The master waits for its next signal. nginx and HAProxy block those while they read files. */
  readonly isIdle: boolean;
  readonly workers: readonly Process[];
  /** Undefined unless hb knows that a reload replaces the workers. */
  readonly pool: KnownProgram["pool"];
}

export async function readWorkers(
  agent: AgentRef,
  run: RunUtility,
): Promise<Workers | "stopped" | "unknown"> {
  if (agent.class !== "systemd") return "unknown";
  const { status, output } = await run(["sh", "-c", shellProgram(SCRIPT), agent.type], MAX_OUTPUT);
  if (status !== 0) return "unknown";
  const [head = [], ...rows] = output.split("\n").map((line) => line.split(" "));
  const [invocation = "", now, uptime, blocked = "", executable = ""] = head;
  const [master, ...workers] = rows.map(([pid, ticks, channel = ""]): Process => ({
    pid: Number(pid),
    started: Number(now) - Number(uptime) + Number(ticks) / TICKS_PER_SECOND,
    channel,
  }));
  if (master === undefined) return "stopped";
  // The executable decides, because a unit with the name nginx may run a container.
  const pool = workers.length === 0 ? undefined : knownProgramsOf(basename(executable))[0]?.pool;
  const isIdle = (parseInt(blocked.slice(-4), 16) & SIGUSR2_BIT) === 0;
  return { invocation, master, isIdle, workers, pool };
}

type Certainty = "possibly" | "certainly";

/**
 * Returns the time after which a change is possibly, or certainly, not loaded. Null if there is none:
 * without workers, a reload leaves no trace.
 */
export function loadTimeOf(
  { master, workers, pool }: Workers,
  certainty: Certainty,
): number | null {
  const starts = workers.map(({ started }) => started);
  if (pool === undefined) return certainty === "possibly" ? master.started : null;
  return pool === "fixed" || certainty === "certainly" ? Math.max(...starts) : Math.min(...starts);
}

/** Returns the bounds of the last load. They are null if the server is stopped or shows none. */
export async function readLoadTimes(
  agent: AgentRef,
  run: RunUtility,
): Promise<readonly [earliest: number | null, latest: number | null]> {
  const server = await readWorkers(agent, run);
  return typeof server === "string" || server.pool === undefined
    ? [null, null]
    : [loadTimeOf(server, "possibly"), loadTimeOf(server, "certainly")];
}

/**
 * Returns the paths that have changed since the server last loaded its files, or null if that is
 * unknown. It compares the inode's change time, because `mv` and `cp -p` keep the modification time.
 * @param scope `trees` also searches below the paths, and follows links.
 */
export async function findUnloaded(
  agent: AgentRef,
  paths: readonly string[],
  scope: "entries" | "trees",
  run: RunUtility,
  certainty: Certainty = "possibly",
): Promise<readonly string[] | null> {
  const server = await readWorkers(agent, run);
  const time = typeof server === "string" ? null : loadTimeOf(server, certainty);
  if (time === null) return null;
  const where = scope === "trees" ? ["-L", ...paths] : [...paths, "-maxdepth", "0"];
  const since = `@${time.toFixed(2)}`;
  // find exits with status 1 for a path that is missing.
  const { status, output } = await run(["find", ...where, "-newerct", since], MAX_OUTPUT);
  return status > 1 ? null : output.split("\n").filter((line) => line.startsWith("/"));
}
