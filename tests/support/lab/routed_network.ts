/**
 * Sets up the example config/routed.toml in a lab with two nodes (n1, n2) and a router (n3). All
 * three run the routing daemon BIRD.
 *
 *     client ── eth0 ── n3 ┬ eth1 ── n1 ┬ eth3, the management network
 *                          └ eth2 ── n2 ┘
 */
import { type DemoLab, type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { withInheritableRealTimePriority } from "../../../src/cli/demo/lab/child_process.ts";
import { configureExample, readExample, replaceEach } from "./examples.ts";

export const ROUTED_LAB = { nodes: 3, networks: 4 } as const;
export const ROUTED_ADDRESS = "10.255.0.100";

const ROUTER = `router id 10.77.0.3;
protocol device {}
protocol kernel { ipv4 { export all; }; }
protocol bfd { interface "*" { interval 300 ms; multiplier 3; }; }
template bgp node { local as 65000; bfd on; passive; ipv4 { import all; export all; }; }
protocol bgp n1 from node { neighbor 10.77.1.1 as 65001; }
protocol bgp n2 from node { neighbor 10.77.2.2 as 65002; }
`;

async function startBird(host: LabNode, config: string): Promise<void> {
  const path = `${host.directory}/bird.conf`;
  await Deno.writeTextFile(path, config);
  await host.shell("mkdir -p /run/bird");
  // BIRD gets real-time priority, because BFD would mistake a busy machine for a link failure.
  await runOrThrow(host.space.enter(withInheritableRealTimePriority(["bird", "-c", path])));
}

/** Builds the network, and returns when the nodes reach each other. It does not start hb. */
export async function buildRoutedNetwork(
  lab: DemoLab,
  { routerHasBfd }: { readonly routerHasBfd: boolean } = { routerHasBfd: true },
): Promise<void> {
  const router = lab.node(3);
  await runOrThrow(lab.client.enter(["ip", "route", "add", "default", "via", "10.77.0.3"]));
  await router.shell("ip link set eth3 down; echo 1 >/proc/sys/net/ipv4/ip_forward");
  await startBird(router, routerHasBfd ? ROUTER : replaceEach(ROUTER, { "bfd on; ": "" }));
  for (const number of [1, 2]) {
    const node = lab.node(number);
    await node.shell(`set -e; ip link set eth0 down; ip link set eth${3 - number} down
      ip route add default via 10.77.${number}.3; ip address add 10.255.0.${number}/32 dev lo`);
    await startBird(
      node,
      replaceEach(readExample("bird.conf"), {
        "id 10.255.0.1": `id 10.255.0.${number}`,
        "65001": `6500${number}`,
        "192.168.1.254": `10.77.${number}.3`,
      }),
    );
  }
  await configureExample(lab, "routed", { '"eth1"': '"eth3"', "192.168.9.": "10.77.3." });
  const routes = () => router.shell("ip route");
  await until(
    "the router has routes to both nodes",
    60_000,
    async () => (await routes()).match(/^10\.255\.0\.[12] /gm)?.length === 2,
    routes,
    100,
  );
}
