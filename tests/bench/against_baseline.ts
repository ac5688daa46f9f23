/**
 * `deno task bench baseline EXECUTABLE [ROUNDS]` compares the downtime that a client sees with two
 * builds of hb. It runs the README's two-node nginx cluster on test hosts. The builds run
 * alternately, so that load on the machine affects both equally.
 */
import type { HbExecutableArgv } from "../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../tools/command.ts";
import { GROUP_NAME, SERVICE_ADDRESS } from "../system/e2e/scenario.ts";
import { awaitBothReportActive, setUpWebCluster } from "../system/hosts/host_scenario.ts";
import { type BootedHost, bootProblem } from "../support/lab/booted_host.ts";
import { BootedLab } from "../support/lab/booted_lab.ts";
import {
  awaitServingNode,
  measureTakeover,
  type MoveAndCrashDowntime,
  printDowntimes,
} from "./side_by_side.ts";

/**
 * The number of planned moves whose downtime is averaged in each round. One move is not enough,
 * because the noise exceeds the difference between two builds. The number is odd, so that the group
 * ends up on n2.
 */
const MOVES = 7;

async function measure(hb: HbExecutableArgv, executable: string): Promise<MoveAndCrashDowntime> {
  const lab = await BootedLab.open(hb, 2);
  try {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    await setUpWebCluster(lab.hosts, {}, executable);
    await awaitBothReportActive({ n1, n2 }, "n1");
    const probe = lab.probe(SERVICE_ADDRESS);
    await awaitServingNode(probe);
    let planned = 0;
    for (let move = 0; move < MOVES; move += 1) {
      const to = move % 2 === 0 ? "n2" : "n1";
      planned += await measureTakeover(probe, to, () => n1.shell(`hb move ${GROUP_NAME} ${to}`)) /
        MOVES;
    }
    const crash = await measureTakeover(probe, "n1", () => n2.powerOff());
    return { planned, crash };
  } finally {
    await lab.close();
  }
}

export async function compareWithBaseline(
  hb: HbExecutableArgv,
  baseline: string,
  rounds: number,
  note: (text: string) => void,
): Promise<void> {
  const problem = await bootProblem();
  if (problem !== null) exitWithError(`Cannot boot hosts: ${problem}`);
  const path = await Deno.realPath(baseline).catch(() =>
    exitWithError(`No such file: ${baseline}`)
  );
  const results = [
    { name: "dist/hb", executable: hb[0], gaps: [] as MoveAndCrashDowntime[] },
    { name: "baseline", executable: path, gaps: [] as MoveAndCrashDowntime[] },
  ];
  for (let round = 1; round <= rounds; round += 1) {
    for (const { name, executable, gaps } of round % 2 === 1 ? results : results.toReversed()) {
      note(`${name}: ${round} of ${rounds}`);
      gaps.push(await measure(hb, executable));
    }
  }
  note("");
  console.log("Client downtime for hb move (planned) and a power loss (crash); deadtime 1 s\n");
  printDowntimes(results, rounds);
}
