/**
 * `deno task bench side-by-side [ROUNDS]` compares hb with keepalived, Heartbeat and Pacemaker.
 * They take turns within one run, so that the machine's load affects all equally. Each round
 * creates a new lab, moves the service off the active node, and then powers off the node that took
 * over.
 */
import {
  DemoLab,
  findProgram,
  type HbExecutableArgv,
  type LabHttpPoller,
  labNow,
  sleepMillis,
  until,
} from "../../src/cli/demo/lab/mod.ts";
import { BENCHMARK_VIRTUAL_IP, type Contender, CONTENDERS } from "./contenders.ts";
import { formatMedianAndRange } from "./table.ts";

const TIMEOUT = 60_000;
/**
 * The idle time in milliseconds before and after each fault or move. It ensures that the measured
 * downtime has no other cause.
 */
const QUIET = 2000;

export interface MoveAndCrashDowntime {
  readonly planned: number;
  readonly crash: number;
}

async function play(hb: HbExecutableArgv, { setUp }: Contender): Promise<MoveAndCrashDowntime> {
  const lab = await DemoLab.open({ hb, nodes: 2 });
  try {
    const running = await setUp(lab);
    const probe = lab.probe(BENCHMARK_VIRTUAL_IP);
    for (const node of lab.nodes) await running.start(node);
    const first = await awaitServingNode(probe);
    const [from, to] = first === "n1" ? [lab.node(1), lab.node(2)] : [lab.node(2), lab.node(1)];
    const planned = await measureTakeover(probe, to.name, () => running.handOver(from));
    await running.takeBack(from);
    await sleepMillis(2 * QUIET);
    const crash = await measureTakeover(probe, from.name, () => to.crash());
    return { planned, crash };
  } finally {
    await lab.close();
  }
}

/**
 * Waits until the HTTP client has had responses for `QUIET` milliseconds without an interruption.
 * Returns the name of the node that responded last.
 */
export const awaitServingNode = (probe: LabHttpPoller): Promise<string> =>
  until("one node serves", TIMEOUT, () => {
    const from = probe.last?.from ?? null;
    const isQuiet = (probe.answers.at(0)?.at ?? Infinity) < labNow() - QUIET &&
      probe.longestGap(labNow() - QUIET) < 200;
    return isQuiet ? from : null;
  });

export async function measureTakeover(
  probe: LabHttpPoller,
  then: string,
  event: () => Promise<unknown>,
): Promise<number> {
  const began = labNow();
  const done = event();
  await until(`${then} serves`, TIMEOUT, () => probe.firstFrom(then, began) !== null);
  await sleepMillis(QUIET);
  await done;
  return probe.longestGap(began);
}

/** Measures the downtime of hb and of the other cluster managers, and prints a table. */
export async function compareSideBySide(
  hb: HbExecutableArgv,
  rounds: number,
  note: (text: string) => void,
): Promise<void> {
  const found = new Map<Contender, MoveAndCrashDowntime[]>();
  for (const contender of CONTENDERS) {
    const { name, needs } = contender;
    if (needs === null || findProgram(needs) !== null) found.set(contender, []);
    else note(`${name}: skipped, because ${needs} is missing`);
  }
  for (let round = 1; round <= rounds; round += 1) {
    for (const [contender, gaps] of found) {
      note(`${contender.name}: ${round} of ${rounds}`);
      try {
        gaps.push(await play(hb, contender));
      } catch (cause) {
        note(`${contender.name}: ${(cause as Error).message}\n`);
      }
    }
  }
  note("");
  printDowntimes([...found].map(([{ name }, gaps]) => ({ name, gaps })), rounds);
}

export function printDowntimes(
  results: readonly { name: string; gaps: readonly MoveAndCrashDowntime[] }[],
  rounds: number,
): void {
  console.log("| median (least–most) | planned | crash |\n| --- | --- | --- |");
  for (const { name, gaps } of results) {
    const [planned, crash] = (["planned", "crash"] as const)
      .map((what) => formatMedianAndRange(gaps.map((one) => one[what]), rounds));
    console.log(`| ${name} | ${planned} | ${crash} |`);
  }
}
