/** Upgrades a web cluster that has stored settings, events, revisions and a batch file. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { eventuallyMatches } from "../../support/eventually.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { awaitServedBy } from "../e2e/continuity.ts";
import { NEW } from "./options.ts";
import { buildRelease, TOO_OLD } from "./release.ts";
import {
  addJobs,
  type Administrator,
  awaitState,
  fileOf,
  fromRelease,
  type Hosts,
  install,
} from "./released_cluster.ts";

/** Each job is named after what happens to it under the old release. */
const JOBS = ["stopped", "unmanaged", "killed", "banned"];

const pidsOn = (host: BootedHost) => host.shell(`systemctl show -P MainPID ${JOBS.join(" ")}`);

/** Returns an assertion that the cluster still has the data. */
async function storeData(admin: Administrator, hosts: Hosts): Promise<() => Promise<void>> {
  const [n1, n2] = hosts;
  await addJobs(hosts, JOBS);
  await n1.shell("hb stop stopped && hb unmanage unmanaged && systemctl kill -s KILL killed");
  await eventuallyMatches(() => n1.shell("hb failcount"), /killed/);
  await awaitState(n1, "killed", "running");
  await admin.apply(n2);
  await n1.shell(`set -e; hb ban banned n1; hb tool pcs cluster cib /root/batch
    hb tool pcs -f /root/batch resource meta stopped priority=3`);
  await awaitState(n2, "banned", "running");
  const readEvents = async () =>
    new Set((await n1.shell("hb history --json")).match(/(?<=^\{"at":)\d+(?=,"node":"n1")/gm));
  const readRevisions = async () =>
    new Set((await n1.shell("hb config history")).match(/\d\d:\d\d:\d\d/g));
  const [events, revisions] = [await readEvents(), await readRevisions()];
  assert(events.size > 0 && revisions.size > 0);
  return async () => {
    const status = await n2.shell("hb status");
    assertMatch(status, /Resource disabled.*stopped/);
    assertMatch(status, /Resource unmanaged: .*unmanaged/);
    assertMatch(status, /Resource banned/);
    assertEquals([...events.difference(await readEvents())], []);
    assertEquals([...revisions.difference(await readRevisions())], []);
  };
}

async function changeConfig(admin: Administrator, [n1, n2, n3]: Hosts): Promise<void> {
  await n1.shell("hb tool pcs cluster cib-push /root/batch --config");
  assertMatch(await fileOf(n2), /priority = 3/);
  await admin.apply(n3);
}

fromRelease("a running cluster of the last release keeps its data", async (admin, hosts) => {
  const [n1, n2, n3] = hosts;
  const assertKept = await storeData(admin, hosts);
  const pids = await Promise.all(hosts.map(pidsOn));
  await admin.replace(NEW, n2, n1, n3);
  await assertKept();
  assertMatch(await n1.shell("hb failcount"), /killed/);
  await changeConfig(admin, hosts);
  assertEquals(await Promise.all(hosts.map(pidsOn)), pids);

  return async (client) => {
    await n1.powerOff();
    await awaitServedBy(client, "n2");
    await Promise.all(hosts.map((host) => host.powerOff()));
    await n1.powerOn();
    await n3.powerOn();
    await awaitServedBy(client, "n1");
    await n2.powerOn();
    await admin.verify();
    await assertKept();
  };
});

fromRelease(`a stopped cluster of ${TOO_OLD} starts with its data`, async (admin, hosts) => {
  const [, n2] = hosts;
  const assertKept = await storeData(admin, hosts);

  return async (client) => {
    await Promise.all(hosts.map((host) => host.shell("systemctl stop hb")));
    for (const host of hosts) await install(host, NEW);
    await Promise.all(hosts.map((host) => host.shell("systemctl start hb")));
    await admin.verify();
    await awaitServedBy(client, "n1");
    await awaitState(n2, "banned", "running");
    await assertKept();
    await changeConfig(admin, hosts);
  };
}, await buildRelease(TOO_OLD));
