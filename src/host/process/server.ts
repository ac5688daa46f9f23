/** Finds the process behind a TCP port, and whether it waits for its clients. */
import { readTextSync } from "../file/text_file.ts";
import { runHostUtility } from "./run_tool.ts";
import type { RunUtility } from "../system/utility.ts";
import { findSocketHolders, readListeningSockets } from "../net/listeners.ts";

export interface Server {
  /** A worker, if the server has any. */
  readonly pid: number;
  /** The TCP ports on which it listens. */
  readonly ports: readonly number[];
}

const MAX_PORTS = 200;
const MAX_THREADS = 200;

const run: RunUtility = (argv, keptBytes) => runHostUtility(argv, 10_000, keptBytes);

export async function findServer(port: number): Promise<Server | null> {
  const all = await readListeningSockets(run);
  const sockets = all.ok ? all.value.filter(({ protocol }) => protocol === "tcp") : [];
  const holders = await findSocketHolders(sockets, run);
  if (!holders.ok) return null;
  // systemd holds the sockets of many services.
  const pidsOf = ({ inode }: { inode: string }): readonly number[] =>
    holders.value.get(inode)?.map(({ pid }) => pid).filter((pid) => pid > 1) ?? [];
  const pid = sockets.filter((one) => one.port === port).flatMap(pidsOf).at(-1);
  if (pid === undefined) return null;
  const ports = sockets.filter((one) => pidsOf(one).includes(pid)).map((one) => one.port);
  return { pid, ports: [...new Set([port, ...ports])].slice(0, MAX_PORTS) };
}

/** The kernel's functions in which a thread sleeps until a socket has input. */
const INPUT_WAIT = /poll|select|sk_wait_data|wait_woken/;

/** True if a thread of the process waits for input. Source: proc_pid_wchan(5). */
export function awaitsInput(pid: number): boolean {
  try {
    return Deno.readDirSync(`/proc/${pid}/task`).take(MAX_THREADS).some(({ name }) => {
      const place = readTextSync(`/proc/${pid}/task/${name}/wchan`);
      return place.ok && INPUT_WAIT.test(place.value);
    });
  } catch {
    return false;
  }
}

const DESCRIPTOR_SAMPLE = 16;

/** Returns the process's limit on file descriptors if it has reached that, and otherwise null. */
export function exhaustedLimitOf(pid: number): number | null {
  const limits = readTextSync(`/proc/${pid}/limits`);
  const limit = Number(limits.ok ? /^Max open files +(\d+)/m.exec(limits.value)?.[1] : NaN);
  if (!(limit > 0)) return null;
  try {
    // Listing a million descriptors would stall the daemon. The kernel assigns the highest last.
    for (let step = 1; step <= DESCRIPTOR_SAMPLE; step++) {
      Deno.lstatSync(`/proc/${pid}/fd/${Math.ceil(limit * step / DESCRIPTOR_SAMPLE) - 1}`);
    }
    return limit;
  } catch {
    return null;
  }
}
