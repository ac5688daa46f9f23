/**
 * Installs, upgrades and removes the RPM and the deb on booted hosts while a client sends requests.
 * An argument names the executable of the last release.
 */
import { assert, assertEquals, assertMatch, assertNotMatch } from "@std/assert";
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import {
  labClusterToml,
  type LabHttpPoller,
  labNow,
  until,
} from "../../../src/cli/demo/lab/mod.ts";
import { exitWithError } from "../../../tools/command.ts";
import { inTemporaryDirectory } from "../../../tools/package/contents.ts";
import { requireBinary, ROOT } from "../../../tools/checkout.ts";
import { EVENTUAL_TIMEOUT_MS, GROUP_NAME, SERVICE_ADDRESS } from "../e2e/scenario.ts";
import {
  awaitBothReportActive,
  bareHostScenario,
  printDowntime,
  serveHostName,
  setUpWebCluster,
} from "../hosts/host_scenario.ts";
import { type BootedHost, bootProblem } from "../../support/lab/booted_host.ts";
import { buildLastRelease } from "../upgrade/release.ts";
import {
  assertPackageRemoved,
  assertRunsPackage,
  DEB_PACKAGE_MANAGER,
  PACKAGE_PATH,
  RPM_PACKAGE_MANAGER,
  runAndAssertNoWarnings,
  uploadPackage,
  uploadReleasedPackage,
} from "./rpm_and_dpkg.ts";

const problem = await bootProblem();
if (problem !== null) exitWithError(`Cannot boot hosts: ${problem}`);
await requireBinary();
const OLD = Deno.args[0] ?? await buildLastRelease();
const TIMERS = { deadtime: "10s", initdead: "20s" } as const;

type Pair = readonly [BootedHost, BootedHost];

const serves = (probe: LabHttpPoller, node: string) =>
  until(`${node} serves`, EVENTUAL_TIMEOUT_MS, () => probe.last?.from === node);

const SECOND_CLUSTER = `set -e
sed -e '/^.defaults/,$d' -e 's/^name = "lab"/name = "two"\\nudpport = 695/' \\
  /etc/hb/cluster.toml >/etc/hb/two.toml
printf '[status]\\nlisten = "off"\\n' >>/etc/hb/two.toml
systemctl enable --now hb@two`;

