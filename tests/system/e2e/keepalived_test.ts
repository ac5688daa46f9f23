/**
 * Converts the keepalived.conf files of two hosts, and runs hb with the result. hb must put the
 * virtual IP on the same node as keepalived would. The tests cover priorities, a weighted health
 * check and a host failure.
 *
 * `advert_int 1` converts to a deadtime of 4 s. The health check runs every second.
 */
import { assertEquals, assertLess } from "@std/assert";
import { type DemoLab, labNow, sleepMillis, until } from "../../../src/cli/demo/lab/mod.ts";
import { watchService } from "./continuity.ts";
import {
  awaitSoleActiveNode,
  EVENTUAL_TIMEOUT_MS,
  RELAXED,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

/**
 * The most common keepalived.conf in practice: the priorities differ by 1, and the check has a
 * weight of 2.
 */
const keepalived = (state: string, priority: number, own: string, other: string) => `
global_defs {
  router_id LVS_DEVEL
}
vrrp_script chk_web {
  script "test ! -e /run/broken"
  interval 1
  timeout 30
  weight 2
}
vrrp_instance VI_1 {
  state ${state}
  interface eth0
  virtual_router_id 51
  priority ${priority}
  advert_int 1
  unicast_src_ip ${own}
  unicast_peer {
    ${other}
  }
  authentication {
    auth_type PASS
    auth_pass 1111
  }
  virtual_ipaddress {
    ${SERVICE_ADDRESS}/24
  }
  track_script {
    chk_web
  }
}
`;

/**
 * Writes each node's keepalived.conf, and configures the nodes with the result of `hb convert` for
 * both files.
 * @param more Additional lines for [cluster].
 */
async function convertPair(lab: DemoLab, more = ""): Promise<void> {
  const n1 = lab.node(1);
  const files = {
    n1: keepalived("MASTER", 101, "10.77.0.1", "10.77.0.2"),
    n2: keepalived("BACKUP", 100, "10.77.0.2", "10.77.0.1"),
  };
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${lab.directory}/${name}/keepalived.conf`, text);
  }
  const paths = Object.keys(files).map((name) => `${lab.directory}/${name}/keepalived.conf`);
  const converted = await n1.hb("convert", ...paths);
  assertEquals(converted.code, 0, converted.output);
  await lab.configure(
    converted.output.replace("[cluster]\n", `[cluster]\nkeys = "${lab.directory}/keys"\n${more}`),
  );
  const checked = await n1.hb("check", `${n1.directory}/cluster.toml`);
  assertEquals(checked.code, 0, checked.output);
}

scenario(
  "a cluster converted from keepalived's files serves the client and fails over",
  {},
  async (lab) => {
    const [n1, n2] = [lab.node(1), lab.node(2)];
    await convertPair(lab);
    const probe = lab.probe(SERVICE_ADDRESS, RELAXED);
    const addressMonitor = monitorAddresses(lab);
    for (const node of lab.nodes) {
      await node.shell(`/etc/init.d/${lab.service} start`);
      node.start();
    }
    await until(
      "an answer from n1",
      EVENTUAL_TIMEOUT_MS,
      () => probe.last?.from === "n1",
      () => n1.diagnostics(),
    );

    await n1.shell("touch /run/broken");
    const broken = labNow();
    await until("n2 answers", EVENTUAL_TIMEOUT_MS, () => probe.firstFrom("n2", broken) !== null);
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);

    await n1.shell("rm /run/broken");
    await until("n1 answers again", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n1");
    await awaitSoleActiveNode(addressMonitor, "n1", EVENTUAL_TIMEOUT_MS);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);

    const crashed = await n1.crash();
    await until("n2 answers", EVENTUAL_TIMEOUT_MS, () => probe.firstFrom("n2", crashed) !== null);
    assertEquals((await n2.status())?.deadtime, 4000);
    await awaitSoleActiveNode(addressMonitor, "n2", EVENTUAL_TIMEOUT_MS);
    await n2.sees("VI_1", "n2", EVENTUAL_TIMEOUT_MS);
  },
);

const NEEDS = { needs: { keepalived: "keepalived" } };

scenario("a live pair migrates from keepalived to hb without downtime", NEEDS, async (lab) => {
  await convertPair(lab, "maintenance_mode = true\n");
  const n1 = lab.node(1);
  const addressMonitor = monitorAddresses(lab);
  const probe = lab.probe(SERVICE_ADDRESS, RELAXED);
  for (const node of lab.nodes) {
    await node.shell(`/etc/init.d/${lab.service} start`);
    await node.shell(`keepalived --use-file=${node.directory}/keepalived.conf`);
    // Wait for n1 before starting n2. Otherwise, n2 can briefly become master and leave its MAC
    // address in the client's ARP cache.
    await until("keepalived serves on n1", EVENTUAL_TIMEOUT_MS, () => probe.last?.from === "n1");
  }

  const assertUninterrupted = await watchService(n1, { probe, addressMonitor });
  for (const node of lab.nodes) node.start();
  for (const node of lab.nodes) await node.sees("VI_1", "n1", EVENTUAL_TIMEOUT_MS);
  // Kill keepalived with SIGKILL, so that it cannot remove the virtual IP. Kill the backup first,
  // so that it does not take over when the master dies.
  for (const node of lab.nodes.toReversed()) {
    assertLess(1, node.killAll("keepalived"), "keepalived did not run");
  }
  assertEquals((await n1.hb("maintenance", "off")).code, 0);
  // Wait until hb has monitored the address again and run its checks.
  await sleepMillis(15_000);
  for (const node of lab.nodes) await node.sees("VI_1", "n1", EVENTUAL_TIMEOUT_MS);
  await assertUninterrupted();
});
