/** Follows docs/start/stack.md, with n3 as the imitated hypervisor and a client that keeps writing. */
import { assert, assertEquals } from "@std/assert";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { SharedDisk } from "../../support/lab/shared_disk.ts";
import { EVENTUAL_TIMEOUT_MS, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { bareHostScenario } from "./host_scenario.ts";
import { labAddress } from "./ssh_access.ts";
import { StackHosts } from "./stack_hosts.ts";

/** The job records its run, and waits in the directory that /var/tmp/place names. */
const BACKUP = `cd /etc/systemd/system
printf '[Service]\\nType=oneshot\\nExecStart=sh -c "echo >>/var/tmp/runs; cd $$(cat /var/tmp/place); exec sleep 1h"\\n' >backup.service
printf '[Timer]\\nOnCalendar=yearly\\nPersistent=true\\n[Install]\\nWantedBy=timers.target\\n' >backup.timer
systemctl daemon-reload; systemctl enable --now backup.timer`;

bareHostScenario("one command builds a stack that loses no write", async (lab, context) => {
  const [n1, n2, n3] = lab.hosts as [BootedHost, BootedHost, BootedHost];
  await using disk = await SharedDisk.blank();
  const stack = new StackHosts(lab, disk);
  await stack.install(n3);
  const setUp = () => n1.run("sh", "-c", stack.setupCommand());
  const step = async (name: string, play: () => Promise<void>): Promise<void> =>
    assert(await context.step(name, play), "the later steps did not run");
  const databasePid = (host: BootedHost) => host.shell("systemctl show -p MainPID mariadb");
  const event = (name: string, active: BootedHost, play: () => Promise<unknown>) =>
    step(name, async () => {
      await stack.client.measure(async () => {
        await play();
        await stack.awaitReady(active);
      });
      assertEquals([await stack.client.lost(), disk.openOn()], [[], [active.name]]);
    });

  await step("one run reports every obstacle", async () => {
    await n2.shell(
      `echo '/dev/san /srv/data xfs nofail' >>/etc/fstab; mv /usr/sbin/fence_virsh /opt
      install -d -o www-data /var/www/html/uploads`,
    );
    await expectExit(
      setUp(),
      1,
      /has no file system.*\n +mkfs.xfs/,
      /mariadb keeps it in \/var\/lib\/mysql/,
      /web server can write to \/var\/www\/html\/uploads,/,
      /n2: systemd mounts \/dev\/san/,
      /n2: fence_virsh is not installed/,
      /Nothing was changed/,
    );
    await n2.shell(
      "sed -i /san/d /etc/fstab; mv /opt/fence_virsh /usr/sbin; rmdir /var/www/html/uploads",
    );
  });

  await step("the copy of a disk is refused before a service stops", async () => {
    await stack.putDataOnDisk(n1, n2);
    const before = await databasePid(n1);
    await using clone = await SharedDisk.create(disk);
    await clone.attachDevice(n2);
    await expectExit(setUp(), 1, /different disks.*cloning/);
    assertEquals(
      [await databasePid(n1), await n1.shell("ls -A /srv/data")],
      [before, "mysql\nwww\n"],
    );
    await disk.attachDevice(n2);
  });

  await step("a database that still runs on its local files is refused", async () => {
    await n2.shell(`cd /etc/mysql/mariadb.conf.d; mv zz-datadir.cnf /opt
      systemctl start mariadb; mv /opt/zz-datadir.cnf .`);
    await expectExit(
      setUp(),
      1,
      /n2: mariadb is still running on local files in \/var\/lib\/mysql/,
    );
    await n2.shell("systemctl stop mariadb");
  });

  await step("the page's command builds the cluster, and can be repeated", async () => {
    await expectExit(setUp(), 0, /returns status 200/);
    await stack.awaitReady(n1);
    await expectExit(setUp(), 0, /No changes are needed/);
  });

  await step("the database's configuration is compared, and can be deployed", async () => {
    const file = "/etc/mysql/conf.d/tuning.cnf";
    await n1.write(file, "[mysqld]\nmax_connections = 99\n");
    await n1.shell(`touch -d yesterday ${file}`);
    await expectExit(
      n1.hb("deploy", "mariadb", "--yes"),
      1,
      /Files not tested.*hb restart mariadb/,
    );
    await expectExit(n2.run("test", "-e", file), 1);
    await expectExit(n1.hb("restart", "mariadb"), 0);
    const before = await databasePid(n1);
    await expectExit(n1.hb("deploy", "mariadb", "--yes"), 0);
    assertEquals([await n2.shell(`grep -c 99 ${file}`), await databasePid(n1)], ["1\n", before]);
  });

  await step("a timer joins without a restart", async () => {
    for (const host of [n1, n2]) await host.shell(BACKUP);
    await n2.shell("touch -d '2 years ago' /var/lib/systemd/timers/stamp-backup.timer");
    const before = await databasePid(n1);
    await expectExit(n1.run("sh", "-c", `${stack.step("Add a nightly job").trim()} --yes`), 0);
    assertEquals(await databasePid(n1), before);
    await expectExit(n2.run("systemctl", "is-active", "backup.timer"), 3);
  });

  await step("a job that requires the disk runs only beside it", async () => {
    const mirror = `systemd-run --wait -p RequiresMountsFor=/srv/data/www touch /run/mirrored`;
    await expectExit(n1.run("sh", "-c", mirror), 0);
    await expectExit(n2.run("sh", "-c", mirror), 1, /dependency/);
    await expectExit(n2.run("test", "-e", "/run/mirrored"), 1);
  });

  await using second = await SharedDisk.create();
  await step("a second disk joins, but hides no files of running services", async () => {
    for (const host of [n1, n2]) await second.attachDevice(host, "/dev/san2");
    const add = [
      "service",
      "add",
      "--vip",
      SERVICE_ADDRESS,
      "--disk",
      "/dev/san2:/srv/more",
      "--yes",
    ];
    const before = await databasePid(n1);
    await expectExit(n1.hb(...add, "--service", "mariadb"), 1, /already manages mariadb; omit it/);
    const other = (vip: string, target: string) =>
      n1.hb("service", "add", "--vip", vip, "--disk", target, "--yes");
    await expectExit(
      other(SERVICE_ADDRESS, "/dev/san2:/srv/data"),
      1,
      /already mounts \/dev\/san on/,
    );
    await expectExit(
      other(labAddress(201), "/dev/san2:/srv/data/inner"),
      1,
      /overlaps \/srv\/data/,
    );
    await n1.shell("mkdir /srv/more; echo live >/srv/more/file");
    await expectExit(n1.hb(...add), 1, /would hide the files in \/srv\/more.*hb stop mariadb/);
    assertEquals(await databasePid(n1), before);
    await n1.shell("hb stop mariadb");
    await expectExit(n1.hb(...add), 0);
    await n1.shell("hb start mariadb");
    await stack.awaitReady(n1);
    assertEquals(second.openOn(), ["n1"]);
  });

  await event(
    "a job refuses a move even without an open file, and --force ends it",
    n2,
    async () => {
      const startJob = (place: string) =>
        n1.shell(`echo ${place} >/var/tmp/place; systemctl restart --no-block backup; sleep 1`);
      await startJob("/srv/data");
      await expectExit(n1.hb("move", "web"), 1, /backup\.service/);
      await startJob("/");
      await n1.shell(`hb restart ${stack.php} && [ $(systemctl is-active backup) = activating ]`);
      await n1.shell("hb restart disk-srv-data && [ $(systemctl is-active backup) != activating ]");
      await stack.awaitReady(n1);
      await startJob("/");
      await expectExit(n1.hb("move", "web"), 1, /backup\.service/);
      await expectExit(n1.hb("move", "web", "--force"), 0);
      await expectExit(n1.run("systemctl", "is-active", "backup"), 3);
      await expectExit(n2.run("systemctl", "is-active", "backup.timer"), 0);
      await expectExit(n2.run("test", "-e", "/var/tmp/runs"), 1);
    },
  );

  await event("the active node reboots", n1, () => n2.run("systemctl", "reboot"));
  await event("the other node reboots", n2, () => n1.run("systemctl", "reboot"));
  await event("the active node loses power", n1, async () => {
    await n2.powerOff();
    await until("n1 serves", EVENTUAL_TIMEOUT_MS, async () => await stack.server() === "n1");
    await n2.powerOn();
  });

  await event("a replaced node takes over once it has the database's setting", n2, async () => {
    await n2.shell(`systemctl disable --now hb
      rm -r /etc/hb /var/lib/hb /run/hb* /usr/local/bin/hb /etc/mysql/mariadb.conf.d/zz-datadir.cnf
      find /etc/systemd/system -name '*hb*' -prune -exec rm -r {} +
      systemctl daemon-reload; systemctl enable --now mariadb nginx`);
    await expectExit(n1.hb("node", "add", "n2", "--yes"), 0);
    const isBanned = async () => /data directory/.test((await n1.hb("status")).output);
    await until("n2 is banned", EVENTUAL_TIMEOUT_MS, isBanned);
    await expectExit(n1.hb("move", "web", "n2"), 1, /data directory/);
    await stack.configure(n2);
    await n1.shell("hb cleanup");
    await stack.awaitReady(n1);
    await expectExit(n1.hb("move", "web", "n2"), 0);
  });
}, 3);
