/**
 * Converts a Heartbeat configuration and runs the result on two hosts that have the original names
 * and addresses. The test changes only the path of the keys file in the converted configuration.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { type DemoLab, until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, scenario } from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const DEADTIME = 30_000;
const ADDRESS = "10.88.4.20";
const UNIT = "nginx-group";

const HA_CF = `node node1
node node2
crm on
auto_failback on
udpport 694
bcast eth0 # 两台服务器在同一个机柜
ucast eth0 172.24.8.2 # 仓库的备用机
baud 38400
keepalive 3 # 夜间备份时负载较高
warntime 12
deadtime 30
initdead 90
ping 172.24.60.1
apiauth ipfail uid=hacluster gid=haclient
respawn hacluster /usr/libexec/heartbeat/ipfail
apiauth cibmon uid=hacluster
respawn hacluster /usr/libexec/heartbeat/cibmon
logfacility local5
logfile /var/log/warehouse.log
debugfile /var/log/warehouse.debug
`;

scenario("a cluster converted from Heartbeat's files starts and fails over", {
  needs: { nginx: "nginx-light" },
}, async (lab) => {
  await makeHosts(lab);
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const old = `${n1.directory}/ha.d`;
  await Deno.mkdir(old);
  await Deno.writeTextFile(`${old}/ha.cf`, HA_CF);
  await Deno.writeTextFile(`${old}/haresources`, `retired-web ${ADDRESS} nginx\n`);
  await Deno.writeTextFile(`${old}/authkeys`, "auth 1\n1 crc\n", { mode: 0o600 });

  const { code, output } = await n1.hb("convert", old, "-o", `${n1.directory}/new`);
  assertEquals(code, 78, output);
  assertStringIncludes(output, "haresources:1:1: error: retired-web");
  const config = await Deno.readTextFile(`${n1.directory}/new/cluster.toml`);
  await lab.configure(config.replace("[cluster]\n", `$&keys = "${n1.directory}/new/keys"\n`));

  const probe = lab.probe(ADDRESS);
  const addressMonitor = monitorAddresses(lab);
  for (const node of lab.nodes) {
    const checked = await node.hb("check", `${node.directory}/cluster.toml`);
    assertEquals(checked.code, 0, checked.output);
    node.start();
  }
  await until("an answer", EVENTUAL_TIMEOUT_MS, () => probe.last !== null, () => n1.diagnostics());
  const [activeNode, other] = probe.last?.from === "n1" ? [n1, n2] : [n2, n1];
  await other.sees(UNIT, activeNode === n1 ? "node1" : "node2", EVENTUAL_TIMEOUT_MS);

  const crashed = await activeNode.crash();
  await until(
    `${other.name} answers`,
    DEADTIME + EVENTUAL_TIMEOUT_MS,
    () => probe.firstFrom(other.name, crashed) !== null,
    () => other.diagnostics(),
  );
  const gap = probe.longestGap(crashed);
  console.log(`converted cluster, crash: the client waited ${Math.round(gap)} ms`);
  assertEquals((await other.status())?.deadtime, DEADTIME);
  assertEquals(addressMonitor.overlaps(ADDRESS), []);
});

/** Gives the hosts the names and networks of the Heartbeat files, and a private /var/log. */
async function makeHosts(lab: DemoLab): Promise<void> {
  for (const [index, node] of lab.nodes.entries()) {
    const number = index + 1;
    await node.shell(`
      hostname node${number}
      ip addr add 172.24.8.${number}/24 dev eth0
      ip addr add 10.88.4.${number}/24 dev eth0
      ip route add 172.24.60.0/24 dev eth0
      mount -t tmpfs tmpfs /var/log && mkdir /var/log/nginx`);
  }
  const [program = "", ...args] = lab.client.enter([
    "sh",
    "-c",
    "ip addr add 10.88.4.100/24 dev eth0 && ip addr add 172.24.60.1/24 dev eth0",
  ]);
  const { success } = await new Deno.Command(program, { args }).output();
  assert(success, "the client got its addresses");
}
