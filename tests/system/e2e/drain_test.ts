/** Tests draining with idle connections, which only a reply proves to be alive. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { runLabCommand } from "../../../src/cli/demo/lab/command.ts";
import { type LabNode, sleepMillis } from "../../../src/cli/demo/lab/mod.ts";
import { monitorAddresses } from "../../support/lab/address_monitor.ts";
import { eventually, eventuallyMatches } from "../../support/eventually.ts";
import {
  awaitClean,
  hb,
  LEFTOVERS,
  macOf,
  needs,
  resolveAgain,
  SERVER,
  startCluster,
} from "./drain_site.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, scenario, SERVICE_ADDRESS } from "./scenario.ts";

scenario("open connections survive moves over three nodes, and only one node accepts new ones", {
  nodes: 3,
  needs,
}, async (lab) => {
  const client = await startCluster(lab, "5m");
  const [n1, n2, n3] = [lab.node(1), lab.node(2), lab.node(3)];
  assertEquals(await client.ask("first"), "n1");
  await hb(n1, "move", GROUP_NAME, "n2");
  assertEquals([await client.ask("first"), await client.ask("second")], ["n1", "n2"]);
  await eventuallyMatches(() => hb(n3, "status"), /Draining: n1 is finishing 2 connections to vip/);
  assertEquals(await resolveAgain(lab, () => client.ask("first")), [await macOf(n2)]);

  // A client with an outdated ARP entry gets no connection from the old node.
  await eventually(async () => /drain-vip.*closed/.test(await hb(n3, "status", "-A")));
  const stale = await runLabCommand(lab.client.enter([
    "sh",
    "-c",
    `ip neighbour replace ${SERVICE_ADDRESS} lladdr ${await macOf(n1)} dev eth0 nud permanent
    python3 -c 'import socket; socket.create_connection(("${SERVICE_ADDRESS}", 7), 0.5)'
    ip neighbour delete ${SERVICE_ADDRESS} dev eth0`,
  ]));
  assertMatch(stale.output, /timed out/);

  // The rules come back after a reload of the firewall that removes all tables.
  await n1.shell("nft flush ruleset");
  await eventually(async () => /arp hb_drain/.test(await n1.shell("nft list tables")));

  await hb(n1, "move", GROUP_NAME, "n3");
  const all = async () => [await client.ask("first"), await client.ask("second")];
  assertEquals([...await all(), await client.ask("third")], ["n1", "n2", "n3"]);
  await hb(n1, "move", GROUP_NAME, "n1");
  assertEquals([...await all(), await client.ask("third")], ["n1", "n2", "n3"]);
  assertEquals(await resolveAgain(lab, all), [await macOf(n1)]);

  await client.close("second");
  await client.close("third");
  await awaitClean(n1, n2, n3);
  assertEquals(await client.ask("first"), "n1");
});

scenario("a standby or a shutdown keeps the service running until the connections end", {
  needs,
}, async (lab) => {
  const client = await startCluster(lab, "5m");
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const runs = (node: LabNode) => node.processes("nginx").length > 0;
  assertEquals(await client.ask("first"), "n1");
  const standby = hb(n1, "standby");
  await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
  const waited = await n2.hb("standby", "n1", "--timeout", "2s");
  assertMatch(waited.output, /Draining: n1 is finishing 2 connections[^]*Cannot set n1 to standby/);
  assertEquals([await client.ask("first"), runs(n1)], ["n1", true]);
  await client.close("first");
  assertMatch(await standby, /n1 is in standby .* n1 can be rebooted/);
  assert(!runs(n1));
  await hb(n1, "online");
  await eventually(async () => (await n1.hb("status", "--nagios")).code === 0 && runs(n1));

  assertEquals(await client.ask("second"), "n2");
  const stopped = n2.stop();
  await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
  assertEquals([await client.ask("second"), runs(n2)], ["n2", true]);
  await client.close("second");
  assertEquals(await stopped, 0);
  assertEquals((await n2.shell(LEFTOVERS)).trim(), "");
  await awaitClean(n1);
});

scenario("connections are reset after the drain time, after a failure, and without nft", {
  needs,
}, async (lab) => {
  const client = await startCluster(lab, "2s");
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const log = (node: LabNode) => Deno.readTextFileSync(node.logFile);
  assertEquals(await client.ask("idle"), "n1");
  await hb(n1, "move", GROUP_NAME, "n2");
  await awaitClean(n1, n2);
  await eventuallyMatches(() => log(n1), /Draining timed out: hb cut 2 connections to vip/);
  assertEquals(await client.ask("idle"), "reset");

  assertEquals(await client.ask("failed"), "n2");
  n2.killService();
  await n2.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
  assertEquals(await client.ask("failed"), "reset");
  assert(!log(n2).includes("Draining"), log(n2));
  await hb(n1, "cleanup");
  await eventually(async () => (await n1.hb("status", "--nagios")).code === 0);

  assertEquals(await client.ask("plain"), "n1");
  await n1.shell("mount --bind /dev/null $(readlink -f /usr/sbin/nft)");
  assertMatch(
    await hb(n1, "move", GROUP_NAME, "n2"),
    /Warning: Draining failed: hb cut 2 connections to vip because nft cannot run/,
  );
  assertEquals([await client.ask("plain"), await client.ask("new")], ["reset", "n2"]);
});

/** Each node has its own /run. */
const REACTIONS = `preflight = ["test", "!", "-e", "/run/misspelled"]
on_drain = ["sh", "-c", "echo reload >>/run/reloads"]
check = { command = ["test", "!", "-e", "/run/broken"], interval = "300ms", timeout = "30s" }`;

