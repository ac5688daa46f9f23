/** Tests the stand-in for a silent host by the kernels' addresses and by open connections. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { type DemoLab, type LabNode, sleepMillis } from "../../../src/cli/demo/lab/mod.ts";
import { unlessGone } from "../../support/lab/booted_host.ts";
import { eventually } from "../../support/eventually.ts";
import { awaitClean, hb, macOf, needs, resolveAgain, startCluster } from "./drain_site.ts";
import {
  eventKindsOf,
  EVENTUAL_TIMEOUT_MS,
  GROUP_NAME,
  scenario,
  SERVICE_ADDRESS,
} from "./scenario.ts";

/** Long enough that no load lets a failover do the stand-in's work. */
const DEADTIME = "40s";
/** Many times what a stand-in needs. */
const WATCH = 2500;

const holds = async (node: LabNode) => /200\//.test(await node.shell("ip -o address show eth0"));

async function start(lab: DemoLab, deadtime = DEADTIME, keys = "") {
  for (const node of lab.nodes) await node.shell("ip route add default via 10.77.0.100");
  const client = await startCluster(lab, "5m", deadtime, keys);
  await sleepMillis(WATCH);
  return client;
}

/** Stops the processes and silences the kernel, as a hypervisor does. */
async function pause(node: LabNode) {
  const pids = node.processes();
  for (const pid of pids) unlessGone(() => Deno.kill(pid, "SIGSTOP"));
  await node.disconnectSilently();
  return async () => {
    await node.reconnectSilently();
    for (const pid of pids) unlessGone(() => Deno.kill(pid, "SIGCONT"));
  };
}

async function staysPut(node: LabNode) {
  await sleepMillis(WATCH);
  assertEquals([await holds(node), (await eventKindsOf(node)).includes("stoodIn")], [false, false]);
}

scenario("a pause cuts no connection on either node, and the next one moves nothing", {
  needs,
}, async (lab) => {
  const client = await start(lab);
  const [n1, n2] = [lab.node(1), lab.node(2)];
  assertEquals(await client.ask("before"), "n1");
  const earlier = (await eventKindsOf(n2)).length;
  let resume = await pause(n1);
  await eventually(() => holds(n2), "n2 stands in");
  assertEquals(await client.ask("during"), "n2");
  // A probe must not take the address for a second instance.
  await n2.hb("cleanup", "--timeout", "1s");
  // The kernel resumes before its daemon, and must get no segment of an idle connection to n2.
  await sleepMillis(3500);
  await n1.reconnectSilently();
  assertEquals(await client.ask("during"), "n2");
  // The scan for strays must not take the address for an administrator's.
  await sleepMillis(12_000);
  assert(!Deno.readTextFileSync(n2.logFile).includes("outside of hb"));
  const waiting = client.ask("before");
  await sleepMillis(500);
  await resume();
  assertEquals(await waiting, "n1");
  await eventually(async () => !await holds(n2), "n2 gives the address back");
  const all = async () => [await client.ask("before"), await client.ask("during")];
  assertEquals([...await all(), await client.ask("after")], ["n1", "n2", "n1"]);
  assertEquals(await resolveAgain(lab, all), [await macOf(n1)]);
  assertMatch(await hb(n1, "status", "-A"), /drain-vip.*unlimited/);
  await client.close("during");
  await awaitClean(n1, n2);

  resume = await pause(n1);
  await sleepMillis(WATCH);
  assert(!await holds(n2));
  await resume();
  assertEquals(await client.ask("before"), "n1");
  const kinds = (await eventKindsOf(n2)).slice(earlier);
  assertEquals(kinds.filter((kind) => /stoodIn|standIn|drained|severalHolders/.test(kind)), [
    "stoodIn",
  ]);
  await eventually(async () => (await n1.hb("status", "--nagios")).code === 0);
});

