/**
 * Builds a two-node web cluster with the pcs commands of Clusters from Scratch and Red Hat's guide.
 */
import { assertEquals } from "@std/assert";
import { labNow, until } from "../../../src/cli/demo/lab/mod.ts";
import { ADDRESS, EVENTUALLY } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { pcs, prepareHosts } from "./pcs_hosts.ts";
import { onBareHosts } from "./stage.ts";

onBareHosts(
  "pcs commands from host auth onwards create a web cluster that fails over",
  async (lab) => {
    const [n1, n2] = lab.hosts as [BootedHost, BootedHost];
    const [probe, holding] = [lab.probe(ADDRESS), lab.watchHolding()];
    const serves = ({ name }: BootedHost): Promise<unknown> => {
      const since = labNow();
      return until(`${name} serves`, EVENTUALLY, () => probe.firstFrom(name, since) !== null);
    };
    await prepareHosts(lab.hosts);

    await pcs(n1, "host auth n1 n2 -u hacluster -p secret", /n1: Authorized\nn2: Authorized/);
    await pcs(n1, "cluster setup mycluster n1 n2", /successfully set up/);
    await n2.shell("! systemctl is-active hb && ! systemctl is-enabled hb");
    await pcs(n1, "cluster start --all", /n2: Starting Cluster/);
    await pcs(n1, "cluster enable --all", /n2: Cluster Enabled/);
    await n2.shell("systemctl is-enabled hb");
    await pcs(n1, "status corosync", /1 +1 n1 \(local\)\n +2 +1 n2/);
    await pcs(n1, "property set stonith-enabled=false");
    await pcs(n1, "resource defaults update resource-stickiness=100");
    await pcs(n1, "resource agents ocf:heartbeat", /^IPaddr2$/m);
    await pcs(
      n1,
      `resource create ClusterIP ocf:heartbeat:IPaddr2 ip=${ADDRESS} cidr_netmask=24 ` +
        "op monitor interval=30s --group web",
    );
    await pcs(n1, "resource create WebSite systemd:nginx op monitor interval=1min --group web");
    await serves(n1);
    await pcs(n1, "status", /WebSite.*Started n1/);

    await pcs(n2, "cluster stop n1");
    await serves(n2);
    await pcs(n2, "quorum status", /Nodes: +1\n/, /Quorate: +Yes/);
    await pcs(n2, "cluster start n1 --wait=60");
    await pcs(n2, "node standby n2");
    await serves(n1);
    assertEquals(holding.overlaps(ADDRESS), []);
  },
);
