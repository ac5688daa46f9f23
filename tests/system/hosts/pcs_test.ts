/** Builds an active/passive web cluster on booted hosts with pcs commands alone. */
import { assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import { labNetworkPrefix } from "../../../src/cli/demo/lab/cluster_file.ts";
import { EVENTUAL_TIMEOUT_MS, HB, RELAXED, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { installCluster } from "./install_cluster.ts";
import { awaitBothReportActive, bareHostScenario, serveHostName } from "./host_scenario.ts";

const script = (commands: string): string => `set -e; cd /root\n${commands}`;

bareHostScenario("pcs commands build a web cluster that survives a power loss", async (lab) => {
  const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
  const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS, RELAXED), lab.monitorAddresses()];
  const serves = (host: BootedHost): Promise<unknown> => {
    const since = labNow();
    return until(
      `${host.name} serves`,
      EVENTUAL_TIMEOUT_MS,
      () => probe.firstFrom(host.name, since) !== null,
      () => host.diagnostics(),
    );
  };
  const network = labNetworkPrefix(0);
  await n1.copy(HB[0], "/root/hb", 0o755);
  await n1.write(
    "/root/setup.sh",
    `pcs cluster setup shop n1 addr=${network}.1 n2 addr=${network}.2\n`,
  );
  // Accept exit status 1 from `hb convert`, which here only means that the interface name should be
  // reviewed.
  const file = await n1.shell("/root/hb convert /root/setup.sh 2>/dev/null || [ $? = 1 ]");
  await installCluster(lab.hosts, HB[0], file);
  for (const host of lab.hosts) {
    await serveHostName(host);
    await until(`${host.name} has joined`, EVENTUAL_TIMEOUT_MS, async () => {
      const snapshot = (await host.status())?.snapshot;
      return snapshot?.phase === "joined" && snapshot.quorum.held &&
        snapshot.nodes.every(({ standing }) => standing === "online");
    }, () => host.diagnostics());
  }

  await n1.shell(script(`
    pcs property set stonith-enabled=false
    pcs resource defaults update resource-stickiness=100
    pcs resource create VirtualIP IPaddr2 ip=${SERVICE_ADDRESS} cidr_netmask=24 --group web --wait=60
    ip address | grep -F ${SERVICE_ADDRESS}/24
    pcs property set maintenance-mode=true --wait=60
    pcs property set maintenance-mode=false --wait=60
    pcs cluster cib stale.xml
    pcs cluster cib web.xml
    pcs -f web.xml resource create WebSite systemd:nginx op monitor interval=5s
    pcs -f web.xml constraint colocation add WebSite with web INFINITY
    pcs -f web.xml constraint order web then WebSite
    pcs -f web.xml constraint location WebSite prefers n1=50`));
  assertNotMatch(await n1.shell("cat /etc/hb/cluster.toml"), /WebSite/);
  await n1.shell(
    script("pcs cluster cib-push web.xml --config --wait=60; systemctl is-active nginx"),
  );
  await serves(n1);
  assertMatch(await n1.shell(script("! pcs cluster cib-push stale.xml 2>&1")), /has changed since/);

  await awaitBothReportActive({ n1, n2 }, "n1");
  await n2.shell(script("pcs resource ban web n1 --wait=60"));
  await serves(n2);
  assertMatch(await n2.shell(script("pcs constraint --full")), /id:cli-ban-web-on-n1/);
  await n2.shell(script("pcs constraint remove cli-ban-web-on-n1 --wait=60"));
  await awaitBothReportActive({ n1, n2 }, "n2");

  await n2.powerOff();
  await serves(n1);
  assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
});