for (const manager of [RPM_PACKAGE_MANAGER, DEB_PACKAGE_MANAGER]) {
  bareHostScenario(
    `${manager.name}: the package can be installed over the last release, upgraded, downgraded and removed`,
    async (lab) => {
      const [n1, n2] = lab.hosts as Pair;
      const [probe, addressMonitor] = [lab.probe(SERVICE_ADDRESS), lab.monitorAddresses()];
      await setUpWebCluster([n1, n2], TIMERS, OLD);
      await serves(probe, "n1");
      await n1.shell(`${SECOND_CLUSTER}; echo '# local' >>/etc/systemd/system/hb.service`);
      const state = () => n1.shell("systemctl show -P MainPID hb hb@two nginx; cat /etc/hb/*.toml");
      const [before, began] = [await state(), labNow()];
      const assertUndisturbed = async (): Promise<void> => {
        for (const unit of ["hb", "hb@two"]) await assertRunsPackage(n1, unit);
        await awaitBothReportActive({ n1, n2 }, "n1");
        assertEquals(await state(), before);
        assertEquals(probe.firstFrom("n2", began), null);
      };

      // Go from the last release's standalone executable to a new package, back to that release's
      // package, and to a new package again.
      for (const release of [2, null, 3]) {
        if (release === null) await uploadReleasedPackage(n1, manager, OLD);
        else await uploadPackage(n1, manager, release);
        await runAndAssertNoWarnings(n1, manager.install);
        await assertUndisturbed();
      }
      printDowntime(probe, began, "three package changes of the active node");
      assertMatch(await n1.shell("cat /etc/systemd/system/hb.service.old"), /# local\n$/);
      assertMatch(await n1.shell("man hb 2>&1"), /--from-package/);
      await assertInstallDefersToPackage(n1);
      assertEquals(await n1.shell(manager.verify), "");
      assertEquals(await n1.shell("stat -c %a /etc/hb /var/lib/hb"), "755\n750\n");

      // A stand-in for Pacemaker's package replaces a link, which returns after its removal.
      await n1.shell("install -D /bin/true /root/other/usr/sbin/crm_mon");
      await n1.shell(`${manager.installOther} && test ! -L /usr/sbin/crm_mon`);
      await runAndAssertNoWarnings(n1, manager.removeOther);
      await assertUndisturbed();

      // Downgrade the package while cluster.toml is invalid. The reload of hb.service must fail,
      // but its daemon must keep running. That failure must not prevent the reload of the other
      // service, hb@two.
      await uploadPackage(n1, manager, 2);
      await n1.shell("echo 'not TOML' >>/etc/hb/cluster.toml");
      const output = await n1.shell(manager.install);
      assertMatch(output, /cluster\.toml:\d+:\d+: error[^]*Reload failed: hb\.service/);
      assertMatch(output, /reloaded: hb@two\.service/);
      await n1.shell("sed -i '$d' /etc/hb/cluster.toml && systemctl reload hb");
      await assertUndisturbed();

      const guard = "/etc/systemd/system/db.service.d/zz-hb-guard.conf";
      await n1.shell(`echo '# State directory: /var/lib/hb-two' | install -D /dev/stdin ${guard}`);
      await runAndAssertNoWarnings(n1, manager.remove);
      await n1.shell(`test ! -e ${guard}`);
      await serves(probe, "n2");
      await assertPackageRemoved(n1);
      await n1.shell("firewall-cmd --reload");
      assertEquals(addressMonitor.overlaps(SERVICE_ADDRESS), []);
      if (manager === DEB_PACKAGE_MANAGER) {
        await runAndAssertNoWarnings(n1, "dpkg --purge hb");
        assertEquals(await n1.shell("find /etc /var/lib -maxdepth 2 -name hb -o -name hb-two"), "");
      }

      // Replace hb with a script that imitates a build without rolling upgrade support. The package
      // must refuse to install over it.
      await uploadPackage(n2, manager, 1);
      await n2.shell("rm /usr/local/bin/hb");
      await n2.write("/usr/local/bin/hb", "#!/bin/sh\necho 'hb 0.1.0 (0f512df)'\n", 0o755);
      assertMatch(await n2.shell(`! ${manager.install} && test ! -e /usr/bin/hb`), /split brain/);
    },
  );
}

async function assertInstallDefersToPackage(host: BootedHost): Promise<void> {
  assertNotMatch(await host.shell("hb install"), /written|removed|linked/);
  assertMatch(await host.shell("! hb install --uninstall"), /dnf remove hb/);
  // Byte 15 is padding in the ELF header, so the copy differs but still runs.
  const other = await host.shell(`cp /usr/bin/hb /root/hb
    printf x | dd of=/root/hb bs=1 seek=15 conv=notrunc status=none; ! /root/hb install`);
  assertMatch(other, /would hide \/usr\/bin\/hb/);
}

/** Checks that the RPM uses only features of rpm 4.14, the version in RHEL 8. */
async function assertFitsRhel8(host: BootedHost): Promise<void> {
  const query = (format: string) => host.shell(`rpm -qp --qf '${format}' ${PACKAGE_PATH}`);
  assertEquals(
    await query("%{PAYLOADCOMPRESSOR} %{FILEDIGESTALGO} %{PAYLOADDIGESTALGO}"),
    "gzip 8 8",
  );
  const features = (await query("[%{REQUIRENAME} ]")).match(/(?<=rpmlib\()\w+/g);
  assertEquals(features, ["CompressedFileNames", "FileDigests", "PayloadFilesHavePrefix"]);
}

/**
 * Builds hb from a fresh git clone and signs it with a new key, copies the packages, the executable
 * and the public key to the hosts, and deletes the clone.
 */
function uploadFromClone([n1, n2]: Pair): Promise<void> {
  return inTemporaryDirectory(async (clone) => {
    await runOrThrow(["git", "clone", "--quiet", "--depth=1", `file://${ROOT}`, clone]);
    await Deno.mkdir(`${clone}/gnupg`, { mode: 0o700 });
    const run = (...argv: string[]) =>
      runOrThrow(["env", "-C", clone, `GNUPGHOME=${clone}/gnupg`, ...argv]);
    try {
      await run("gpg", "--batch", "--passphrase=", "--quick-generate-key", "Test key", "rsa2048");
      await run(Deno.execPath(), "task", "package", "--sign=Test key", "--runtime=fallback");
      await run("gpg", "--verify", "dist/SHA256SUMS.asc", "dist/SHA256SUMS");
      await n1.write("/root/key", await run("gpg", "--armor", "--export"), 0o644);
    } finally {
      await run("gpgconf", "--kill", "gpg-agent");
    }
    const checked = await runOrThrow([
      "env",
      "-C",
      `${clone}/dist`,
      "sha256sum",
      "-c",
      "SHA256SUMS",
    ]);
    const [, rpm, deb] = /^hb: OK\n(.*\.rpm): OK\n(.*\.deb): OK\n$/.exec(checked) ?? [];
    assert(rpm !== undefined, checked);
    await n1.copy(`${clone}/dist/${rpm}`, PACKAGE_PATH);
    await n2.copy(`${clone}/dist/${deb}`, PACKAGE_PATH);
    for (const host of [n1, n2]) await host.copy(`${clone}/dist/hb`, "/root/hb", 0o755);
  });
}

bareHostScenario(
  "a cluster installed from the packages and executable of a fresh git clone fails over",
  async (lab) => {
    const [n1, n2] = lab.hosts as Pair;
    await uploadFromClone([n1, n2]);
    assertMatch(await n1.shell(`! rpm -K ${PACKAGE_PATH}`), /SIGNATURES NOT OK/);
    assertMatch(
      await n1.shell(`rpm --import /root/key && rpm -K ${PACKAGE_PATH}`),
      /digests signatures OK/,
    );
    await assertFitsRhel8(n1);
    const keys = await n1.shell("/root/hb keygen");
    const groups = [{
      name: GROUP_NAME,
      address: SERVICE_ADDRESS,
      agent: "systemd:nginx",
      prefer: ["n1"],
    }];
    const file = labClusterToml({ nodes: ["n1", "n2"], directory: "/etc/hb", groups, ...TIMERS });
    for (const [host, manager] of [[n1, RPM_PACKAGE_MANAGER], [n2, DEB_PACKAGE_MANAGER]] as const) {
      await runAndAssertNoWarnings(host, manager.install);
      await host.shell("cmp /root/hb /usr/bin/hb && test -s /etc/hb/cluster.toml");
      const idle = "systemctl is-active hb; systemctl is-enabled hb; firewall-cmd --list-ports";
      assertEquals(await host.shell(idle), "inactive\ndisabled\n\n");
      await serveHostName(host);
      await host.write("/etc/hb/keys", keys, 0o600);
      await host.write("/etc/hb/cluster.toml", file, 0o640);
      assertMatch(await host.shell("hb install"), /^opened: firewalld: 694/m);
    }
    const probe = lab.probe(SERVICE_ADDRESS);
    for (const host of [n1, n2]) {
      await host.shell("systemctl enable --now hb");
      await assertRunsPackage(host);
    }
    await serves(probe, "n1");

    // On n2, replace the package with the standalone executable. Purging the removed package must
    // then not delete the configuration.
    await runAndAssertNoWarnings(
      n2,
      `${DEB_PACKAGE_MANAGER.remove} && /root/hb install && dpkg --purge hb`,
    );
    await n2.shell("systemctl enable --now hb");
    await awaitBothReportActive({ n1, n2 }, "n1");
    await n1.powerOff();
    await serves(probe, "n2");

    await n1.powerOn();
    await assertRunsPackage(n1);
    await n1.sees(GROUP_NAME, "n2", EVENTUAL_TIMEOUT_MS);
    await n2.powerOff();
    await serves(probe, "n1");
  },
);
