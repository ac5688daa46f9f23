/**
 * Tests virtual IPs on containers in which a real NetworkManager manages the network interfaces.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import {
  type LabClusterOptions,
  labNow,
  sleepMillis,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, RELAXED, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import type { BootedLab } from "../../support/lab/booted_lab.ts";
import {
  enableNetworkManager,
  GATEWAY,
  moveClientBehindRouter,
  NM_PROFILE,
  rebootSwitch,
} from "../../support/lab/nmcli.ts";
import { awaitBothReportActive, bareHostScenario, setUpWebCluster } from "./host_scenario.ts";

/**
 * The duration of a simulated switch reboot, in milliseconds. It exceeds the 6 s without a carrier
 * after which NetworkManager removes the addresses.
 */
const SWITCH_REBOOT = 8500;

const PING = `[[ping]]\naddress = "${GATEWAY}"\n`;

/**
 * Starts a cluster with a short deadtime. n1 serves a client that is behind a router.
 */
async function startCluster(lab: BootedLab, cluster: Partial<LabClusterOptions>) {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  await enableNetworkManager(lab.hosts);
  await moveClientBehindRouter(lab, SERVICE_ADDRESS);
  const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS, RELAXED), lab.monitorAddresses()];
  await setUpWebCluster(lab.hosts, {
    keepalive: "250ms",
    deadtime: "2s",
    initdead: "16s",
    ...cluster,
  });

  const statuses = () => Promise.all(lab.hosts.map((host) => host.status()));
  const serves = async (...hosts: readonly BootedHost[]): Promise<void> => {
    const from = labNow() + 50;
    await until(
      `${hosts.map(({ name }) => name).join(" or ")} serves`,
      EVENTUAL_TIMEOUT_MS,
      () => hosts.some(({ name }) => probe.firstFrom(name, from) !== null),
    );
  };
  /** Waits until both hosts are configured and online, and checks that nothing has failed. */
  const recovered = async (): Promise<void> => {
    await until(
      "the cluster is healthy",
      EVENTUAL_TIMEOUT_MS,
      async () =>
        addressMonitor.nodesWith(SERVICE_ADDRESS).length === 1 &&
        lab.hosts.every(({ vethLinks }) =>
          addressMonitor.nodesWith(vethLinks[0]!.address).length === 1
        ) &&
        (await statuses()).every((status) =>
          status?.snapshot.nodes.every(({ standing, attributes }) =>
            standing === "online" && Object.keys(attributes.transient).length === 0
          )
        ),
    );
    const events = (await statuses()).flatMap((status) => status!.events);
    assertEquals(events.filter(({ event }) => event.kind === "failures"), []);
  };
  await awaitBothReportActive({ n1, n2 }, "n1");
  await serves(n1);
  return { n1, n2, probe, addressMonitor, serves, recovered };
}

bareHostScenario(
  "if the active node loses its own IP address or its default route, the service moves to the other node",
  async (lab) => {
    const { n1, n2, probe, addressMonitor, serves, recovered } = await startCluster(lab, {
      // NetworkManager interrupts the only link while it reactivates the profile.
      deadtime: "8s",
      more: PING,
    });

    // Only a DC can act on its own loss while no link works.
    await n2.shell("systemctl stop hb");
    const isDc = async () => (await n1.status())?.snapshot.coordinator === "n1";
    await until("n1 is the DC", EVENTUAL_TIMEOUT_MS, isDc);
    await n2.shell("systemctl start hb");
    await awaitBothReportActive({ n1, n2 }, "n1");
    await recovered();
    assertEquals(await isDc(), true);

    console.log("a reactivated profile moves nothing");
    await n1.shell(`nmcli connection up ${NM_PROFILE}`);
    await serves(n1);
    await sleepMillis(1500);
    assertEquals(probe.firstFrom("n2", 0), null);

    console.log("a slow reactivation within deadtime moves nothing");
    const nginx = () => n1.shell("systemctl show --property=MainPID nginx");
    const before = await nginx();
    await n1.shell(
      `nmcli connection down ${NM_PROFILE} && sleep 2 && nmcli connection up ${NM_PROFILE}`,
    );
    await serves(n1, n2);
    await recovered();
    assertEquals([probe.firstFrom("n2", 0), await nginx()], [null, before]);

    console.log("the profile is deactivated");
    await n1.shell(`nmcli connection down ${NM_PROFILE}`);
    await serves(n2);
    await n1.shell(`nmcli connection up ${NM_PROFILE}`);
    await recovered();

    console.log("the default route is lost");
    await n2.shell("ip route del default");
    await serves(n1);
    await n2.shell(`nmcli connection up ${NM_PROFILE}`);
    await recovered();

    console.log("the host's address expires, and the virtual IP remains");
    await runOrThrow(n1.space.enter(["sysctl", "net.ipv4.conf.eth0.promote_secondaries=1"]));
    await n1.shell(`ip address del ${n1.vethLinks[0]?.address}/24 dev eth0`);
    await serves(n2);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);

bareHostScenario(
  "after the network switch reboots, every host regains its own IP address, and no resource fails",
  async (lab) => {
    const [first, second] = lab.hosts as [BootedHost, BootedHost];
    const cable = `ip link add eth1 type veth peer name eth1 netns ${second.space.pid}`;
    await runOrThrow(first.space.enter(cable.split(" ")));
    for (const [index, host] of lab.hosts.entries()) {
      await host.shell(`ip address add 10.77.1.${index + 1}/24 dev eth1 && ip link set eth1 up`);
    }
    const { n1, n2, probe, serves, recovered } = await startCluster(lab, {
      links: ["ucast", "ucast"],
    });
    const nginx = () => n1.shell("systemctl show --property=MainPID nginx");
    const before = await nginx();

    console.log("a second link works, so nothing moves");
    const [, status] = await Promise.all([
      rebootSwitch(lab.hosts, SWITCH_REBOOT),
      sleepMillis(SWITCH_REBOOT / 2).then(() => n2.hb("status", "-1")),
    ]);
    assertMatch(status.output, /Virtual IP unreachable: the interface of web-vip on n1/);
    await recovered();
    await serves(n1);
    assertEquals([probe.firstFrom("n2", 0), await nginx()], [null, before]);

    console.log("no other link works, so both nodes take over");
    await n1.shell("ip link set eth1 down");
    await rebootSwitch(lab.hosts, SWITCH_REBOOT);
    await recovered();
    await serves(n1, n2);
  },
);
