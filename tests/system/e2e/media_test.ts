/**
 * Tests each kind of link in two setups: as the cluster's only link, and as the last working link
 * of several.
 *
 * At 38400 baud, a serial line carries twenty heartbeats per second.
 */
import { assertEquals } from "@std/assert";
import { type DemoLab, labClusterToml, labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import { watchService } from "./continuity.ts";
import {
  awaitAllReportActive,
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  RELAXED,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { SerialCable } from "./serial_cable.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

/**
 * For each kind of network link, a function that returns the TOML lines of its [[link]] table,
 * except `interface`. `at` is the index of the test network.
 */
const BY_NETWORK: Readonly<Record<string, (lab: DemoLab, at: number) => string>> = {
  broadcast: () => `kind = "bcast"`,
  unicast: ({ nodes }, at) => ucast(nodes.map(({ vethLinks }) => vethLinks[at]?.address ?? "")),
  multicast: () => `kind = "mcast"`,
  "unicast over IPv6": ({ nodes }, at) => ucast(nodes.map((_, host) => ipv6(at, host))),
  "multicast over IPv6": () => `kind = "mcast"\ngroup = "ff02::694"`,
};
const NETWORKS = Object.keys(BY_NETWORK);
const LINE = "a serial line";

const ucast = ([one, other]: readonly string[]): string =>
  `kind = "ucast"\naddresses = { n1 = "${one}", n2 = "${other}" }`;

const ipv6 = (network: number, host: number): string => `fd77:${network}::${host + 1}`;

/** Starts the lab's default cluster with these links. The service uses the first network. */
async function start(lab: DemoLab, media: readonly string[], modem: SerialCable): Promise<void> {
  const [one, other] = modem.devices;
  const links = media.map((medium, at) =>
    medium === LINE
      ? `kind = "serial"\nbaud = 38400\ndevices = { n1 = "${one}", n2 = "${other}" }`
      : `interface = "eth${at}"\n${BY_NETWORK[medium]?.(lab, at)}`
  );
  await lab.configure(labClusterToml({
    nodes: lab.names,
    directory: lab.directory,
    groups: [{
      name: GROUP_NAME,
      address: SERVICE_ADDRESS,
      agent: `lsb:${lab.service}`,
      prefer: ["n1"],
    }],
    links: [],
    // Use a longer deadtime with a serial line. The slow transmission takes up part of the lease,
    // which leaves less margin on a busy machine.
    deadtime: media.includes(LINE) ? "2s" : "1s",
    more: links.map((link) => `[[link]]\n${link}\n`).join(""),
  }));
  await Promise.all(lab.nodes.map((_, host) => giveIpv6(lab, host)));
  lab.nodes.forEach((node) => node.start());
  await awaitAllReportActive(lab, "n1", EVENTUAL_TIMEOUT_MS);
}

/** Adds the node's IPv6 addresses. A power loss removes them, so call this again afterwards. */
async function giveIpv6(lab: DemoLab, host: number): Promise<void> {
  const { vethLinks } = lab.node(host + 1);
  const add = vethLinks.map(({ interface: eth }, at) =>
    `ip addr add ${ipv6(at, host)}/64 dev ${eth} nodad`
  );
  await lab.node(host + 1).shell(add.join("\n"));
}

for (const medium of [...NETWORKS, LINE]) {
  const needs = medium === LINE ? { rootOnly: true } as const : {};
  scenario(
    `two nodes fail over with ${medium} as their only link`,
    needs,
    async (lab) => {
      const modem = await SerialCable.connect(38400);
      try {
        await start(lab, [medium], modem);
        const [n1, probe] = [lab.node(1), lab.probe(SERVICE_ADDRESS, RELAXED)];
        await until("the client is served", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n1");
        const crashed = labNow();
        await n1.crash();
        await until(
          "n2 answers",
          EVENTUAL_TIMEOUT_MS,
          () => probe.firstFrom("n2", crashed) !== null,
        );
        await giveIpv6(lab, 0);
        await n1.powerOn();
        await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
      } finally {
        await modem.close();
      }
    },
  );
}

scenario("if all links but one fail, both nodes stay online and a resource can still be moved", {
  rootOnly: true,
  networks: NETWORKS.length,
}, async (lab) => {
  const modem = await SerialCable.connect(38400);
  const media = [...NETWORKS, LINE];
  try {
    await start(lab, media, modem);
    const [n1, n2] = [lab.node(1), lab.node(2)];
    const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS, RELAXED), monitorAddresses(lab)];
    await until("the client is served", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n1");
    await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
    const linksUp = async () =>
      (await n1.status())?.snapshot.nodes.find(({ name }) => name === "n2")?.links
        .flatMap(({ up }, at) => up ? [media[at]] : []).join();
    const areUp = (those: readonly string[]) =>
      until(
        `heartbeats arrive only over ${those.join()}`,
        EVENTUAL_TIMEOUT_MS,
        async () => await linksUp() === those.join(),
        () => n1.diagnostics(),
      );

    for (const left of media) {
      await areUp(media);
      const assertUninterrupted = await watchService(n1, { probe, addressMonitor });
      await modem.setCut(left !== LINE);
      for (const [at, cable] of n2.vethLinks.entries()) {
        if (media[at] !== left) await cable.disconnectSilently();
      }
      await areUp([left]);
      assertEquals(addressMonitor.nodesWith(SERVICE_ADDRESS), ["n1"], left);
      await assertUninterrupted();
      assertEquals((await n1.status())?.snapshot.quorum.votes, 2, left);

      for (const node of ["n2", "n1"]) {
        const moved = await n1.hb("move", GROUP_NAME, node);
        assertEquals(moved.code, 0, `${left}: ${moved.output}`);
        await until(
          `${left}: only ${node} has the address`,
          EVENTUAL_TIMEOUT_MS,
          () => addressMonitor.nodesWith(SERVICE_ADDRESS).join() === node,
        );
      }
      await modem.setCut(false);
      for (const [at, cable] of n2.vethLinks.entries()) {
        if (media[at] !== left) await cable.reconnectSilently();
      }
    }
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  } finally {
    await modem.close();
  }
});
