/**
 * Tests a service whose unit mounts a disk, against real ext4. Each host has its own loop device,
 * and so its own cache, as on a SAN.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME } from "../e2e/scenario.ts";
import { awaitBothReportActive, hostScenario } from "./host_scenario.ts";

const UNITS = "/etc/systemd/system";

hostScenario("a disk that a unit requires is never mounted twice", {}, async (hosts, context) => {
  const { n1, n2 } = hosts;
  const directory = await Deno.makeTempDir();
  const [image, clone] = [`${directory}/disk`, `${directory}/clone`];
  const loops: string[] = [];
  const attach = async (host: BootedHost, file: string): Promise<void> => {
    const loop = (await runOrThrow(["losetup", "--find", "--show", file])).trim();
    loops.push(loop);
    const numbers = (await runOrThrow(["stat", "-c", "%Hr %Lr", loop])).trim();
    await host.shell(`rm -f /dev/san; mknod /dev/san b ${numbers}`);
  };
  const mounters = async (): Promise<string> => {
    const results = await Promise.all([n1, n2].map((host) => host.run("mountpoint", "/srv/data")));
    return results.flatMap(({ code }, at) => code === 0 ? `n${at + 1}` : []).join();
  };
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
  /** Runs `play` while a process with a terminal is in the directory. PAM gives a login its UID. */
  const withShell = async (
    host: BootedHost,
    { isLogin = true, directory = "/srv/data" },
    play: () => Promise<void>,
  ): Promise<void> => {
    await host.shell(`systemd-run --unit=shell --slice=user.slice script -c '
      ${
      isLogin ? "echo 0 >/proc/self/loginuid &&" : ""
    } cd ${directory} && exec sleep 999' /dev/null
      until pgrep -fx 'sleep 999'; do sleep 0.1; done`);
    await play();
    await host.shell("systemctl kill -s KILL shell; systemctl stop shell; systemctl reset-failed");
  };
  const assertShellRefusesMove = (directory?: string): Promise<void> =>
    withShell(n1, { directory }, () => assertRefusesMove(/terminal on n1 .* is in \/srv\/data/));
  const step = async (name: string, play: () => Promise<void>): Promise<void> =>
    assert(await context.step(name, play), "the later steps did not run");

  try {
    await runOrThrow(["mkfs.ext4", "-qF", image, "32M"]);
    await Deno.copyFile(image, clone);
    await attach(n1, image);
    await attach(n2, clone);
    for (const host of [n1, n2]) {
      await host.write(`${UNITS}/srv-data.mount`, "[Mount]\nWhat=/dev/san\nWhere=/srv/data\n");
      await host.shell(`mkdir -p ${UNITS}/nginx.service.d
        printf '[Unit]\\nRequiresMountsFor=/srv/data\\n' >${UNITS}/nginx.service.d/disk.conf
        systemctl daemon-reload && systemctl start srv-data.mount`);
    }

    await step("the own disks of cloned hosts stay mounted", async () => {
      await status(/^CLUSTER OK/);
      await move("n2");
      await move("n1");
      assertEquals(await mounters(), "n1,n2");
      await status(/^CLUSTER OK/);
    });

    await step("a standby without the disk is not ready", async () => {
      await n2.shell("systemctl stop srv-data.mount && rm /dev/san");
      await status(/Node not ready: n2 .* the device \/dev\/san of \/srv\/data does not exist/);
    });

    await step("a stop unmounts a shared disk that nothing else needs", async () => {
      await attach(n2, image);
      await status(/^CLUSTER WARN: Failover not possible: .* \/srv\/data does not move with/);
      await move("n2");
      assertEquals(await mounters(), "n2");
      await n2.shell("systemctl stop hb");
      await status(/n2 is offline/);
      await until("n1 has the disk", EVENTUAL_TIMEOUT_MS, async () => await mounters() === "n1");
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
      await attach(n1, image);
      await awaitBothReportActive(hosts, "n2");
      await n1.hb("cleanup");
      await move("n1");
    });

    await step("neither a crash nor a stop leaves only a stale second mount", async () => {
      await n2.shell("systemctl start srv-data.mount");
      await status(/^CLUSTER CRIT.*Disk mounted twice/);
      const pid = (host: BootedHost) => host.shell("systemctl show --value -p MainPID nginx");
      const before = await pid(n1);
      await n1.shell("systemctl kill -s KILL nginx");
      const runs = async (host: BootedHost) => !["0\n", before].includes(await pid(host));
      await until("nginx runs", EVENTUAL_TIMEOUT_MS, async () => await runs(n1) || await runs(n2));
      assertEquals([await runs(n1), await mounters()], [true, "n1,n2"]);
      await n2.shell("systemctl stop hb");
      await n1.shell(`hb stop ${GROUP_NAME} && mountpoint /srv/data && hb start ${GROUP_NAME}`);
      await n2.shell("systemctl stop srv-data.mount && systemctl start hb");
      await status(/^CLUSTER WARN: Failover not possible: .* \/srv\/data does not move with/);
    });

    await step("a shell in the disk refuses a move", () => assertShellRefusesMove());

    await step("a shell beneath the mount refuses nothing", () =>
      withShell(n2, {}, async () => {
        await move("n2");
        await move("n1");
      }));

    await step("a terminal that stops with the service refuses nothing", async () => {
      const dropIn = `${UNITS}/nginx.service.d/shell.conf`;
      await n1.write(dropIn, "[Service]\nExecStopPost=-/usr/bin/pkill -fx 'sleep 999'\n");
      await n1.shell("systemctl daemon-reload");
      await withShell(n1, { isLogin: false }, () => move("n2"));
      await n1.shell(`rm ${dropIn}; systemctl daemon-reload`);
      await move("n1");
    });

    await step("a cleanup repeats an unmount that has failed", async () => {
      const hold = "systemd-run --unit=job -p Type=exec sh -c 'cd /srv/data; exec sleep 998'";
      const remedy = /fuser -vm \/srv\/data.* (hb cleanup [\w-]+)/;
      const fail = async (...command: string[]): Promise<string> => {
        await n1.shell(`${hold}; until pgrep -fx 'sleep 998'; do sleep 0.1; done`);
        const { code, output } = await n2.hb(...command);
        assertEquals([code, await mounters()], [1, "n1"], output);
        await n1.shell("systemctl stop job");
        const printed = remedy.exec(output.replaceAll(/\s+/g, " "))?.[1];
        assert(printed, output);
        return printed;
      };
      await n1.shell(await fail("move", GROUP_NAME, "n2", "--timeout", "5s"));
      const cleanup = await fail("standby", "n1");
      await n1.shell(`systemctl is-active nginx && ${cleanup}`);
      await move("n2");
      await move("n1");
      await n1.shell(await fail("ban", GROUP_NAME, "n1"));
      await awaitBothReportActive(hosts, "n2");
      assertEquals(await mounters(), "n2");
      await n1.shell(`hb clear ${GROUP_NAME}`);
      await move("n1");
    });

    await step("a mount in a private namespace keeps the service on its node", async () => {
      await n1.shell("systemd-run --unit=side -p Type=exec -p BindPaths=/srv/data:/mnt sleep 999");
      assert((await n1.hb("move", GROUP_NAME, "n2", "--timeout", "10s")).code !== 0);
      await awaitBothReportActive(hosts, "n1");
      assertEquals(await mounters(), "n1");
      await n1.shell("systemctl stop side");
    });

    await step("a disk that another unit needs refuses a move and a stop of hb", async () => {
      await n1.shell("systemd-run --unit=reader -p RequiresMountsFor=/srv/data sleep infinity");
      await status(/Disk not managed: \/srv\/data stays mounted on n1/);
      await assertRefusesMove(/does not move with .* hb resource add/);
      await n1.shell("systemctl stop hb");
      await status(/n1 may still have \/srv\/data mounted/, n2);
      assertEquals(await mounters(), "n1");
      await n1.shell("systemctl start hb");
      await awaitBothReportActive(hosts, "n1");
    });

    await step("the printed command repairs the file, and stops nothing", async () => {
      const before = await n1.shell("systemctl show -p MainPID nginx");
      const [command] = await status(/hb resource add .*? --before [\w-]+/);
      await n1.shell(command);
      await status(/^CLUSTER WARN: Failover not possible: .*-disk must run once/);
      await n1.shell("hb set fencing.enabled false");
      await status(/^CLUSTER OK/);
      assertEquals(await n1.shell("systemctl show -p MainPID nginx"), before);
      await assertShellRefusesMove();
      // Like a btrfs subvolume, a nested mount has another device number.
      await n1.shell("mkdir /srv/data/sub && mount -t tmpfs none /srv/data/sub");
      await assertShellRefusesMove("/srv/data/sub");
      await n1.shell("umount /srv/data/sub");
      await move("n2");
      assertEquals(await mounters(), "n2");
      await move("n1");
      assertEquals(await mounters(), "n1");
    });

    await step("a second mount is critical, and refuses a move", async () => {
      await n2.shell("mount /dev/san /mnt");
      await status(/^CLUSTER CRIT.*Disk mounted twice: n1 and n2/);
      await assertRefusesMove(/have both mounted \/srv\/data/);
      await n2.shell("umount /mnt");
      await status(/^CLUSTER OK/);
    });
  } finally {
    // The kernel detaches a device that is still mounted when its host has gone.
    for (const loop of loops) await runOrThrow(["losetup", "--detach", loop]);
    await Deno.remove(directory, { recursive: true });
  }
});
