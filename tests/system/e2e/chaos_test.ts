/**
 * Injects random faults into each kind of cluster that guarantees no split brain:
 * - three nodes
 * - two nodes and a witness
 * - two nodes and an arbiter
 * - two nodes with fencing
 *
 * Daemons are killed and frozen only in the cluster with fencing, because only fencing makes those
 * faults safe. `HB_CHAOS_SECONDS` sets the duration, and `SEED` selects the faults.
 */
import { type DemoLab, labClusterToml } from "../../../src/cli/demo/lab/mod.ts";
import { SEED } from "../../support/seed.ts";
import { type FaultName, FAULTS_SAFE_WITHOUT_FENCING, injectRandomFaults } from "./chaos.ts";
import { ETCD_REQUIRED_PROGRAMS } from "../../support/etcd_process.ts";
import { Etcd } from "./etcd.ts";
import {
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenario,
  type ScenarioOptions,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";
import { installPowerSwitch } from "../../support/lab/power_switch.ts";

const SECONDS = Number(Deno.env.get("HB_CHAOS_SECONDS") ?? 15);
const TC = { tc: "iproute2" };

interface Stage extends ScenarioOptions {
  readonly faults: readonly FaultName[];
  /** How many of the test hosts are cluster nodes. By default, all of them are. */
  readonly members?: number;
  /** Derives the test's cluster.toml from the default file. */
  readonly file: (plain: string, lab: DemoLab) => Promise<string> | string;
}

function chaos(name: string, { faults, members, file, ...needs }: Stage): void {
  scenario(name, { ...needs, needs: { ...TC, ...needs.needs } }, async (lab) => {
    const addressMonitor = monitorAddresses(lab);
    const nodes = lab.nodes.slice(0, members);
    const plain = labClusterToml({
      nodes: nodes.map((node) => node.name),
      directory: lab.directory,
      groups: [{
        name: GROUP_NAME,
        address: SERVICE_ADDRESS,
        agent: `lsb:${lab.service}`,
        prefer: ["n1"],
      }],
    });
    await lab.configure(await file(plain, lab));
    nodes.forEach((node) => node.start());
    await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
    await injectRandomFaults(addressMonitor, { nodes, seconds: SECONDS, seed: SEED, faults });
  });
}

chaos("three nodes have no split brain under random faults", {
  nodes: 3,
  faults: FAULTS_SAFE_WITHOUT_FENCING,
  file: (plain) => plain,
});

chaos("two nodes and a witness have no split brain under random faults", {
  nodes: 3,
  faults: FAULTS_SAFE_WITHOUT_FENCING,
  file: (plain) => plain.replace('name = "n3"', 'name = "n3"\nwitness = true'),
});

chaos("two nodes and an arbiter have no split brain under random faults", {
  nodes: 3,
  networks: 2,
  members: 2,
  needs: ETCD_REQUIRED_PROGRAMS,
  faults: FAULTS_SAFE_WITHOUT_FENCING,
  file: (plain, lab) => {
    const etcd = new Etcd(lab.node(3));
    etcd.start();
    return `${plain}\n[arbiter]\nkind = "etcd"\nendpoints = ["${etcd.url}"]\nttl = "2s"\n`;
  },
});

chaos(
  "two nodes with fencing have no split brain under random faults, including killed and frozen daemons",
  {
    nodes: 2,
    faults: [...FAULTS_SAFE_WITHOUT_FENCING, "kill", "freeze"],
    file: async (plain, lab) => {
      const { command } = await installPowerSwitch(lab);
      return `${plain}
[fencing]
panic = ["true"]

[[fence]]
name = "power"
agent = "command"
command = ["${command}"]
random_delay = "500ms"
`;
    },
  },
);