scenario("on_drain needs a passing preflight, and a failing check ends the drain", {
  needs,
}, async (lab) => {
  const client = await startCluster(lab, "5m", "4s", REACTIONS);
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const logs = (node: LabNode, text: string) =>
    eventually(() => Deno.readTextFileSync(node.logFile).includes(text), text);
  const reloads = async (node: LabNode) => (await node.shell("cat /run/reloads 2>&-; true")).trim();
  assertEquals(await client.ask("first"), "n1");
  await hb(n1, "move", GROUP_NAME, "n2");
  await logs(n1, "on_drain asked the clients of service to leave");
  assertEquals(await client.ask("first"), "n1");
  await n1.shell("touch /run/broken");
  await logs(n1, "hb cut 2 connections to vip because service or its health check failed");
  assertEquals(await client.ask("first"), "reset");
  assertEquals([await reloads(n1), await reloads(n2)], ["reload", ""]);

  await n1.shell("rm /run/broken");
  await hb(n1, "cleanup");
  await eventually(async () => (await n1.hb("status", "--nagios")).code === 0);
  assertEquals(await client.ask("second"), "n2");
  await n2.shell("touch /run/misspelled");
  await hb(n1, "move", GROUP_NAME, "n1");
  await logs(n2, "Clients not asked to leave: preflight test failed");
  assertEquals([await client.ask("second"), await reloads(n2)], ["n2", ""]);
});

scenario("a drain counts connections behind NAT, and ends if forwarded packets are dropped", {
  needs,
}, async (lab) => {
  const client = await startCluster(lab, "5m");
  const [n1, n2] = [lab.node(1), lab.node(2)];
  // A container with a published port: the host has no socket on the virtual IP.
  await n1.shell(`set -e; ip netns add box; ip link add box up type veth peer name eth0 netns box
    ip address add 172.31.0.1/24 dev box; ip address add fd01::1/64 dev box nodad
    ip netns exec box sh -ec 'ip link set eth0 up
      ip address add 172.31.0.2/24 dev eth0; ip route add default via 172.31.0.1
      ip address add fd01::2/64 dev eth0 nodad; ip route add default via fd01::1'
    ip netns exec box python3 -c '${SERVER}' >/dev/null 2>&1 &
    until ip netns exec box ss -Hlnt | grep -q ':7 '; do sleep 0.05; done
    sysctl -q net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1
    for hook in prerouting output; do nft "add table inet nat
      add chain inet nat $hook { type nat hook $hook priority -100; }
      add rule inet nat $hook ip daddr ${SERVICE_ADDRESS} tcp dport 7 dnat ip to 172.31.0.2
      add rule inet nat $hook ip6 daddr fd00::200 tcp dport 7 dnat ip6 to fd01::2"; done`);
  assertEquals(await client.ask("first"), "n1");
  await hb(n1, "move", GROUP_NAME, "n2");
  await eventually(async () => /drain-vip.*2 closed/.test(await hb(n2, "status", "-A")));
  for (const _ of [1, 2, 3]) assertEquals(await client.ask("first"), "n1");
  await eventually(async () => /sent:.*sent:/.test(await hb(n1, "status", "-A")));
  // The old node's health check must still reach the container.
  await n1.shell(
    `python3 -c 'import socket; socket.create_connection(("${SERVICE_ADDRESS}", 7), 5)'`,
  );
  assertEquals(await client.ask("first"), "n1");
  await client.close("first");
  await eventually(() => Deno.readTextFileSync(n1.logFile).includes("Draining finished: all"));
  await n1.shell("nft delete table inet nat");
  await awaitClean(n1, n2);

  // Only IPv6 is filtered, as a switch with source guard would do it.
  await n1.shell(`nft 'add table inet guard
    add chain inet guard out { type filter hook postrouting priority 0; }
    add rule inet guard out ip6 saddr fd00::100 drop'`);
  assertEquals(await client.ask("second"), "n2");
  await hb(n1, "move", GROUP_NAME, "n1");
  assertEquals(await client.ask("second"), "n2 reset");
  await awaitClean(n2);
  await eventuallyMatches(
    () => Deno.readTextFileSync(n2.logFile),
    /because the network drops the packets/,
  );
});

