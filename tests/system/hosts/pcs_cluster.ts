/** `deno task pcs-cluster-test`: the `pcs cluster` commands that pcs_guide_test.ts has no time for. */
import { ADDRESS } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { expect } from "./expect_exit.ts";
import { pcs, prepareHosts } from "./pcs_hosts.ts";
import { onBareHosts } from "./stage.ts";

onBareHosts("pcs resizes, restarts and destroys a cluster", async (lab) => {
  const [n1, n2, n3] = lab.hosts as [BootedHost, BootedHost, BootedHost];
  const setup = (name: string) => n1.run("pcs", "cluster", "setup", name, "n1", "n2");
  await prepareHosts(lab.hosts);
  await pcs(n1, "cluster destroy");
  await pcs(n1, "cluster setup shop n1 n2 --start --enable totem token=5000");
  await pcs(n2, "cluster config", /Cluster Name: shop/, /token: 5000/);
  await pcs(n1, `resource create ClusterIP IPaddr2 ip=${ADDRESS} cidr_netmask=24 --wait=60`);
  await expect(setup("other"), 1, /already belongs/);

  await pcs(n1, "cluster node add n3 --start --enable");
  await pcs(n3, "quorum status", /Nodes: +3\n/, /Quorum: +2\n/);
  await pcs(n1, "cluster node remove n3");
  await n1.shell("echo '# edited' >>/etc/hb/cluster.toml");
  await pcs(n1, "cluster sync");
  await n2.shell("grep edited /etc/hb/cluster.toml");

  await pcs(n1, "cluster stop --all");
  await pcs(n1, "cluster disable n2");
  await n2.shell("! systemctl is-active hb && ! systemctl is-enabled hb");
  await pcs(n2, "cluster start --all");
  await pcs(n2, "cluster destroy --all", /n1: Successfully destroyed/);
  for (const host of [n1, n2]) {
    await host.shell(`! ip address | grep -F ${ADDRESS} && ! systemctl is-enabled hb`);
  }
  await expect(setup("other"), 0);
}, 3);
