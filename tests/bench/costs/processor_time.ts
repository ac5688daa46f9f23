/** Measures processor time in seconds, which a busy machine changes less than the duration. */
import { labNow, runLabCommand, sleepMillis } from "../../../src/cli/demo/lab/mod.ts";

const ROUNDS = 3;
/** No further round begins after this many seconds, so that a slow executable ends in time. */
const BUDGET = 4;
/** The daemons are still at work when a command ends. */
const AFTERMATH = 300;
const IDLE_SAMPLE = 2000;

/** Returns the least cost of a few rounds, because other programs only add to it. */
export async function leastOf(measure: (round: number) => Promise<number>): Promise<number> {
  const costs: number[] = [];
  for (let spent = 0; costs.length < ROUNDS && spent < BUDGET; spent += costs.at(-1)!) {
    costs.push(await measure(costs.length));
  }
  return Math.min(...costs);
}

/** Includes the command's children. @throws if its exit status is above `maxStatus`. */
export async function commandCost(argv: readonly string[], maxStatus = 0): Promise<number> {
  const script = 'TIMEFORMAT="%3U %3S"; time "$@" >/dev/null';
  const { code, output } = await runLabCommand([
    "env",
    "LC_ALL=C",
    "bash",
    "-c",
    script,
    "",
    ...argv,
  ]);
  const times = /([\d.]+) ([\d.]+)\n$/.exec(output);
  if (code > maxStatus || times === null) {
    throw new Error(`Cannot measure ${argv.join(" ")}: status ${code}: ${output.slice(-2000)}`);
  }
  return Number(times[1]) + Number(times[2]);
}

/** Measures what an operation adds to the idle cost of some daemons, without their agents. */
export class DaemonMeter {
  private constructor(
    private readonly pids: readonly number[],
    private readonly idleRate: number,
  ) {}

  static async calibrate(pids: readonly number[]): Promise<DaemonMeter> {
    const [began, before] = [labNow(), usedBy(pids)];
    await sleepMillis(IDLE_SAMPLE);
    return new DaemonMeter(pids, (usedBy(pids) - before) / (labNow() - began));
  }

  /** Adds the daemons' share to the cost that `run` returns. */
  async including(run: () => Promise<number>): Promise<number> {
    const [began, before] = [labNow(), usedBy(this.pids)];
    const own = await run();
    await sleepMillis(AFTERMATH);
    return own + Math.max(0, usedBy(this.pids) - before - this.idleRate * (labNow() - began));
  }
}

/** Reads the main threads' schedstat, because /proc/PID/stat counts only in steps of 10 ms. */
const usedBy = (pids: readonly number[]): number =>
  pids.reduce((sum, pid) => sum + parseInt(Deno.readTextFileSync(`/proc/${pid}/schedstat`)), 0) /
  1e9;
