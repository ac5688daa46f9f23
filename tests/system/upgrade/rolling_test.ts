/** Tests the rolling upgrade of docs/operate/upgrade.md on booted hosts, and an abandoned one. */
import { assertEquals } from "@std/assert";
import { eventuallyMatches } from "../../support/eventually.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { NEW, OLD } from "./options.ts";
import { addJobs, awaitState, fromRelease } from "./released_cluster.ts";

const guardsOn = (host: BootedHost): Promise<string> =>
  host.shell(`find /etc/systemd /run/systemd/system -name '*hb-guard*'
    systemctl show -P DropInPaths job | grep hb-guard; :`);

fromRelease(
  "an upgrade, a return to the last release and a second upgrade lose no request and no change",
  async (admin, hosts) => {
    const [n1, n2, n3] = hosts;
    await addJobs(hosts, ["job"]);
    const readPid = () => n1.shell("systemctl show -P MainPID job");
    const pid = await readPid();
    await admin.apply(n2);
    await admin.replace(NEW, n1, n2, n3);
    await admin.apply(n3);
    for (const host of hosts) await eventuallyMatches(() => guardsOn(host), /job\.service\.d/);

    // The last release must grant the permits for these start guards.
    await admin.replace(OLD, n2, n1, n3);
    for (const host of hosts) await eventuallyMatches(() => guardsOn(host), /job\.service\.d/);
    assertEquals(await readPid(), pid);
    await n1.shell("hb move job n2");
    await awaitState(n2, "job", "running");

    await admin.apply(n1);
    await admin.replace(NEW, n3, n2, n1);
    await admin.apply(n2);
  },
);
