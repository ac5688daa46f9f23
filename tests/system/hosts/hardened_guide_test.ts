/** Follows docs/guide.md through SSH and sudo, on hardened hosts like RHEL 8 and 10. */
import { assertEquals, assertNotMatch } from "@std/assert";
import { shellCommand } from "../../../src/base/mod.ts";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { readPage } from "../../contracts/docs/markdown.ts";
import { copyForRhelGlibc, rhelVersion } from "../../support/lab/rhel_layout.ts";
import { awaitServedBy } from "../e2e/continuity.ts";
import { HB, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import { expectExit } from "./expect_exit.ts";
import { awaitSuccess, followGuide, prepareSite, sh } from "./guide_journey.ts";
import { GuideReader, type Terminal } from "./guide_reader.ts";
import { bareHostScenario } from "./host_scenario.ts";
import HARDEN from "./harden.sh" with { type: "text" };

/** Root cannot log in, and its umask makes a new file private. */
const PAGE = readPage("docs/guide.md")
  .replaceAll("ssh root@node1", "ssh -q node1 sudo")
  .replaceAll("root@", "deploy@")
  .replace(/\(mode 644.*\n.*\n.*/, "(mode 600, owner root:root, content not shown)");

const NETWORK = ["ip_forward=0", "conf.all.rp_filter=1", "conf.eth0.rp_filter=1"].map((one) =>
  `net.ipv4.${one}`
);

/** The download takes 20 s. */
const SITE = `cd /usr/share/nginx/html; uname -n >index.html; truncate -s 2000k large
echo 'location = /large { limit_rate 100k; }' >/etc/nginx/default.d/large.conf`;

bareHostScenario(
  "the guide's commands work on hardened hosts with RHEL's layout",
  async (lab) => {
    const hasOwnGlibc = rhelVersion() === 8;
    await (hasOwnGlibc ? copyForRhelGlibc : Deno.copyFile)(HB[0], `${lab.shared}/hb`);
    const site = await prepareSite(lab, `${lab.shared}/hb`);
    const { n1, n2, n3, admin, probe, addressMonitor } = site;
    for (const host of lab.hosts) await host.shell("echo 'User deploy' >>/etc/ssh/ssh_config");
    for (const host of [n1, n2, n3]) {
      await host.shell(HARDEN + SITE);
      await runOrThrow(host.space.enter(["sysctl", "-w", ...NETWORK]));
    }
    const sudo = (name: string): Terminal => ({
      name,
      async run(...argv) {
        const { code, output } = await admin.run(
          "ssh",
          "-nq",
          name,
          shellCommand(["sudo", ...argv]),
        );
        // ssh shows the banner of each host to which hb connects.
        return { code, output: output.replaceAll("Authorized use only.", "") };
      },
    });
    await followGuide(site, new GuideReader({ n1: sudo("n1"), n2: sudo("n2"), admin }, PAGE));

    console.log("the hardening has outlasted the reboots");
    await expectExit(admin.run("ssh", "-oBatchMode=yes", "root@n1", "true"), 255, /denied/);
    await expectExit(sh(n1, "cp /bin/true /var/lib; /var/lib/true"), 126);
    await expectExit(sudo("n1").run("sh", "-c", "umask"), 0, /0077/);
    if (hasOwnGlibc) {
      await n1.shell("grep /usr/lib64/libc.so.6 /proc/$(systemctl show -P MainPID hb)/maps");
    }

    console.log("a download survives a standby, and the report covers all nodes");
    await awaitServedBy(probe, "n1");
    const download = sh(admin, `curl -fsSO --noproxy '*' ${SERVICE_ADDRESS}/large`);
    await awaitSuccess(admin, "test -s large");
    await expectExit(sudo("n1").run("hb", "standby", "--keep-services"), 0);
    await expectExit(download, 0);
    await awaitServedBy(probe, "n2");
    const report = await sudo("n1").run("hb", "report");
    assertEquals(report.code, 0, report.output);
    assertNotMatch(report.output, /Not collected/);
    assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
  },
  4,
  2,
);
