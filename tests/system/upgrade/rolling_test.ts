/** Tests the rolling upgrade of docs/operate/upgrade.md on booted hosts, and an abandoned one. */
import { assertEquals } from "@std/assert";
import { eventuallyMatches } from "../../support/eventually.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { NEW, OLD } from "./options.ts";
import { addJobs, awaitState, fromRelease } from "./released_cluster.ts";

/** Waits until the job's guard comes from the directory, and /etc has one only in that case. */
const awaitGuardIn = (host: BootedHost, directory: string): Promise<void> =>
  eventuallyMatches(
    () =>
      host.shell(`{ systemctl show -P DropInPaths job | tr ' ' '\\n'
        find /etc/systemd/system -name zz-hb-guard.conf; } | grep hb-guard | uniq`),
    new RegExp(`^${directory}/job\\.service\\.d/zz-hb-guard\\.conf\\n?$`),
  );

fromRelease(
  "an upgrade, a return to the last release and a second upgrade lose no request and no change",
  async (admin, hosts) => {
    const [n1, n2, n3] = hosts;
    await addJobs(hosts, ["job"]);
    const readPid = () => n1.shell("systemctl show -P MainPID job");
    const pid = await readPid();
    // A tool starts the job on a standby throughout both changes of version.
    await awaitGuardIn(n3, "/etc/systemd/system");
    await n3.shell(`systemd-run --unit=tool sh -c 'while sleep 0.05; do systemctl start job
      systemctl -q is-active job && touch /run/ran-twice; done'`);
    await admin.apply(n2);
    await admin.replace(NEW, n1, n2, n3);
    await admin.apply(n3);
    for (const host of hosts) await awaitGuardIn(host, "/run/systemd/generator.early");

    await admin.replace(OLD, n2, n1, n3);
    for (const host of hosts) await awaitGuardIn(host, "/etc/systemd/system");
    assertEquals(await readPid(), pid);
    await n3.shell("systemctl stop tool && test ! -e /run/ran-twice");
    await n1.shell("hb move job n2");
    await awaitState(n2, "job", "running");

    await admin.apply(n1);
    await admin.replace(NEW, n3, n2, n1);
    await admin.apply(n2);
  },
);
