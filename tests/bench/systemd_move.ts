/**
 * `deno task bench systemd [MOVES]` measures a client's downtime in three setups:
 * - a planned move with hb, configured as in the manual;
 * - a planned move with Pacemaker;
 * - a plain stop and start of the same systemd service.
 *
 * Each setup has its own booted hosts. The setups take turns, so that the machine's load affects
 * them all equally.
 */
import { assert } from "@std/assert";
import {
  findProgram,
  type HbExecutableArgv,
  labNow,
  sleepMillis,
  until,
} from "../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../tools/command.ts";
import { codeBlocks } from "../contracts/docs/markdown.ts";
import { installCluster } from "../system/hosts/install_cluster.ts";
import { manualSetupSteps } from "../system/hosts/readme_steps.ts";
import { serveHostName } from "../system/hosts/host_scenario.ts";
import { type BootedHost, bootProblem } from "../support/lab/booted_host.ts";
import { BootedLab } from "../support/lab/booted_lab.ts";
import { BENCHMARK_VIRTUAL_IP, COROSYNC_CONF, vipAndServiceCib } from "./contenders.ts";
import { startPacemaker } from "./pacemaker_host.ts";
import { formatMedianAndRange } from "./table.ts";

interface Variant {
  readonly name: string;
  readonly hostCount: number;
  readonly setUp: (hosts: readonly BootedHost[], executable: string) => Promise<unknown>;
  /** A shell command that moves nginx to `target`. */
  readonly move: (target: string) => string;
  /** A shell command that waits for pending actions. It runs outside the measurement. */
  readonly settle?: string;
}

const TIMEOUT = 60_000;
/**
 * The client keeps sending requests for this many milliseconds after a move, so that a delayed
 * outage is also measured.
 */
const AFTER_MOVE = 500;
/**
 * The number of responses to wait for before measuring, because the client's first requests are
 * slow.
 */
const WARM_UP_REQUESTS = 30;

const BARE: Variant = {
  name: "systemctl stop and start, one host",
  hostCount: 1,
  setUp: ([host]) =>
    host!.shell(`ip address add ${BENCHMARK_VIRTUAL_IP}/24 dev eth0 && systemctl start nginx`),
  move: () => "systemctl stop nginx && systemctl start nginx",
};

const AGENT = 'agent = "systemd:nginx"';

const hbCluster = (overlap: boolean): Variant => ({
  name: `hb${overlap ? " with overlap" : ""}`,
  hostCount: 2,
  setUp: (hosts, executable) => {
    const [config = ""] = codeBlocks(manualSetupSteps(), "toml");
    assert(config.includes(AGENT), "the manual has no cluster.toml for nginx");
    const file = overlap ? config.replace(AGENT, "$&\noverlap = true") : config;
    return installCluster(hosts, executable, file);
  },
  move: (target) => `hb move web ${target}`,
});

const PACEMAKER: Variant = {
  name: "Pacemaker and Corosync",
  hostCount: 2,
  setUp: (hosts) =>
    Promise.all(
      hosts.map((host) =>
        startPacemaker(host, COROSYNC_CONF, vipAndServiceCib("systemd", "nginx"))
      ),
    ),
  move: (target) => `crm_resource --move --resource web --node ${target}`,
  settle: `crm_resource --wait --timeout ${TIMEOUT}ms`,
};

/**
 * Moves nginx once and returns the client's downtime. The client runs only during this call, so
 * that it does not slow down the other clusters under test.
 */
async function measureMove({ move, settle }: Variant, lab: BootedLab): Promise<number> {
  const [n1] = lab.hosts as [BootedHost];
  const probe = lab.probe(BENCHMARK_VIRTUAL_IP);
  try {
    const isWarm = (): boolean => probe.answers.length >= WARM_UP_REQUESTS;
    await until("nginx responds", TIMEOUT, isWarm, () => n1.diagnostics());
    if (settle !== undefined) await n1.shell(settle);
    const target = lab.hosts.find(({ name }) => name !== probe.last?.from) ?? n1;
    const began = labNow();
    await n1.shell(move(target.name));
    const returned = labNow();
    await until(`${target.name} responds`, TIMEOUT, () => probe.firstFrom(target.name, returned));
    await sleepMillis(AFTER_MOVE);
    return probe.longestGap(began);
  } finally {
    await probe.end();
  }
}

const mean = (values: readonly number[]): number =>
  Math.round(values.reduce((sum, value) => sum + value, 0) / values.length);

export async function compareSystemdMoves(
  hb: HbExecutableArgv,
  moves: number,
  note: (text: string) => void,
): Promise<void> {
  const problem = await bootProblem();
  if (problem !== null) exitWithError(`Cannot boot hosts: ${problem}`);
  if (findProgram("pacemakerd") === null) exitWithError("Install pacemaker to run this benchmark");
  const runs: { variant: Variant; lab: BootedLab; gaps: number[] }[] = [];
  try {
    for (const variant of [BARE, hbCluster(false), hbCluster(true), PACEMAKER]) {
      note(`${variant.name}: booting`);
      const lab = await BootedLab.open(hb, variant.hostCount);
      runs.push({ variant, lab, gaps: [] });
      await Promise.all(lab.hosts.map(serveHostName));
      await variant.setUp(lab.hosts, hb[0]);
    }
    for (let move = 1; move <= moves; move += 1) {
      for (const { variant, lab, gaps } of runs) {
        note(`${variant.name}: ${move} of ${moves}`);
        gaps.push(await measureMove(variant, lab));
      }
    }
  } finally {
    await Promise.all(runs.map(({ lab }) => lab.close()));
  }
  note("");
  console.log(`Client downtime in ${moves} planned moves of systemd:nginx\n`);
  console.log("| Software | Median (range) | Mean |\n| --- | --- | --- |");
  for (const { variant, gaps } of runs) {
    console.log(`| ${variant.name} | ${formatMedianAndRange(gaps, moves)} | ${mean(gaps)} ms |`);
  }
}
