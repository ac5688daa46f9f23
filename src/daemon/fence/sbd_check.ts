/** Checks that a poison pill from a fence device would reset this host in time. */
import { ok, refuse, type Result } from "../../base/mod.ts";
import {
  type FenceDeviceConfig,
  type Millis,
  type NodeName,
  sbdDiskPathsOf,
} from "../../model/mod.ts";
import { readTextFileWithLossyDecoding } from "../../host/file/text_file.ts";
import { runProgram } from "../../host/process/program.ts";
import { findRunningSbdDaemon, type SbdProcess } from "./sbd_process.ts";

const COMMAND_TIMEOUT: Millis = 20_000;
/**
 * sbd's default I/O timeout, in seconds. After a disk hangs, sbd keeps feeding the watchdog for
 * this long.
 */
const IO_TIMEOUT = 3;

/**
 * Checks that this host's sbd daemon would react in time to a poison pill from the fence device.
 * Returns the sbd process on success, or a description of the problem. Never rejects.
 * @param root a prefix for system paths such as /proc.
 */
export async function checkSbd(
  device: FenceDeviceConfig,
  node: NodeName,
  root = "",
): Promise<Result<SbdProcess, string>> {
  try {
    const daemon = await findRunningSbdDaemon(`${root}/proc`);
    if (!daemon.ok) return daemon;
    const problem = await compareDisks(device, daemon.value, root) ??
      await checkHeaders(device, node, daemon.value, root);
    return problem === null ? daemon : refuse(problem);
  } catch (error) {
    return refuse(`cannot inspect sbd: ${(error as Error).message}`);
  }
}

/**
 * Checks that the fence agent and the sbd daemon use exactly the same disks. The agent writes the
 * poison pill to a majority of its disks, and sbd reads a majority of its own. With different
 * disks, sbd could miss the pill.
 */
async function compareDisks(
  device: FenceDeviceConfig,
  { watchers }: SbdProcess,
  root: string,
): Promise<string | null> {
  const named = sbdDiskPathsOf(device);
  const written = named.length > 0 || device.agent.kind === "fence"
    ? named
    : await defaultDisks(root);
  if (written.length === 0) return "the fence device names no disk in params";
  const watched = watchers.map(({ disk }) => disk);
  const resolve = async (disks: readonly string[]): Promise<string> =>
    (await Promise.all(disks.map((disk) => Deno.realPath(disk).catch(() => disk)))).sort().join();
  return await resolve(written) === await resolve(watched)
    ? null
    : `sbd watches ${watched.join(", ") || "no disk"} instead of ${written.join(", ")}`;
}

/** Without parameters, external/sbd uses the disks in sbd's own configuration. */
async function defaultDisks(root: string): Promise<readonly string[]> {
  const read = (folder: string): Promise<Result<string, string>> =>
    readTextFileWithLossyDecoding(`${root}/etc/${folder}/sbd`, 1);
  const text = await read("sysconfig").then((first) => first.ok ? first : read("default"));
  if (!text.ok) throw new Error(`cannot read /etc/sysconfig/sbd or /etc/default/sbd`);
  const value = [...text.value.matchAll(/^[ \t]*SBD_DEVICE=([^#\n]*)/gm)].at(-1)?.[1];
  return value?.match(/[^\s;"']+/g) ?? [];
}

async function checkHeaders(
  device: FenceDeviceConfig,
  node: NodeName,
  { watchers, watchdog }: SbdProcess,
  root: string,
): Promise<string | null> {
  const program = device.params["sbd_path"] ?? `${root}/usr/sbin/sbd`;
  const target = device.targets[node] ?? node;
  // Kernels without CONFIG_WATCHDOG_SYSFS do not show the timeout that the driver has set.
  const driverTimeout = await Deno.readTextFile(`${root}/sys/class/watchdog/${watchdog}/timeout`)
    .then(Number, () => null);
  for (const { disk, slot } of watchers) {
    const slots = await query(program, disk, "list");
    if (!slots.ok) return slots.problem;
    const owner = new RegExp(`^${slot}\\t(\\S+)`, "m").exec(slots.value)?.[1] ?? "";
    if (owner.toLowerCase() !== target.toLowerCase()) {
      return `sbd reads the slot "${owner}", not "${target}"; set SBD_OPTS="-n ${target}"`;
    }
    const header = await query(program, disk, "dump");
    const problem = header.ok ? checkTimeouts(device, header.value, driverTimeout) : header.problem;
    if (problem !== null) return problem;
  }
  return null;
}

function checkTimeouts(
  { timeout, params }: FenceDeviceConfig,
  header: string,
  driverTimeout: number | null,
): string | null {
  const seconds = (name: string): number =>
    Number(new RegExp(`^Timeout \\(${name}\\) *: (\\d+)`, "m").exec(header)?.[1]);
  const msgwait = seconds("msgwait");
  const reset = (driverTimeout ?? seconds("watchdog")) + seconds("loop") + IO_TIMEOUT;
  if (Number.isNaN(msgwait + reset)) return "sbd dump did not print the disk's timeouts";
  if (msgwait < reset) {
    return `msgwait is ${msgwait} s, but a watchdog reset can take ${reset} s; recreate the disk ` +
      "with a longer msgwait";
  }
  const limits = {
    timeout: timeout / 1000,
    power_timeout: Number(params["power_timeout"]) || Infinity,
  };
  const short = Object.entries(limits).find(([, limit]) => limit <= msgwait);
  return short === undefined
    ? null
    : `the fence device's ${short[0]} (${short[1]} s) must be longer than msgwait (${msgwait} s)`;
}

async function query(
  program: string,
  disk: string,
  command: "list" | "dump",
): Promise<Result<string, string>> {
  const outcome = await runProgram(
    { programs: [program], args: ["-d", disk, command], env: {} },
    { timeout: COMMAND_TIMEOUT, keep: "stdout", keptBytes: 64 * 1024 },
  );
  if (outcome.kind === "notSpawned") return refuse(outcome.why);
  return outcome.kind === "exited" && outcome.status === 0
    ? ok(outcome.output)
    : refuse(`cannot read the disk; check: sbd -d ${disk} ${command}`);
}
