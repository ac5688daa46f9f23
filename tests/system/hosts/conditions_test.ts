/** Tests the alerts for conditions on booted hosts, with a mock webhook on each of them. */
import { assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { bareHostScenario, setUpWebCluster } from "./host_scenario.ts";

const ALERT = `[[alert]]
name = "pager"
webhook = "http://127.0.0.1:8099/"
on = ["condition"]
`;

/** Appends each request body to a file. It listens on loopback, which a partition does not cut. */
const WEBHOOK = String.raw`use IO::Socket::INET;
my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:8099", Listen => 9, ReuseAddr => 1) or die;
while (my $client = $server->accept) {
  my $length = 0;
  while (<$client>) { last if /^\r$/; $length = $1 if /^content-length: (\d+)/i }
  read $client, my $body, $length;
  open my $file, ">>", "/root/alerts" or die;
  print $file "$body\n";
  close $file;
  print $client "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n";
}
`;

const UNIT = `[Service]
ExecStart=/usr/bin/perl /root/webhook.pl
[Install]
WantedBy=multi-user.target
`;

/** Returns the critical alerts that the hosts have sent, such as `n1 began no_quorum`. */
async function criticalAlerts(hosts: readonly BootedHost[]): Promise<readonly string[]> {
  const files = await Promise.all(hosts.map((host) => host.shell("cat /root/alerts")));
  return (files.join("").match(/.*\n/g) ?? []).map((line) => JSON.parse(line))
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
