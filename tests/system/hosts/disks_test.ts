/** Tests a service on a shared ext4 disk, on hosts where other programs use that disk too. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import {
  DISK_USERS,
  type DiskUser,
  hasUser,
  installMirror,
  isMirrorErased,
  SharedDisk,
  startUser,
  stopUser,
} from "../../support/lab/shared_disk.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME } from "../e2e/scenario.ts";
import { awaitBothReportActive, hostScenario } from "./host_scenario.ts";

const UNITS = "/etc/systemd/system";

/** A descriptor that waits in a socket keeps the disk busy, and /proc shows no user. */
const PIN = `import os, signal, socket
pair, fd = socket.socketpair(), os.open("/srv/data", os.O_RDONLY)
socket.send_fds(pair[0], [b"x"], [fd])
os.close(fd)
os.system("systemd-notify --ready")
signal.pause()
`;

hostScenario("a disk that a unit requires is never mounted twice", {}, async (hosts, context) => {
  const { n1, n2 } = hosts;
  await using disk = await SharedDisk.create();
  await using clone = await SharedDisk.create(disk);
  const mounters = (): string => [...disk.openOn(), ...clone.openOn()].join();
  let output = "";
  const status = async (pattern: RegExp, host = n1): Promise<RegExpExecArray> => {
    await host.hb("cleanup");
    return await until(
      `the status matches ${pattern}`,
      EVENTUAL_TIMEOUT_MS,
      async () => pattern.exec(output = (await host.hb("status", "--nagios")).output),
      () => output,
    );
  };
  const move = async (to: "n1" | "n2"): Promise<void> => {
    await n1.shell(`hb move ${GROUP_NAME} ${to}`);
    await awaitBothReportActive(hosts, to);
  };
  const assertRefusesMove = async (pattern: RegExp): Promise<void> => {
    const before = await n1.shell("systemctl show -p MainPID nginx");
    for (const command of [["move", GROUP_NAME, "n2"], ["standby", "n1"]]) {
      const { code, output } = await n1.hb(...command);
      assert(code !== 0, output);
      assertMatch(output.replaceAll(/\s+/g, " "), pattern);
    }
    assertEquals(await n1.shell("systemctl show -p MainPID nginx"), before);
  };
  const mainPid = (host: BootedHost) => host.shell("systemctl show --value -p MainPID nginx");
  const survivors = async (host: BootedHost): Promise<readonly DiskUser[]> => {
    const found = await Promise.all(DISK_USERS.map((user) => hasUser(host, user)));
    return DISK_USERS.filter((_, at) => found[at]);
  };
  const movesOffUntidyHost = async (): Promise<void> => {
    for (const user of DISK_USERS) await startUser(n1, user);
    await assertRefusesMove(/does not manage use \/srv\/data on n1: .*backup.*logReader.*login/);
    assertEquals(await survivors(n1), DISK_USERS);
    await n1.shell(`cd /srv/data && exec hb move ${GROUP_NAME} n2 --force`);
    assertEquals([mounters(), await survivors(n1)], ["n2", ["container"]]);
    assertMatch(await n1.shell("journalctl -u hb -o cat -n 60"), /SIGKILL to .*backup\.service/);
    await move("n1");
    // Without a running user, the copies need no --force.
    await stopUser(n1, "container");
    for (const user of ["container", "bindMount"] as const) await startUser(n1, user);
    await move("n2");
    assertEquals([mounters(), await survivors(n1)], ["n2", ["container"]]);
    await stopUser(n1, "container");
    await move("n1");
  };
  const recoversFromReadOnly = async (): Promise<void> => {
    await n1.shell("mount -o remount,abort /srv/data; ! touch /srv/data/probe");
    await until("the disk takes writes", EVENTUAL_TIMEOUT_MS, async () => {
      const writes = "mountpoint /srv/data && touch /srv/data/probe && systemctl is-active nginx";
      const results = await Promise.all([n1, n2].map((host) => host.run("sh", "-c", writes)));
      return results.some(({ code }) => code === 0);
    });
    await n1.shell("hb cleanup");
    await move("n1");
  };
  const returnsIfBusy = async (...command: string[]): Promise<void> => {
    await n1.write("/run/pin.py", PIN);
    await n1.shell("systemd-run --unit=pin -p Type=notify -p NotifyAccess=all python3 /run/pin.py");
    const { code, output } = await n2.hb(...command);
    assertEquals([code, mounters()], [1, "n1"], output);
    await awaitBothReportActive(hosts, "n1");
    await n1.shell("systemctl stop pin");
    const [remedy] = /hb cleanup [\w-]+/.exec(output.replaceAll(/\s+/g, " ")) ?? [];
    assert(remedy, output);
    await n1.shell(remedy);
    await move("n2");
    await move("n1");
  };
  const step = async (name: string, play: () => Promise<void>): Promise<void> =>
    assert(await context.step(name, play), "the later steps did not run");

  await disk.attach(n1);
  await clone.attach(n2);
  for (const host of [n1, n2]) {
    await host.shell(`mkdir -p ${UNITS}/nginx.service.d
        printf '[Unit]\\nRequiresMountsFor=/srv/data\\n[Service]\\nPrivateTmp=yes\\n' \\
          >${UNITS}/nginx.service.d/disk.conf
        systemctl daemon-reload && systemctl start srv-data.mount`);
  }

  await step("the own disks of cloned hosts stay mounted", async () => {
    await status(/^CLUSTER OK/);
    await startUser(n1, "logReader");
    await move("n2");
    await move("n1");
    assertEquals([mounters(), await survivors(n1)], ["n1,n2", ["logReader"]]);
    await stopUser(n1, "logReader");
    await status(/^CLUSTER OK/);
  });

  await step("a standby without the disk is not ready", async () => {
    await n2.shell("systemctl stop srv-data.mount && rm /dev/san");
    await status(/Node not ready: n2 .* the device \/dev\/san of \/srv\/data does not exist/);
  });

  await step("a stop unmounts a shared disk that nothing else needs", async () => {
    await disk.attach(n2);
    await status(/^CLUSTER WARN: Failover not possible: .* \/srv\/data does not move with/);
    await move("n2");
    assertEquals(mounters(), "n2");
    await n2.shell("systemctl stop hb");
    await status(/n2 is offline/);
    await until("n1 has the disk", EVENTUAL_TIMEOUT_MS, () => mounters() === "n1");
    await n2.shell("systemctl start hb");
    await awaitBothReportActive(hosts, "n1");
  });

  await step("a stop unmounts the disk although a lost node last had it mounted", async () => {
    await n1.powerOff();
    await status(/n1 may still have/, n2);
    await n2.shell("hb fence confirm n1 --yes");
    await until("n2 has the disk", EVENTUAL_TIMEOUT_MS, async () => {
      return (await n2.run("systemctl", "is-active", "nginx")).code === 0;
    });
    await n2.shell(`hb stop ${GROUP_NAME} && ! mountpoint /srv/data`);
    // The stopped group would start on its preferred node, if that were back.
    await n2.shell(`hb start ${GROUP_NAME}`);
    await n1.powerOn();
    await awaitBothReportActive(hosts, "n2");
    await n1.hb("cleanup");
    await move("n1");
  });

  await step("neither a crash nor a stop leaves only a stale second mount", async () => {
    await n2.shell("systemctl start srv-data.mount");
    await status(/^CLUSTER CRIT.*Disk mounted twice/);
    const before = await mainPid(n1);
    await n1.shell("systemctl kill -s KILL nginx");
    const runs = async (host: BootedHost) => !["0\n", before].includes(await mainPid(host));
    await until("nginx runs", EVENTUAL_TIMEOUT_MS, async () => await runs(n1) || await runs(n2));
    assertEquals([await runs(n1), mounters()], [true, "n1,n2"]);
    await n2.shell("systemctl stop hb");
    await n1.shell(`hb stop ${GROUP_NAME} && mountpoint /srv/data && hb start ${GROUP_NAME}`);
    await n2.shell("systemctl stop srv-data.mount && systemctl start hb");
    await status(/^CLUSTER WARN: Failover not possible: .* \/srv\/data does not move with/);
  });

  await step("a move frees an unmanaged disk", movesOffUntidyHost);

  await step("a restart spares the other users of an unmanaged disk", async () => {
    await startUser(n1, "backup");
    await n1.shell(`hb restart ${GROUP_NAME}`);
    assertEquals(await survivors(n1), ["backup"]);
    await stopUser(n1, "backup");
  });

  await step("an unmanaged disk that has become read-only is mounted again", recoversFromReadOnly);

  await step(
    "a standby is undone if the unmanaged disk stays busy",
    () => returnsIfBusy("standby", "n1"),
  );

  await step("a new daemon completes a stop that its predecessor has begun", async () => {
    await startUser(n1, "backup");
    await n1.shell(`hb standby n1 --force --no-wait
      while pgrep -x nginx; do sleep 0.05; done; systemctl kill -s KILL hb`);
    await awaitBothReportActive(hosts, "n2");
    assertEquals([mounters(), await survivors(n1)], ["n2", []]);
    await n1.shell("hb online n1");
    await move("n1");
  });

  await step("a stop of hb ends a unit that needs the disk", async () => {
    await n1.shell("systemd-run --unit=reader -p RequiresMountsFor=/srv/data sleep infinity");
    await n1.shell("systemctl stop hb && ! systemctl is-active reader");
    await until("n2 has the disk", EVENTUAL_TIMEOUT_MS, () => mounters() === "n2");
    await n1.shell("systemctl start hb");
    await awaitBothReportActive(hosts, "n2");
    await move("n1");
  });

  await step("the printed command repairs the file, and stops nothing", async () => {
    const before = await n1.shell("systemctl show -p MainPID nginx");
    const [command] = await status(/hb resource add .*? --before [\w-]+/);
    await n1.shell(command);
    await status(/^CLUSTER WARN: Failover not possible: .*-disk must run once/);
    await n1.shell("hb set fencing.enabled false");
    await status(/^CLUSTER OK/);
    assertEquals(await n1.shell("systemctl show -p MainPID nginx"), before);
  });

  await step("a move frees a mount resource", movesOffUntidyHost);

  await step("a killed daemon's stop ends nothing that its successor has started", async () => {
    // The lease must outlast the restart, so that the successor starts the service here.
    await n1.shell("hb set cluster.initdead 20s && hb set cluster.deadtime 10s");
    await startUser(n1, "backup");
    await n1.shell(`hb restart ${GROUP_NAME} --no-wait
      until journalctl -u srv-data.mount --since -2s | grep busy; do sleep 0.02; done
      until child=$(pgrep -nf 'internal-disk-user[s]'); do sleep 0.02; done
      kill -STOP $child; systemctl kill --kill-who=main -s KILL hb; sleep 8
      if systemctl is-active nginx && kill -0 $child; then exit 1; fi
      kill -CONT $child`);
    await awaitBothReportActive(hosts, "n1");
    assertEquals([mounters(), await survivors(n1)], ["n1", []]);
  });

  await step("a restart leaves a container its copy of the mount", async () => {
    for (const user of ["container", "logReader"] as const) await startUser(n1, user);
    await n1.shell(`hb restart ${GROUP_NAME} &&
      test -e /proc/$(systemctl show --value -p MainPID container)/root/srv/data/archive`);
    assertEquals(await survivors(n1), ["container"]);
    await stopUser(n1, "container");
  });

  await step("a mount resource that has become read-only is mounted again", recoversFromReadOnly);

  await step(
    "a move returns if the mount resource stays busy",
    () => returnsIfBusy("move", GROUP_NAME, "n2"),
  );

  await step("a job that requires the disk runs only on the active node", async () => {
    for (const host of [n1, n2]) {
      await installMirror(host);
      const { code } = await host.run("systemctl", "start", "mirror");
      assertEquals([code === 0, await isMirrorErased(host)], [host === n1, false]);
    }
    assertEquals(mounters(), "n1");
  });

  await step("a job that begins while the disk is freed finds no empty mount point", async () => {
    await n1.shell(`mkdir -p ${UNITS}/mirror.service.d
      printf '[Service]\\nExecStartPre=/bin/sleep 3\\n' >${UNITS}/mirror.service.d/slow.conf
      systemctl daemon-reload
      systemd-run -p Type=notify -p NotifyAccess=all sh -c 'cd /srv/data; systemd-notify --ready
        trap "" TERM; (trap - TERM; exec sleep 999); systemctl start --no-block mirror'`);
    await n1.shell(`hb move ${GROUP_NAME} n2 --force`);
    await n1.shell("while systemctl show -p Job mirror | grep -q '=[1-9]'; do sleep 0.2; done");
    assertEquals([mounters(), await isMirrorErased(n1)], ["n2", false]);
    await move("n1");
  });

  await step("a second mount is critical, and refuses a move", async () => {
    await n2.shell("mount /dev/san /mnt");
    await status(/^CLUSTER CRIT.*Disk mounted twice: n1 and n2/);
    await assertRefusesMove(/have both mounted \/srv\/data/);
    await n2.shell("umount /mnt");
    await status(/^CLUSTER OK/);
  });
});