/** Waits on a silent connection. With `ask`, it sends a byte once the file /run/ask exists. */
const waiter = (ask: boolean): string => `python3 -c 'import os, socket, time
one = socket.create_connection(("${SERVICE_ADDRESS}", 7), 30)
open("/run/held", "w")
${ask ? 'while not os.path.exists("/run/ask"): time.sleep(0.05)\none.send(b"?")' : ""}
try: one.recv(1)
except ConnectionError: print("reset")'`;

scenario("a drain tracks no connection, and resets those that cannot continue", {
  nodes: 3,
  needs,
}, async (lab) => {
  const client = await startCluster(lab, "5m");
  const [n1, n2, n3] = [lab.node(1), lab.node(2), lab.node(3)];
  const waiters = Promise.all([n2.shell(waiter(false)), n3.shell(waiter(true))]);
  for (const node of [n2, n3]) await node.shell("until [ -e /run/held ]; do sleep 0.05; done");
  // n1 loses its end of n3's connection, and n3 does not learn of it.
  await n1.shell(`set -e; nft 'add table ip mute
    add chain ip mute out { type filter hook output priority 0; }
    add rule ip mute out tcp sport 7 drop'
    ss -K dst ${n3.vethLinks[0]!.address} sport 7; nft delete table ip mute`);
  assertEquals(await client.ask("first"), "n1");
  await hb(n1, "move", GROUP_NAME, "n2");
  await n3.shell("touch /run/ask");
  assertEquals((await waiters).map((output) => output.trim()), ["reset", "reset"]);
  assertEquals([await client.ask("first"), await client.ask("second")], ["n1", "n2"]);
  const tracked = "cat /proc/sys/net/netfilter/nf_conntrack_count 2>&- || echo 0";
  assertEquals((await n2.shell(tracked)).trim(), "0");
});

scenario("hb restart waits for the active instance's clients, and returns the address", {
  needs,
}, async (lab) => {
  const client = await startCluster(lab, "5m");
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const processes = () => [n1, n2].map((node) => node.processes("nginx").join());
  const before = processes();
  const restarted = () => processes().map((now, index) => now !== before[index]);
  assertEquals(await client.ask("first"), "n1");
  const restart = hb(n1, "restart", "service");
  await n2.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
  assertEquals([await client.ask("first"), await client.ask("second")], ["n1", "n2"]);
  assertEquals(restarted(), [false, true]);
  await client.close("first");
  assertMatch(await restart, /service has restarted/);
  assertEquals([await client.ask("second"), await client.ask("third")], ["n2", "n1"]);
  assertEquals(restarted(), [true, true]);
});

scenario("a ban or stop of the service waits for its drain", { needs }, async (lab) => {
  const client = await startCluster(lab, "5m");
  const n1 = lab.node(1);
  assertEquals(await client.ask("first"), "n1");
  const ban = await n1.hb("ban", "service", "n1", "--timeout", "6s");
  assertMatch(ban.output, /Cannot ban service from n1 within 6 s: n1 is finishing 2 connections/);
  assertEquals(await client.ask("first"), "n1");
  assertMatch(await hb(n1, "stop", "service"), /service is stopped/);
});

scenario("the status warns before a move if nft refuses the rules", { needs }, async (lab) => {
  await startCluster(lab, "5m");
  const n2 = lab.node(2);
  assertEquals(await n2.stop(), 0);
  await n2.shell(`printf '#!/bin/sh\\necho Error: Operation not supported; exit 1' >/run/nft
    chmod +x /run/nft; mount --bind /run/nft $(readlink -f /usr/sbin/nft)`);
  n2.start();
  const warning = /CLUSTER WARN: .*on n2: Moving vip resets its connections: .*not supported/;
  await eventually(async () => warning.test((await lab.node(1).hb("status", "--nagios")).output));
});

