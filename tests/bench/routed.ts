/**
 * `deno task bench routed [ROUNDS]` measures a client's downtime with config/routed.toml. For
 * comparison, it also measures a cluster that has the same timers but is in a single subnet.
 */
import {
  DemoLab,
  type HbExecutableArgv,
  labClusterToml,
  labNow,
  sleepMillis,
  until,
} from "../../src/cli/demo/lab/mod.ts";
import { buildRoutedNetwork, ROUTED_ADDRESS, ROUTED_LAB } from "../support/lab/routed_network.ts";
import { formatMedianAndRange } from "./table.ts";
import { seededRandom } from "../support/seed.ts";

const random = seededRandom();

const TIMEOUT = 60_000;
const FLAT_ADDRESS = "10.77.0.200";

interface Network {
  readonly name: string;
  readonly address: string;
  readonly build: (lab: DemoLab) => Promise<void>;
}

const NETWORKS: readonly Network[] = [
  { name: "BIRD with BGP and BFD", address: ROUTED_ADDRESS, build: buildRoutedNetwork },
  {
    name: "One subnet, gratuitous ARP",
    address: FLAT_ADDRESS,
    build: (lab) =>
      lab.configure(labClusterToml({
        nodes: ["n1", "n2"],
        directory: lab.directory,
        keepalive: "1s",
        deadtime: "3s",
        initdead: "12s",
        groups: [{
          name: "web",
          address: FLAT_ADDRESS,
          agent: `lsb:${lab.service}`,
          prefer: ["n1"],
        }],
      })),
  },
];

/** Returns the downtime of a planned move to n2, and of n2's power loss. */
async function measure(
  hb: HbExecutableArgv,
  { address, build }: Network,
): Promise<readonly number[]> {
  const lab = await DemoLab.open({ hb, ...ROUTED_LAB, realTimeService: true });
  try {
    await build(lab);
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const probe = lab.probe(address);
    const downtime = async (next: string, act: () => unknown): Promise<number> => {
      const began = labNow();
      await act();
      await until(`${next} responds`, TIMEOUT, () => probe.firstFrom(next, began));
      // Wait for a random time, so that the next fault can occur at any point between two
      // heartbeats.
      await sleepMillis(2000 + 1000 * random.next());
      return probe.longestGap(began);
    };
    await downtime("n1", () => [n1, n2].forEach((node) => node.start()));
    return [
      await downtime("n2", () => n1.hb("move", "web", "n2")),
      await downtime("n1", () => n2.crash()),
    ];
  } finally {
    await lab.close();
  }
}

export async function compareRoutedWithSingleSubnet(
  hb: HbExecutableArgv,
  rounds: number,
): Promise<void> {
  const results = new Map(NETWORKS.map((network) => [network, [] as (readonly number[])[]]));
  for (let round = 0; round < rounds; round += 1) {
    for (const [network, found] of results) found.push(await measure(hb, network));
  }
  console.log(`Client downtime, median (range) of ${rounds} rounds, keepalive 1 s, deadtime 3 s\n`);
  console.log("| Network | Planned move | Power loss |\n| --- | --- | --- |");
  for (const [{ name }, found] of results) {
    const cells = [0, 1].map((column) =>
      formatMedianAndRange(found.map((row) => row[column] ?? NaN), rounds)
    );
    console.log(`| ${name} | ${cells.join(" | ")} |`);
  }
}
