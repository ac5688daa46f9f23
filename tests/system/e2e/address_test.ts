/**
 * Tests virtual IPs on real interfaces. If a host outside the cluster already has the address, hb
 * takes it anyway and reports the conflict. With `conflict = "refuse"`, hb shows the reason in the
 * status and does not start the address until that host releases it.
 */
import { assertEquals } from "@std/assert";
import { type LabNode, labNow, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import { pinClientArpCache, watchService } from "./continuity.ts";
import {
  awaitEvent,
  DEADTIME,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  PATIENT,
  scenario,
  scenarioServedByN1,
  SERVICE_ADDRESS,
} from "./scenario.ts";

const IPV6 = "fd00:77::200";

/** True if the node's kernel has the address. */
const has = async (node: LabNode, address: string): Promise<boolean> =>
  (await node.shell(`ip -o addr show to ${address}`)) !== "";

for (const address of [SERVICE_ADDRESS, IPV6]) {
  scenario(
    `with conflict = refuse, the virtual IP ${address} does not start until another host releases it`,
    {
      nodes: 3,
      cluster: { nodes: ["n1", "n2"], groups: [{ name: GROUP_NAME, address, conflict: "refuse" }] },
    },
    async (lab) => {
      const [n1, n2, stranger] = [lab.node(1), lab.node(2), lab.node(3)];
      const nodad = address === IPV6 ? "nodad" : "";
      await stranger.shell(`ip addr add ${address}/24 dev eth0 ${nodad}`);
      const shown = await stranger.shell("ip -o link show eth0");
      const mac = /ether (\S+)/.exec(shown)?.[1] ?? "none";
      n1.start();
      n2.start();
      await until("both nodes have refused the address", EVENTUAL_TIMEOUT_MS, async () => {
        const { output } = await n1.hb("status", "-1");
        return output.split(`the address is in use by ${mac}`).length > 2;
      }, () => n1.diagnostics());
      assertEquals([await has(n1, address), await has(n2, address)], [false, false]);

      await stranger.shell(`ip addr del ${address}/24 dev eth0`);
      assertEquals((await n1.hb("cleanup")).code, 0);
      await until(
        "exactly one node has the address",
        EVENTUAL_TIMEOUT_MS,
        async () => await has(n1, address) !== await has(n2, address),
        () => n1.diagnostics(),
      );
    },
  );
}

scenario(
  "by default, a virtual IP starts despite an address conflict, and the conflict is reported",
  {
    nodes: 3,
    cluster: {
      nodes: ["n1", "n2"],
      groups: [{ name: GROUP_NAME, address: SERVICE_ADDRESS, prefer: ["n1"] }],
    },
  },
  async (lab) => {
    const [n1, n2, stranger] = [lab.node(1), lab.node(2), lab.node(3)];
    await stranger.shell(`ip addr add ${SERVICE_ADDRESS}/24 dev eth0`);
    n1.start();
    n2.start();
    await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
    await awaitEvent(n1, "addressAnswered", EVENTUAL_TIMEOUT_MS);
  },
);

/**
 * A bond's MAC address changes when its first interface is removed. Clients then still have the old
 * MAC address in their ARP caches.
 */
scenarioServedByN1(
  "hb sends gratuitous ARP immediately if the interface's MAC address changes",
  PATIENT,
  async ({ lab, n1, probe, addressMonitor }) => {
    await pinClientArpCache(lab);
    const assertUninterrupted = await watchService(n1, { probe, addressMonitor });

    // Wait until the gratuitous ARP that follows the start has ended.
    await sleepMillis(4000);
    await n1.shell("ip link set eth0 address 02:00:00:00:77:01");
    // Responses that were already in transit prove nothing.
    await sleepMillis(500);
    await assertUninterrupted();
  },
);

scenarioServedByN1(
  "if an address is added to a virtual IP resource, hb reloads the resource without stopping it",
  PATIENT,
  async ({ lab, n1, probe, addressMonitor }) => {
    const file = await Deno.readTextFile(`${n1.directory}/cluster.toml`);
    const more = "10.77.0.201";
    await lab.configure(file.replace(`${SERVICE_ADDRESS}/24`, `${SERVICE_ADDRESS}/24 ${more}/24`));
    const assertUninterrupted = await watchService(n1, { probe, addressMonitor });
    for (const node of lab.nodes) node.signal("SIGHUP");
    await until(
      "n1 has the added address",
      EVENTUAL_TIMEOUT_MS,
      () => has(n1, more),
      () => n1.diagnostics(),
    );
    const actions = async () =>
      (await n1.status())?.events.flatMap(({ event }) =>
        event.kind === "operation" ? [event.action] : []
      ) ?? [];
    await until(
      "the reload is reported",
      EVENTUAL_TIMEOUT_MS,
      async () => (await actions()).includes("reload"),
    );
    assertEquals((await actions()).includes("stop"), false);
    await assertUninterrupted();
  },
);

/**
 * A start fails while the interface is down. Once the interface is back, the node must be able to
 * run the service again without `hb cleanup`.
 */
for (const links of [["ucast"], ["ucast", "ucast"]] as const) {
  scenarioServedByN1(
    `after its interface goes down and comes back up, a node can take over again without hb cleanup (${links.length} link(s))`,
    {
      networks: links.length,
      cluster: { links },
      measuresGaps: true,
    },
    async ({ n1, n2, probe }) => {
      const off = labNow();
      await n1.shell("ip link set eth0 down");
      await until("n2 answers", EVENTUAL_TIMEOUT_MS, () => probe.firstFrom("n2", off) !== null);
      console.log(`interface off: a client waited for ${Math.round(probe.longestGap(off))} ms`);

      await n1.shell("ip link set eth0 up");
      await awaitEvent(n1, "failuresForgotten", EVENTUAL_TIMEOUT_MS);
      const crashed = await n2.crash();
      await until(
        "n1 answers",
        EVENTUAL_TIMEOUT_MS,
        () => probe.firstFrom("n1", crashed) !== null,
        () => n1.diagnostics(),
      );
    },
  );
}

const BOTH = { networks: 2, cluster: { links: ["ucast", "ucast"] as const } };

scenarioServedByN1(
  "a virtual IP moves if its interface loses the carrier, although a second link still works",
  { ...BOTH, measuresGaps: true },
  async (stage) => {
    const { n1, probe, addressMonitor } = stage;
    const pulled = labNow();
    await n1.vethLinks[0]?.unplug();
    await until("n2 answers", EVENTUAL_TIMEOUT_MS, () => probe.firstFrom("n2", pulled) !== null);
    console.log(`link down: a client waited for ${Math.round(probe.longestGap(pulled))} ms`);
    await n1.vethLinks[0]?.plug();
    await sleepMillis(DEADTIME + 1000);
    assertEquals([
      addressMonitor.nodesWith(SERVICE_ADDRESS),
      addressMonitor.overlaps(SERVICE_ADDRESS),
    ], [
      ["n2"],
      [],
    ]);
  },
);

scenarioServedByN1(
  "a virtual IP stays on its node if all nodes lose the carrier together",
  BOTH,
  async ({ lab, probe }) => {
    const failed = labNow();
    await Promise.all(lab.nodes.map((node) => node.vethLinks[0]?.unplug()));
    await sleepMillis(3000);
    for (const node of lab.nodes) await node.vethLinks[0]?.plug();
    const back = labNow();
    await until("n1 answers", EVENTUAL_TIMEOUT_MS, () => probe.firstFrom("n1", back) !== null);
    assertEquals(probe.firstFrom("n2", failed), null);
  },
);

scenarioServedByN1(
  "if the only link loses its carrier for less time than the lease, the active node stops no resource",
  PATIENT,
  async ({ n1, probe }) => {
    await n1.vethLinks[0]?.unplug();
    // The kernel reports a lost carrier, so hb does not wait for deadtime.
    await until(
      "n1 reports its link as down",
      EVENTUAL_TIMEOUT_MS,
      async () => (await n1.status())?.snapshot.links[0]?.up === false,
    );
    await sleepMillis(2500);
    await n1.vethLinks[0]?.plug();
    const back = labNow();
    await until("the client is served", EVENTUAL_TIMEOUT_MS, () => (probe.last?.at ?? 0) > back);
    const stops = (await n1.status())?.events.filter(({ event }) =>
      event.kind === "operation" && event.action === "stop"
    );
    assertEquals(stops, []);
  },
);