scenario("after a crash, one of two standbys stands in and keeps the address", {
  nodes: 3,
  needs,
}, async (lab) => {
  const client = await start(lab, "8s");
  const [n1, n2, n3] = [lab.node(1), lab.node(2), lab.node(3)];
  assertEquals(await client.ask("before"), "n1");
  await n1.disconnectSilently();
  await n1.crash();
  await eventually(async () => await holds(n2) || await holds(n3), "a node stands in");
  const [standIn, other] = await holds(n2) ? [n2, n3] : [n3, n2];
  assertEquals(await client.ask("during"), standIn.name);
  assert(!(await eventKindsOf(standIn)).includes("peerDead"));
  await standIn.sees(GROUP_NAME, standIn.name, EVENTUAL_TIMEOUT_MS);
  assertEquals(await client.ask("before"), "reset");
  await awaitClean(standIn);
  await staysPut(other);
  assertEquals(await client.ask("during"), standIn.name);
  assert(!/dynamic|deprecated/.test(await standIn.shell("ip -o address show eth0")));
  assertMatch(await hb(standIn, "why"), /stood in for n1/);
});

scenario("nothing stands in for a host that answers, or from a node that cannot serve", {
  needs,
}, async (lab) => {
  const check = 'check = { command = ["test", "!", "-e", "/run/broken"], interval = "300ms" }';
  await start(lab, DEADTIME, check);
  const [n1, n2] = [lab.node(1), lab.node(2)];
  const isOk = async () => (await n1.hb("status", "--nagios")).code === 0;
  const silence = async (node: LabNode) => {
    await node.disconnectSilently();
    await staysPut(n2);
    await node.reconnectSilently();
  };
  n1.signal("SIGSTOP");
  await staysPut(n2);
  n1.signal("SIGCONT");
  await silence(n2);
  await eventually(isOk);
  const waiter = n2.shell(`python3 -c 'import os, socket, time
one = socket.create_connection(("${SERVICE_ADDRESS}", 7), 30)
open("/run/held", "w")
while not os.path.exists("/run/ask"): time.sleep(0.05)
one.send(b"?"); print(one.recv(9).decode())'`);
  await n2.shell("until [ -e /run/held ]; do sleep 0.05; done");
  await silence(n1);
  await n2.shell("touch /run/ask");
  assertEquals((await waiter).trim(), "n1");
  await hb(n1, "maintenance", "on");
  await silence(n1);
  await hb(n1, "maintenance", "off");
  await eventually(isOk);
  await n2.shell("touch /run/broken");
  await eventually(async () => !await isOk());
  await silence(n1);
});

scenario("a stand-in ends with its daemon, and the holder draws the clients back", {
  needs,
}, async (lab) => {
  const client = await start(lab);
  const [n1, n2] = [lab.node(1), lab.node(2)];
  await n1.disconnectSilently();
  await eventually(() => holds(n2), "n2 stands in");
  assertEquals(await client.ask("during"), "n2");
  await n2.killDaemon();
  await eventually(async () => !await holds(n2), "the address expires");
  await n1.reconnectSilently();
  n2.start();
  assertEquals(await client.ask("after"), "n1");
  await eventually(async () => (await n1.hb("status", "--nagios")).code === 0);
  assertEquals([await holds(n1), await holds(n2)], [true, false]);
});

scenario(
  "a pause that outlasts the lease cuts no connection, and causes no address conflict",
  { needs },
  async (lab) => {
    const client = await start(lab, "12s");
    const [n1, n2] = [lab.node(1), lab.node(2)];
    assertEquals(await client.ask("before"), "n1");
    const resume = await pause(n1);
    await sleepMillis(9500);
    assertEquals(await client.ask("during"), "n2");
    await resume();
    await eventually(async () => !await holds(n2), "n2 gives the address back");
    await sleepMillis(WATCH + 1000);
    assertEquals([await client.ask("during"), await client.ask("after")], ["n2", "n1"]);
    assertEquals(await client.ask("before"), "n1");
    assert(!Deno.readTextFileSync(n1.logFile).includes("Address conflict"));
  },
);

scenario("a deaf node that drains leaves the address on its peer", { needs }, async (lab) => {
  const client = await start(lab, "5s", `check = { http = "http://${SERVICE_ADDRESS}/" }`);
  const n1 = lab.node(1);
  assertEquals(await client.ask("before"), "n1");
  await hb(n1, "move", GROUP_NAME, "n2");
  assertEquals(await client.ask("during"), "n2");
  await n1.shell(`nft 'add table inet test
    add chain inet test input { type filter hook input priority 0; }
    add rule inet test input meta l4proto udp drop'`);
  await eventually(async () => (await eventKindsOf(n1)).includes("peerDead"));
  await sleepMillis(WATCH);
  assertEquals([await holds(n1), await client.ask("during")], [false, "n2"]);
});
