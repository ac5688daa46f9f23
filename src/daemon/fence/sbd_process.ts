/**
 * Finds the sbd daemon in /proc. Its main process, the inquisitor, feeds the watchdog and has one
 * watcher process for each disk. Source of the titles: sbd-inquisitor.c and sbd-md.c of sbd 1.5.
 */
import { ok, refuse, type Result } from "../../base/mod.ts";

export interface SbdProcess {
  /** The watchdog's name in /sys/class/watchdog. */
  readonly watchdog: string;
  readonly watchers: readonly { readonly disk: string; readonly slot: number }[];
  /** Returns true if this sbd process is still running and still has the watchdog device open. */
  isArmed(): Promise<boolean>;
}

interface Process {
  readonly pid: string;
  readonly parent: string;
  readonly startedAt: string;
  readonly title: string;
}

export async function findRunningSbdDaemon(proc: string): Promise<Result<SbdProcess, string>> {
  const processes: Process[] = [];
  for await (const { name } of Deno.readDir(proc)) {
    const process = /^\d+$/.test(name) ? await readSbdProcess(proc, name) : null;
    if (process !== null) processes.push(process);
  }
  const inquisitors = processes.filter(({ title }) => title === "sbd: inquisitor");
  if (inquisitors.length === 0) {
    return refuse("sbd is not running; run: systemctl enable --now hb-sbd");
  }
  for (const { pid, startedAt } of inquisitors) {
    const watchdog = await openWatchdogOf(proc, pid);
    if (watchdog === null) continue;
    const titles = processes.filter(({ parent }) => parent === pid).map(({ title }) => title);
    if (titles.some((title) => /^sbd: watcher: (Pacemaker|Cluster)$/.test(title))) {
      return refuse("sbd runs with Pacemaker integration; use hb-sbd.service instead");
    }
    const watchers = titles.flatMap((title) => {
      const [, disk, slot] = /^sbd: watcher: (.+) - slot: (\d+)/.exec(title) ?? [];
      return disk === undefined ? [] : [{ disk, slot: Number(slot) }];
    });
    const isArmed = async (): Promise<boolean> =>
      (await readSbdProcess(proc, pid))?.startedAt === startedAt &&
      await openWatchdogOf(proc, pid).catch(() => null) === watchdog;
    return ok({ watchdog, watchers, isArmed });
  }
  return refuse("sbd runs without a watchdog; check SBD_WATCHDOG_DEV");
}

/**
 * Returns the process if it is sbd, or else null. The name is checked first, because reading the
 * command line of a hung process can block.
 */
async function readSbdProcess(proc: string, pid: string): Promise<Process | null> {
  const read = (file: string): Promise<string> =>
    Deno.readTextFile(`${proc}/${pid}/${file}`).catch(() => "");
  const { 1: name, 3: parent = "", 21: startedAt = "" } = (await read("stat")).split(" ");
  if (name !== "(sbd)") return null;
  return { pid, parent, startedAt, title: (await read("cmdline")).replaceAll("\0", " ").trim() };
}

async function openWatchdogOf(proc: string, pid: string): Promise<string | null> {
  for await (const { name } of Deno.readDir(`${proc}/${pid}/fd`)) {
    const file = await Deno.readLink(`${proc}/${pid}/fd/${name}`).catch(() => "");
    const number = /^\/dev\/watchdog(\d*)$/.exec(file)?.[1];
    if (number !== undefined) return `watchdog${number || 0}`;
  }
  return null;
}
