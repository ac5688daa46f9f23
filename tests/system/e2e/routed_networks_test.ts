/**
 * Tests the examples of docs/operate/routed-networks.md with a client that can reach only the
 * active node.
 */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import {
  type DemoLab,
  type LabHttpPoller,
  type LabNode,
  labNow,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import { codeBlocks, readPage, sectionText } from "../../contracts/docs/markdown.ts";
import { configureExample, replaceEach } from "../../support/lab/examples.ts";
import {
  buildRoutedNetwork,
  ROUTED_ADDRESS,
  ROUTED_LAB,
} from "../../support/lab/routed_network.ts";
import {
  awaitAllReportActive,
  eventKindsOf,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  RELAXED,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const PAGE = readPage("docs/operate/routed-networks.md");
const NGINX = { nginx: "nginx-light" };
const LAB_ADDRESSES = { "192.168.1.": "10.77.0.", "192.168.2.": "10.77.1." };

async function servedBy(probe: LabHttpPoller, node: LabNode): Promise<void> {
  const since = labNow();
  const answers = () => probe.firstFrom(node.name, since);
  await until(
    `${node.name} serves the client`,
    EVENTUAL_TIMEOUT_MS,
    answers,
    () => node.diagnostics(),
  );
}

async function startPair(lab: DemoLab, probe: LabHttpPoller): Promise<readonly [LabNode, LabNode]> {
  const nodes = [lab.node(1), lab.node(2)] as const;
  for (const node of nodes) node.start();
  await servedBy(probe, nodes[0]);
  await nodes[1].sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
  return nodes;
}

const nagios = async (node: LabNode): Promise<string> =>
  (await node.hb("status", "--nagios")).output;

scenario(
  "with routed.toml, the client is routed to the other node after a lost BGP session or a power loss",
  {
    ...ROUTED_LAB,
    needs: { ...NGINX, bird: "bird2" },
  },
  async (lab) => {
    await buildRoutedNetwork(lab);
    const probe = lab.probe(ROUTED_ADDRESS, RELAXED);
    const [n1, n2] = await startPair(lab, probe);
    assertNotMatch(await nagios(n2), /Link down/);

    await n1.shell("birdc disable uplink");
    await servedBy(probe, n2);
    assertEquals(await n1.shell(`ip address show to ${ROUTED_ADDRESS}`), "");
    await n1.shell("birdc enable uplink");
    const isHealthy = async () => (await nagios(n1)).startsWith("CLUSTER OK");
    await until("n1 has its session again", EVENTUAL_TIMEOUT_MS, isHealthy, () => nagios(n1));

    await n2.crash();
    await servedBy(probe, n1);
  },
);

scenario(
  "with routed.toml, the client is routed to the other node after a power loss even if BFD is down",
  { ...ROUTED_LAB, needs: { ...NGINX, bird: "bird2" } },
  async (lab) => {
    await buildRoutedNetwork(lab, { routerHasBfd: false });
    const probe = lab.probe(ROUTED_ADDRESS, RELAXED);
    const [n1, n2] = await startPair(lab, probe);
    assertNotMatch(await n1.shell("birdc show bfd sessions"), /\bUp\b/);
    // The kernel of a powered-off host would not close the BGP connection.
    await n1.shell("ip neighbor replace 10.77.1.3 lladdr 02:00:00:00:00:01 dev eth1");
    await n1.crash();
    await servedBy(probe, n2);
  },
);

scenario(
  "heartbeats between addresses on lo continue if their route changes to another interface",
  {
    networks: 2,
  },
  async (lab) => {
    const route = (network: number) =>
      Promise.all(
        [1, 2].map((number) =>
          lab.node(number).shell(`ip address replace 10.255.0.${number}/32 dev lo
        ip route replace 10.255.0.${3 - number} via 10.77.${network}.${3 - number}`)
        ),
      );
    const text = await Deno.readTextFile(`${lab.node(1).directory}/cluster.toml`);
    await lab.configure(replaceEach(text, {
      'interface = "eth0"\naddresses': 'interface = "lo"\naddresses',
      '"10.77.0.1"': '"10.255.0.1"',
      '"10.77.0.2"': '"10.255.0.2"',
    }));
    await route(1);
    const addressMonitor = monitorAddresses(lab);
    const probe = lab.probe(SERVICE_ADDRESS, RELAXED);
    const [n1, n2] = await startPair(lab, probe);
    await route(0);
    await n1.vethLinks[1]?.unplug();
    assertEquals((await n1.hb("move", GROUP_NAME, "n2")).code, 0);
    await awaitAllReportActive(lab, "n2", EVENTUAL_TIMEOUT_MS);
    assertEquals(
      [(await eventKindsOf(n2)).includes("peerDead"), addressMonitor.overlaps(SERVICE_ADDRESS)],
      [
        false,
        [],
      ],
    );
  },
);

scenario(
  "with load-balancer.toml, HAProxy sends the client to the new active node after a move or a power loss",
  {
    nodes: 3,
    networks: 2,
    needs: { ...NGINX, haproxy: "haproxy" },
  },
  async (lab) => {
    const balancer = lab.node(3);
    const [config = ""] = codeBlocks(sectionText(PAGE, "## Load balancer"), "text");
    const path = `${balancer.directory}/haproxy.cfg`;
    await Deno.writeTextFile(path, replaceEach(config, { "192.168.1.": "10.77.0." }));
    await balancer.shell(`haproxy -D -n 100 -f ${path} >/dev/null 2>&1`);
    await configureExample(lab, "load-balancer", LAB_ADDRESSES);
    const probe = lab.probe("10.77.0.3", RELAXED);
    const [n1, n2] = await startPair(lab, probe);
    assertEquals((await n1.hb("move", GROUP_NAME, "n2")).code, 0);
    await servedBy(probe, n2);
    await n2.crash();
    await servedBy(probe, n1);
  },
);

const FLOATING = "203.0.113.10";

/**
 * A fake cloud CLI that routes the client to the floating IP's owner. It fails while the file
 * `down` exists.
 */
const mockCloud = ({ directory, client }: DemoLab): string => `#!/bin/sh -e
cd ${directory}
[ ! -e down ] || { echo "503 Service Unavailable" >&2; exit 1; }
case $2 in
show) cat owner 2>/dev/null || true ;;
assign) nsenter -n -t ${client.pid} ip route replace $3 via 10.77.0.\${4#n}; echo $4 >owner ;;
esac
`;

scenario(
  "with floating-ip.toml, if the cloud API fails to assign the address, hb warns and retries without moving the resource",
  {
    networks: 2,
    needs: NGINX,
  },
  async (lab) => {
    const [cloud, claim, down] = ["cloud", "claim", "down"].map((name) =>
      `${lab.directory}/${name}`
    );
    const [script = ""] = codeBlocks(sectionText(PAGE, "## Floating IP"), "sh");
    await Deno.writeTextFile(cloud!, mockCloud(lab), { mode: 0o700 });
    await Deno.writeTextFile(claim!, replaceEach(script, { cloud: cloud! }), { mode: 0o700 });
    await configureExample(lab, "floating-ip", {
      ...LAB_ADDRESSES,
      "/usr/local/sbin/claim-address": claim!,
      'monitor = "5s"': 'monitor = "500ms"',
    });
    const probe = lab.probe(FLOATING, RELAXED);
    const [n1, n2] = await startPair(lab, probe);
    const warnsOf = (node: LabNode) => {
      const warns = async () => new RegExp(`${node.name}.*503 Service Unav`).test(await nagios(n2));
      return until("the status shows the error", EVENTUAL_TIMEOUT_MS, warns, () => nagios(n2));
    };

    console.log("the active node reclaims the address");
    await runOrThrow(lab.client.enter([cloud!, "ip", "assign", FLOATING, "n2"]));
    await until(
      "n1 owns it",
      EVENTUAL_TIMEOUT_MS,
      () => Deno.readTextFileSync(`${lab.directory}/owner`) === "n1\n",
    );

    console.log("the API fails, and then the active node");
    await Deno.writeTextFile(down!, "");
    await warnsOf(n1);
    await servedBy(probe, n1);
    await n1.crash();
    await warnsOf(n2);
    assertMatch(await n2.shell("ip address show lo"), /203\.0\.113\.10/);
    await Deno.remove(down!);
    await servedBy(probe, n2);
  },
);
