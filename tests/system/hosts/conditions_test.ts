/** Tests the alerts for conditions on booted hosts, with a mock webhook on each of them. */
import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { bareHostScenario, setUpWebCluster } from "./host_scenario.ts";
import { alertsIn, WEBHOOK } from "./webhook.ts";

const ALERT = `[[alert]]
name = "pager"
webhook = "http://127.0.0.1:8099/"
on = ["condition"]

[[alert]]
name = "chat"
webhook = "http://127.0.0.1:8099/"
on = ["incident"]
`;

/** The webhook listens on loopback, which a partition does not cut. */
const UNIT = `[Service]
ExecStart=/usr/bin/perl /root/webhook.pl 127.0.0.1:8099 /root/alerts
[Install]
WantedBy=multi-user.target
`;

const alertsOf = async (hosts: readonly BootedHost[]) =>
  alertsIn((await Promise.all(hosts.map((host) => host.shell("cat /root/alerts")))).join(""));

/** Returns the critical alerts that the hosts have sent, such as `n1 began no_quorum`. */
async function criticalAlerts(hosts: readonly BootedHost[]): Promise<readonly string[]> {
  return (await alertsOf(hosts))
    .filter(({ severity }) => severity === "critical")
    .map(({ reporter, state, code }) => `${reporter} ${state} ${code}`);
}

bareHostScenario(
  "a webhook receives a loss of quorum and a split brain, but nothing critical in a rolling reboot",
  async (lab) => {
    const { hosts } = lab;
    const addressMonitor = lab.monitorAddresses();
    const eventually = (what: string, isTrue: () => boolean | Promise<boolean>) =>
      until(what, EVENTUAL_TIMEOUT_MS, isTrue, async () => `${await criticalAlerts(hosts)}`, 300);
    const awaitHealthy = async (): Promise<void> => {
      for (const host of hosts) {
        await eventually(`${host.name} reports a served cluster of three`, async () => {
          const snapshot = (await host.status())?.snapshot;
          return snapshot?.units.find(({ name }) => name === GROUP_NAME)?.holders.length === 1 &&
            snapshot.nodes.every(({ standing }) => standing === "online");
        });
      }
    };
    const awaitAlert = (line: RegExp) =>
      eventually(
        `${line}`,
        async () => (await criticalAlerts(hosts)).some((one) => line.test(one)),
      );

    await Promise.all(hosts.map(async (host) => {
      await host.write("/root/webhook.pl", WEBHOOK);
      await host.write("/etc/systemd/system/webhook.service", UNIT);
      await host.shell("touch /root/alerts && systemctl enable --now webhook");
    }));
    // With this policy, one partition causes both a loss of quorum and a split brain.
    await setUpWebCluster(hosts, {
      more: ALERT,
      noQuorum: "ignore",
      deadtime: "2s",
      initdead: "30s",
    });
    await awaitHealthy();

    console.log("a rolling reboot");
    for (const host of hosts) {
      const { generation } = (await host.status())!.snapshot;
      await host.run("systemctl", "reboot");
      await eventually(
        `${host.name} has rebooted`,
        async () => ((await host.status())?.snapshot.generation ?? 0) > generation,
      );
      await host.booted();
      await awaitHealthy();
    }
    assertEquals(await criticalAlerts(hosts), []);

    console.log("the active host is isolated");
    const { holder } = (await hosts[0]!.status())!.snapshot.units[0]!;
    const isolated = hosts.find(({ name }) => name === holder)!;
    await isolated.disconnectSilently();
    await eventually(
      "two hosts have the address",
      () => addressMonitor.nodesWith(SERVICE_ADDRESS).length === 2,
    );
    await awaitAlert(/began no_quorum/);
    assertEquals(await criticalAlerts(hosts), [`${isolated.name} began no_quorum`]);
    const isOutage = ({ downtime = "" }) => downtime.includes(`last heartbeat from ${holder}`);
    await eventually(
      "the majority has reported the failover",
      async () => (await alertsOf(hosts)).some(isOutage),
    );
    assertEquals((await alertsOf(hosts)).filter(isOutage).length, 1);
    await isolated.reconnectSilently();
    await awaitAlert(/began split_brain/);
    await awaitAlert(/ended split_brain/);
    await awaitAlert(/ended no_quorum/);
    assertEquals((await criticalAlerts(hosts)).map((line) => line.slice("n1 ".length)).toSorted(), [
      "began no_quorum",
      "began split_brain",
      "ended no_quorum",
      "ended split_brain",
    ]);
  },
  3,
);
