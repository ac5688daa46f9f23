/**
 * Tests a two-node cluster in which a wrong firewall rule drops incoming packets. The tests check
 * which node has the virtual IP and serves the client.
 */
import { assertEquals } from "@std/assert";
import {
  labClusterToml,
  type LabNode,
  labNow,
  sleepMillis,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  eventKindsOf,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenario,
  scenarioServedByN1,
  SERVICE_ADDRESS,
  type ServingCluster,
} from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const NFT = { nft: "nftables" };
const TIMES = { deadtime: "2s", initdead: "3s" };
/**
 * How long the tests watch for an unwanted takeover, in milliseconds. It must exceed deadtime and
 * initdead, because a takeover would happen only after those timeouts.
 */
const WATCH = 4000;
const CLIENT = "10.77.0.100";

const dropInput = (node: LabNode, match: string): Promise<string> =>
  node.shell(
    "nft 'add table inet test; add chain inet test input { type filter hook input priority 0; }; " +
      `add rule inet test input ${match} drop'`,
  );

async function warns(node: LabNode, text: string): Promise<void> {
  const isShown = async (): Promise<boolean> =>
    (await node.status())?.snapshot.warnings.some((warning) => warning.startsWith(text)) ?? false;
  await until(`${node.name} warns: ${text}`, EVENTUAL_TIMEOUT_MS, isShown);
}

async function n1KeepsServing({ probe, addressMonitor }: ServingCluster): Promise<void> {
  const end = labNow() + WATCH;
  await until("n1 still answers", EVENTUAL_TIMEOUT_MS, () => {
    assertEquals(addressMonitor.nodesWith(SERVICE_ADDRESS), ["n1"]);
    return probe.firstFrom("n1", end) !== null;
  });
}

scenarioServedByN1(
  "if one of two nodes loses its network, the node that can still reach the [[ping]] address serves the client",
  {
    needs: NFT,
    // The ping interval exceeds deadtime, so the test passes only if hb sends extra pings when it
    // loses its peer.
    cluster: { ...TIMES, more: `[[ping]]\naddress = "${CLIENT}"\ninterval = "30s"` },
  },
  async (stage) => {
    const { lab, n1, n2, probe, addressMonitor } = stage;
    await dropInput(n2, "iifname eth0");
    await n1KeepsServing(stage);
    await warns(n2, "Node isolated");
    await n2.shell("nft delete table inet test");
    await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);

    const disconnected = labNow();
    await n1.disconnectSilently();
    await until(
      "n2 answers",
      EVENTUAL_TIMEOUT_MS,
      () => probe.firstFrom("n2", disconnected) !== null,
    );
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
  },
);

scenarioServedByN1(
  "if the active node's firewall drops incoming heartbeats, a rebooted standby does not take over",
  {
    needs: NFT,
    cluster: TIMES,
  },
  async (stage) => {
    const { n1, n2, addressMonitor } = stage;
    await dropInput(n1, "meta l4proto udp");
    await n2.crash();
    await n2.powerOn();
    n2.start();
    await warns(n2, "Takeover held back");
    await n1KeepsServing(stage);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

scenarioServedByN1(
  "if a firewall blocks heartbeats, a booting node does not take over while the virtual IP answers pings",
  {
    needs: NFT,
    cluster: TIMES,
  },
  async (stage) => {
    const { n1, n2, addressMonitor } = stage;
    await n2.crash();
    for (const node of [n1, n2]) await dropInput(node, "meta l4proto udp");
    await n2.powerOn();
    await warns(n2, `Takeover held back: virtual IP ${SERVICE_ADDRESS} answered a ping`);
    await n1KeepsServing(stage);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
    await n1.crash();
    assertEquals((await n2.hb("fence", "confirm", "n1", "--yes")).code, 0);
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
  },
);

scenarioServedByN1(
  "a node that boots alone takes over, and does not mistake its own ping replies for its peer's",
  { cluster: TIMES },
  async ({ n1, n2, addressMonitor }) => {
    for (const node of [n2, n1]) await node.crash();
    await n2.powerOn();
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    await sleepMillis(1500);
    assertEquals((await eventKindsOf(n2)).filter((kind) => kind === "addressHold"), []);
  },
);

scenarioServedByN1(
  "lost ARP requests do not interrupt heartbeats that the standby acknowledges",
  { needs: NFT, cluster: TIMES },
  async (stage) => {
    const { n1, n2 } = stage;
    const [own, peer] = [n1, n2].map(({ vethLinks: [link] }) => link!.address);
    // An entry that nothing confirms now fails within 5 s instead of 53 s.
    await n1.shell(`set -e
      ip ntable change name arp_cache dev eth0 base_reachable 2000 delay_probe 1000 retrans 200
      ip neighbour flush to ${peer}
      until ip neighbour show ${peer} | grep -q REACHABLE; do sleep 0.05; done`);
    await n2.shell(`set -e; ip neighbour change ${own} dev eth0 nud permanent
      nft 'add table arp test
        add chain arp test input { type filter hook input priority 0; policy drop; }'`);
    for (const _ of [1, 2, 3]) await n1KeepsServing(stage);
  },
);

scenario("a deaf standby leaves a site that answers, and takes it over after a crash", {
  needs: NFT,
}, async (lab) => {
  const more = `overlap = true\ncheck = { http = "http://${SERVICE_ADDRESS}/" }`;
  const group = { name: GROUP_NAME, address: SERVICE_ADDRESS, prefer: ["n1"], more };
  await lab.configure(labClusterToml({
    nodes: lab.names,
    directory: lab.directory,
    deadtime: "5s",
    initdead: "10s",
    groups: [{ ...group, agent: `lsb:${lab.service}` }],
  }));
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS, 100), monitorAddresses(lab)];
  for (const node of lab.nodes) node.start();
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
  await dropInput(n2, "meta l4proto udp");
  await warns(n2, "Takeover held back: web-service still answers");
  await n1KeepsServing({ lab, n1, n2, probe, addressMonitor });
  assertEquals((await eventKindsOf(n1)).filter((kind) => kind === "releasing"), []);
  await n1.crash();
  await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
});
