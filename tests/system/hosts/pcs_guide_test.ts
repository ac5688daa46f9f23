/**
 * Builds a two-node web cluster with the pcs commands of Clusters from Scratch and Red Hat's guide.
 */
import { assertEquals } from "@std/assert";
import { labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, RELAXED, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { prepareHostsForPcs, runPcs } from "./pcs_hosts.ts";
import { bareHostScenario } from "./host_scenario.ts";

bareHostScenario(
  "the pcs commands in Red Hat's guide set up a web cluster from scratch, and that cluster fails over",
  async (lab) => {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS, RELAXED), lab.monitorAddresses()];
    const serves = ({ name }: BootedHost): Promise<unknown> => {
      const since = labNow();
      return until(
        `${name} serves`,
        EVENTUAL_TIMEOUT_MS,
        () => probe.firstFrom(name, since) !== null,
      );
    };
    await prepareHostsForPcs(lab.hosts);

    await runPcs(n1, "host auth n1 n2 -u hacluster -p secret", /n1: Authorized\nn2: Authorized/);
    await runPcs(n1, "cluster setup mycluster n1 n2", /successfully set up/);
    await n2.shell("! systemctl is-active hb && ! systemctl is-enabled hb");
    await runPcs(n1, "cluster start --all", /n2: Starting Cluster/);
    await runPcs(n1, "cluster enable --all", /n2: Cluster Enabled/);
    await n2.shell("systemctl is-enabled hb");
    await runPcs(n1, "status corosync", /1 +1 n1 \(local\)\n +2 +1 n2/);
    await runPcs(n1, "property set stonith-enabled=false");
    await runPcs(n1, "resource defaults update resource-stickiness=100");
    await runPcs(n1, "resource agents ocf:heartbeat", /^IPaddr2$/m);
    await runPcs(
      n1,
      `resource create ClusterIP ocf:heartbeat:IPaddr2 ip=${SERVICE_ADDRESS} cidr_netmask=24 ` +
        "op monitor interval=30s --group web",
    );
    await runPcs(n1, "resource create WebSite systemd:nginx op monitor interval=1min --group web");
    await serves(n1);
    await runPcs(n1, "status", /WebSite.*Started n1/);

    await runPcs(n2, "cluster stop n1");
    await serves(n2);
    await runPcs(n2, "quorum status", /Nodes: +1\n/, /Quorate: +Yes/);
    await runPcs(n2, "cluster start n1 --wait=60");
    await runPcs(n2, "node standby n2");
    await serves(n1);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
);
