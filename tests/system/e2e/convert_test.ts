/**
 * Converts a Heartbeat configuration and runs the result on two hosts that have the original names
 * and addresses. The test changes only the path of the keys file in the converted configuration.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { type DemoLab, until } from "../../../src/cli/demo/lab/mod.ts";
import { EVENTUAL_TIMEOUT_MS, scenario } from "./scenario.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";

const DEADTIME = 30_000;
const ADDRESS = "10.21.192.238";
const UNIT = "nginx-group";

const HA_CF = `debugfile /var/log/ha-debug
logfile /var/log/ha-log
logfacility local0
crm on
bcast eth0 # 广播心跳的网卡
keepalive 2 # 心跳间隔（秒）
deadtime 30 # 多久没有心跳就认为节点已死
warntime 10
initdead 120
udpport 694
baud 19200
ucast eth0 192.168.1.2 # 对方的地址
auto_failback on
node node1
node node2
ping 192.168.12.1
respawn hacluster /usr/lib64/heartbeat/ipfail
respawn hacluster /usr/lib64/heartbeat/cibmon -d
apiauth ipfail gid=haclient uid=hacluster
apiauth cibmon gid=haclient uid=hacluster
`;

scenario("a cluster converted from Heartbeat's files starts and fails over", {
  needs: { nginx: "nginx-light" },
}, async (lab) => {
  await makeHosts(lab);
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const old = `${n1.directory}/ha.d`;
  await Deno.mkdir(old);
  await Deno.writeTextFile(`${old}/ha.cf`, HA_CF);
  await Deno.writeTextFile(`${old}/haresources`, `redhat6.4_3 ${ADDRESS} nginx\n`);
  await Deno.writeTextFile(`${old}/authkeys`, "auth 1\n1 crc\n", { mode: 0o600 });

  const { code, output } = await n1.hb("convert", old, "-o", `${n1.directory}/new`);
  assertEquals(code, 78, output);
  assertStringIncludes(output, "haresources:1:1: error: redhat6.4_3");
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
      ip addr add 192.168.1.${number}/24 dev eth0
      ip addr add 10.21.192.${number}/24 dev eth0
      ip route add 192.168.12.0/24 dev eth0
      mount -t tmpfs tmpfs /var/log && mkdir /var/log/nginx`);
  }
  const [program = "", ...args] = lab.client.enter([
    "sh",
    "-c",
    "ip addr add 10.21.192.100/24 dev eth0 && ip addr add 192.168.12.1/24 dev eth0",
  ]);
  const { success } = await new Deno.Command(program, { args }).output();
  assert(success, "the client got its addresses");
}
