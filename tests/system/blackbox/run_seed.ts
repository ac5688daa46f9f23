/**
 * Runs the black-box test for one random seed. It boots a cluster, runs the rounds of faults that
 * the seed generates, and saves the logs if the test fails.
 */
import { fileURLToPath } from "node:url";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { installCluster } from "../hosts/install_cluster.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { BootedLab } from "../../support/lab/booted_lab.ts";
import { SharedDisk } from "../../support/lab/shared_disk.ts";
import { ConfigChanges } from "./config_changes.ts";
import { DiskLoad } from "./disk_load.ts";
import { generateDiskPlan } from "./disk_plan.ts";
import { Nemesis } from "./nemesis.ts";
import { generatePlan } from "./plan.ts";
import { RoundRunner } from "./trial.ts";
import {
  CONFIG_PATH,
  installDiskWorkload,
  installWorkload,
  VIRTUAL_IP,
  workloadConfig,
} from "./workload.ts";

const EVIDENCE = fileURLToPath(new URL("../../../.cache/blackbox", import.meta.url));
/** The milliseconds between two writes of the client. */
const WRITE_INTERVAL = 50;

export interface SeedOptions {
  readonly seed: number;
  readonly executable: string;
  /** If true, the cluster is a fenced pair with a shared disk. */
  readonly disk?: boolean;
  /** The ingredients that a plan with a shared disk omits. */
  readonly without?: readonly string[];
  /** If set, only this round runs. Rounds are counted from 1. */
  readonly round?: number;
  /** If true, each action and observation is printed as it happens, not only after a failure. */
  readonly verbose?: boolean;
}

/**
 * Runs the black-box test for one seed. Returns a description of the failure, or null if the test
 * passes.
 */
export async function runSeed(options: SeedOptions): Promise<string | null> {
  const { seed, executable, without = [] } = options;
  const { shape, rounds } = options.disk ? generateDiskPlan(seed, without) : generatePlan(seed);
  const history: string[] = [];
  const record = (line: string): void => {
    history.push(`${new Date().toISOString().slice(11, 23)} ${line}`);
    if (options.verbose) console.log(history.at(-1));
  };
  record(`seed ${seed}: ${JSON.stringify(shape)}`);
  await using disk = options.disk ? await SharedDisk.create() : null;
  const lab = await BootedLab.open([executable], shape.nodes);
  const { command } = await lab.powerSwitch(lab.hosts.map((host) => ({
    name: host.name,
    get isOff(): boolean {
      return host.isOff;
    },
    crash: async () => {
      record(`${host.name}: fenced`);
      await host.powerOff();
      // The kernel outlives the host, and may close its file system a moment later.
      await until("the disk is closed", 10_000, () => !disk?.openOn().includes(host.name));
    },
    // Like a real fence device, this returns without waiting for the boot.
    powerOn: () => Promise.resolve(host.switchOn()),
  })));
  const file = (megabytes: number): string => workloadConfig(shape, command, megabytes);
  const changes = new ConfigChanges(lab.hosts, record);
  const load = disk && new DiskLoad(lab.hosts, disk, lab.probe(VIRTUAL_IP, WRITE_INTERVAL), record);
  const nemesis = new Nemesis(lab.hosts, file, changes, load, record);
  let current = 1;
  try {
    await Promise.all(
      lab.hosts.map((host) =>
        disk === null ? installWorkload(host, shape) : installDiskWorkload(host, shape, disk)
      ),
    );
    using trial = new RoundRunner(lab.hosts, shape, nemesis, changes, load, record);
    await installCluster(lab.hosts, executable, file(1));
    for (const [index, round] of rounds.entries()) {
      current = index + 1;
      if ((options.round ?? current) !== current) continue;
      record(`--- round ${current}`);
      await trial.play(round);
    }
    return null;
  } catch (cause) {
    await Deno.mkdir(EVIDENCE, { recursive: true });
    const directory = await Deno.makeTempDir({ dir: EVIDENCE, prefix: `seed-${seed}-` });
    const flags = (options.disk ? " --disk" : "") +
      (without.length > 0 ? ` --without ${without}` : "");
    const report = [
      ...history,
      `FAILED seed ${seed}, round ${current}: ${(cause as Error).message}`,
      `Journals and status: ${directory}`,
      `Repeat: deno task sim blackbox${flags} --seed ${seed} --executable ${executable}`,
      `Add --round ${current} to skip the other rounds. A seed fixes the actions, not the races.`,
    ].join("\n");
    await Deno.writeTextFile(`${directory}/history.txt`, `${report}\n`);
    await Promise.all(lab.hosts.map((host) => saveEvidence(host, directory)));
    return report;
  } finally {
    await lab.close();
    await nemesis.finished();
  }
}

async function saveEvidence(host: BootedHost, directory: string): Promise<void> {
  const save = (suffix: string, text: string): Promise<void> =>
    Deno.writeTextFile(`${directory}/${host.name}.${suffix}`, text);
  await save("status.json", (await host.run("timeout", "5", "hb", "status", "--json")).output);
  await save("toml", (await host.run("cat", CONFIG_PATH)).output);
  await save("journal", await host.journal());
}
