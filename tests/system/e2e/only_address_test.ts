/** hb removes a virtual IP from a host without another address only if the host once had one. */
import { assertEquals } from "@std/assert";
import { type LabNode, until } from "../../../src/cli/demo/lab/mod.ts";
import {
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  LONG_TIMERS,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";

const BROADCAST = { cluster: { ...LONG_TIMERS, links: ["bcast"] } } as const;

const addressesOf = async (node: LabNode): Promise<string> =>
  (await node.shell("ip -4 -o address show eth0 | awk '{print $4}'")).trim();

const PREFERS_N2 = {
  cluster: {
    ...BROADCAST.cluster,
    autoFailback: true,
    groups: [{ name: GROUP_NAME, address: SERVICE_ADDRESS, prefer: ["n2"] }],
  },
} as const;

scenario("a move fails if the virtual IP is the host's only address", PREFERS_N2, async (lab) => {
  const [n1, n2] = [lab.node(1), lab.node(2)];
  await n1.shell(`ip -4 address flush eth0; ip address add ${SERVICE_ADDRESS}/24 brd + dev eth0`);
  lab.nodes.forEach((node) => node.start());
  await until(
    "the stop fails",
    EVENTUAL_TIMEOUT_MS,
    async () => (await n2.diagnostics()).includes("could not be stopped on n1"),
  );
  assertEquals(await Promise.all([n1, n2].map(addressesOf)), [
    `${SERVICE_ADDRESS}/24`,
    "10.77.0.2/24",
  ]);

  await n1.shell("ip address add 10.77.0.1/24 brd + dev eth0");
  await n1.hb("cleanup");
  await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
  assertEquals(await addressesOf(n1), "10.77.0.1/24");
});

scenario("a host that has lost its own address gives up the virtual IP", BROADCAST, async (lab) => {
  const n1 = lab.node(1);
  await n1.shell(`ip address add ${SERVICE_ADDRESS}/24 brd + dev eth0`);
  lab.nodes.forEach((node) => node.start());
  await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
  await n1.shell(
    "sysctl -qw net.ipv4.conf.eth0.promote_secondaries=1; ip address del 10.77.0.1/24 dev eth0",
  );
  await until("n1 has no address", EVENTUAL_TIMEOUT_MS, async () => await addressesOf(n1) === "");
});
