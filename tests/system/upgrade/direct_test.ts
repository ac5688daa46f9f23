/** Upgrades a web cluster from each release without the releases between. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { eventuallyMatches } from "../../support/eventually.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { awaitServedBy } from "../e2e/continuity.ts";
import { NEW, RELEASES } from "./options.ts";
import { fileOf, fromRelease } from "./released_cluster.ts";

/** Each job is named after what happens to it under the old release. */
const JOBS = ["stopped", "unmanaged", "killed", "banned"];

const pidsOn = (host: BootedHost) => host.shell(`systemctl show -P MainPID ${JOBS.join(" ")}`);
const awaitState = (host: BootedHost, job: string, state: string) =>
  eventuallyMatches(() => host.shell(`systemctl show -P SubState ${job}`), new RegExp(state));

async function addJobs(n1: BootedHost, hosts: readonly BootedHost[]): Promise<void> {
  for (const job of JOBS) {
    for (const host of hosts) {
      await host.write(`/etc/systemd/system/${job}.service`, "[Service]\nExecStart=sleep 1d\n");
    }
  }
  const tables = JOBS.map((job) =>
    `\n[[resource]]\nname = "${job}"\nagent = "systemd:${job}"\nprefer = ["n1"]\n`
  );
  await n1.write("/root/new.toml", await fileOf(n1) + tables.join(""), 0o600);
  await n1.shell("hb apply /root/new.toml");
  for (const job of JOBS) await awaitState(n1, job, "running");
}

for (const [index, release] of RELEASES.entries()) {
  fromRelease(`a web cluster upgrades directly from ${release}`, async (admin, hosts) => {
    const [n1, n2, n3] = hosts;
    const hasBansAndPcs = release !== "0.1.0";
    await addJobs(n1, hosts);
    await n1.shell("hb stop stopped && hb unmanage unmanaged && systemctl kill -s KILL killed");
    await eventuallyMatches(() => n1.shell("hb failcount"), /killed/);
    await awaitState(n1, "killed", "running");
    await admin.apply(n2);
    if (hasBansAndPcs) {
      await n1.shell(`set -e; hb ban banned n1; hb tool pcs cluster cib /root/batch
        hb tool pcs -f /root/batch resource meta stopped priority=3`);
      await awaitState(n2, "banned", "running");
    }
    const readEvents = async () =>
      new Set((await n1.shell("hb history --json")).match(/(?<=^\{"at":)\d+(?=,"node":"n1")/gm));
    const readRevisions = async () =>
      new Set(hasBansAndPcs ? (await n1.shell("hb config history")).match(/\d\d:\d\d:\d\d/g) : []);
    const [events, revisions] = [await readEvents(), await readRevisions()];
    assert(events.size > 0 && revisions.size > 0 === hasBansAndPcs);
    const assertKept = async () => {
      const status = await n2.shell("hb status");
      assertMatch(status, /Resource disabled.*stopped/);
      assertMatch(status, /Resource unmanaged: .*unmanaged/);
      if (hasBansAndPcs) assertMatch(status, /Resource banned/);
      assertEquals([...events.difference(await readEvents())], []);
      assertEquals([...revisions.difference(await readRevisions())], []);
    };

    const pids = await Promise.all(hosts.map(pidsOn));
    await admin.replace(NEW, ...index % 2 === 0 ? [n2, n1, n3] : [n1, n3, n2]);
    await assertKept();
    assertMatch(await n1.shell("hb failcount"), /killed/);
    if (hasBansAndPcs) {
      await n1.shell("hb tool pcs cluster cib-push /root/batch --config");
      assertMatch(await fileOf(n2), /priority = 3/);
    }
    await admin.apply(n3);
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
  }, release);
}