scenario("a crash during a drain leaves nothing behind, and does not delay the failover", {
  needs,
}, async (lab) => {
  const client = await startCluster(lab, "5m");
  const [n1, n2] = [lab.node(1), lab.node(2)];
  assertEquals(await client.ask("first"), "n1");
  await hb(n1, "move", GROUP_NAME, "n2");
  await n2.crash();
  await n1.sees(GROUP_NAME, "n1", EVENTUAL_TIMEOUT_MS);
  assertEquals(await client.ask("second"), "n1");
  await awaitClean(n1);

  await n2.powerOn();
  await eventually(async () => (await n1.hb("status", "--nagios")).code === 0);
  await hb(n1, "move", GROUP_NAME, "n2");
  assertMatch(await n1.shell(LEFTOVERS), /10\.77\.0\.200[^]*hb_drain/);
  await n1.killDaemon();
  await eventually(
    async () => !(await n1.shell("ip address; nft list ruleset")).match(/inet6? \S*200|expires/),
    "the address and the rules expire",
  );
  await awaitClean(n2);
  n1.start();
  await awaitClean(n1);
  await eventuallyMatches(
    () => Deno.readTextFileSync(n1.logFile),
    /Draining failed: the daemon's restart cut/,
  );
});

/** Kills the daemon, and asks over the connection "first" until the next one has rejoined. */
async function restartDaemon(
  node: LabNode,
  client: Awaited<ReturnType<typeof startCluster>>,
): Promise<void> {
  await node.killDaemon();
  node.start();
  await eventually(async () => {
    assertEquals(await client.ask("first"), "n1");
    const nodes = (await node.status())?.snapshot.nodes;
    return nodes?.every(({ state }) => state === "online" || state === "standby") ?? false;
  });
}

scenario("a drain continues after a restart of either daemon", { needs }, async (lab) => {
  const client = await startCluster(lab, "5m", "10s", REACTIONS);
  const [n1, n2] = [lab.node(1), lab.node(2)];
  assertEquals(await client.ask("first"), "n1");
  const service = n1.processes("nginx");
  await hb(n1, "standby", "--no-wait");
  await eventuallyMatches(() => Deno.readTextFileSync(n1.logFile), /on_drain asked the clients/);
  for (const node of [n2, n1]) await restartDaemon(node, client);
  // The predecessors' rules expire within this time.
  await sleepMillis(16_000);
  assertEquals([await client.ask("first"), await client.ask("second")], ["n1", "n2"]);
  assertEquals(await resolveAgain(lab, () => client.ask("first")), [await macOf(n2)]);
  assertEquals(n1.processes("nginx"), service);
  assertEquals((await n1.shell("cat /run/reloads")).trim(), "reload");
  await client.close("first");
  await awaitClean(n1, n2);
  await eventually(() => n1.processes("nginx").length === 0);
});

scenario("a drain still times out after a restart of the daemon", { needs }, async (lab) => {
  const client = await startCluster(lab, "10s", "10s");
  const [n1, n2] = [lab.node(1), lab.node(2)];
  assertEquals(await client.ask("first"), "n1");
  await hb(n1, "move", GROUP_NAME, "n2");
  await restartDaemon(n1, client);
  await awaitClean(n1, n2);
  await eventuallyMatches(() => Deno.readTextFileSync(n1.logFile), /Draining timed out: hb cut 2/);
  assertEquals(await client.ask("first"), "reset");
});

scenario("a node that loses quorum removes the virtual IP in time, even if nft hangs", {
  nodes: 3,
  needs,
}, async (lab) => {
  const monitor = monitorAddresses(lab);
  await startCluster(lab, "5m", "1500ms");
  const [n1, n2] = [lab.node(1), lab.node(2)];
  await n1.shell(`printf '#!/bin/sh\\ntouch /run/hangs; exec sleep 60' >/run/nft
    chmod +x /run/nft; mount --bind /run/nft $(readlink -f /usr/sbin/nft)`);
  const cut = n1.shell("until [ -e /run/hangs ]; do sleep 0.01; done").then(() =>
    n1.disconnectSilently()
  );
  await hb(n2, "move", GROUP_NAME, "n2", "--no-wait");
  await cut;
  await eventually(() => /^n[23]$/.test(monitor.nodesWith(SERVICE_ADDRESS).join()));
  assertEquals(monitor.overlaps(SERVICE_ADDRESS), []);
});
