/** Builds the packages, and runs the real rpm and dpkg on booted hosts. */
import { assertEquals, assertNotMatch } from "@std/assert";
import project from "../../../deno.json" with { type: "json" };
import { runOrThrow } from "../../../src/cli/demo/lab/command.ts";
import { inTemporaryDirectory, type PackageOptions } from "../../../tools/package/contents.ts";
import { buildDeb } from "../../../tools/package/deb.ts";
import { buildRpm } from "../../../tools/package/rpm.ts";
import { sourceDate } from "../../../tools/package/source_date.ts";
import { ROOT } from "../../../tools/checkout.ts";
import { HB } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";
import { RELEASE_COMMITS } from "../upgrade/release.ts";

export interface PackageManager {
  readonly name: string;
  readonly build: (options: PackageOptions) => Promise<string>;
  /** The shell command that installs, upgrades or downgrades to the package at `PACKAGE_PATH`. */
  readonly install: string;
  readonly remove: string;
  readonly verify: string;
  /** Shell commands that build and install, and that remove, a package with the files in /root/other. */
  readonly installOther: string;
  readonly removeOther: string;
}

export const PACKAGE_PATH = "/root/package";

/**
 * A shell expression that expands to `--force-debian` if rpm supports that option. Only Debian 12's
 * rpm supports it, and that rpm prints a warning if the option is missing.
 */
const FORCE = "$(rpm --force-debian --version >/dev/null 2>&1 && echo --force-debian)";

/**
 * The rpm commands. They use `--nodeps`, because the test hosts run Debian and their rpm database
 * lists no dependencies as installed. `unshare --net` runs the install scriptlets without a
 * network, as the unshare plugin of rpm 4.20 does.
 */
export const RPM_PACKAGE_MANAGER: PackageManager = {
  name: "rpm",
  build: buildRpm,
  install: `unshare --net rpm --upgrade --oldpackage --nodeps ${FORCE} ${PACKAGE_PATH}`,
  remove: `rpm --erase ${FORCE} hb`,
  verify: "rpm --verify --nodeps hb",
  installOther:
    `printf '%s\\n' 'Name: pacemaker-cli' 'Version: 1' 'Release: 1' 'Summary: -' 'License: -' \\
      'AutoReqProv: no' %description %install 'cp -a /root/other/usr %{buildroot}' %files /usr/sbin/crm_mon >/root/other.spec
    rpmbuild --quiet -bb /root/other.spec && rpm --install ${FORCE} $(rpm --eval %_rpmdir)/*/*.rpm`,
  removeOther: `rpm --erase ${FORCE} pacemaker-cli`,
};

/**
 * The dpkg commands. `--path-include` installs the documentation that minimal images exclude, and
 * `--no-triggers` skips man-db's slow trigger.
 */
export const DEB_PACKAGE_MANAGER: PackageManager = {
  name: "deb",
  build: buildDeb,
  install: `dpkg --no-triggers --path-include='*' --install ${PACKAGE_PATH}`,
  remove: "dpkg --no-triggers --remove hb",
  verify: "dpkg --verify hb",
  installOther: `mkdir /root/other/DEBIAN
    printf '%s\\n' 'Package: pacemaker-cli' 'Version: 1' 'Architecture: all' 'Maintainer: -' \\
      'Replaces: pacemaker-cli-utils' 'Description: -' >/root/other/DEBIAN/control
    dpkg-deb --build /root/other && dpkg --install /root/other.deb`,
  removeOther: "dpkg --remove pacemaker-cli",
};

/** Packages dist/hb without compression, and copies the package to `PACKAGE_PATH` on the host. */
export function uploadPackage(
  host: BootedHost,
  { build }: PackageManager,
  release: number,
): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    const options = {
      executable: HB[0],
      version: project.version,
      release,
      sourceDate: await sourceDate(),
      gzipLevel: 0,
      directory,
    };
    await host.copy(await build(options), PACKAGE_PATH);
  });
}

/** Packages the last release's executable with that release's tools, and copies it to the host. */
export function uploadReleasedPackage(
  host: BootedHost,
  { name, build }: PackageManager,
  executable: string,
): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    const [version, commit] = Object.entries(RELEASE_COMMITS).at(-1)!;
    await runOrThrow(["git", "-C", ROOT, "archive", `--output=${directory}/tar`, commit]);
    await runOrThrow(["tar", "-C", directory, "-xf", `${directory}/tar`]);
    const common = { release: 1, sourceDate: await sourceDate(), gzipLevel: 0 };
    const options = JSON.stringify({ executable, version, directory, ...common });
    const code = `import { ${build.name} as build } from "./tools/package/${name}.ts";
      await Deno.rename(await build(${options}), "package");`;
    await runOrThrow(["env", "-C", directory, Deno.execPath(), "eval", code]);
    await host.copy(`${directory}/package`, PACKAGE_PATH);
  });
}

/**
 * Runs a package manager command and asserts that it prints no warning or error, because rpm can
 * exit with status 0 after a scriptlet has failed.
 */
export async function runAndAssertNoWarnings(host: BootedHost, command: string): Promise<void> {
  assertNotMatch(await host.shell(command), /^(warning|error|Cannot)|failed/im);
}

/** Asserts that the unit comes from the package, is enabled, and runs the current executable. */
export async function assertRunsPackage(host: BootedHost, unit: string = "hb"): Promise<void> {
  const facts = await host.shell(`readlink /proc/$(systemctl show -P MainPID ${unit})/exe
    realpath $(command -v hb) /usr/sbin/crm_mon
    realpath $(dirname $(systemctl show -P FragmentPath ${unit}))
    systemctl is-enabled ${unit}
    find /etc/systemd/system /usr/local/bin /usr/local/share -maxdepth 3 -name 'hb*' \\
      ! -name '*.old' '(' -type f -o -xtype l ')'`);
  assertEquals(facts, `${"/usr/bin/hb\n".repeat(3)}/usr/lib/systemd/system\nenabled\n`);
}

/** Asserts that only the configuration and the state remain. */
export async function assertPackageRemoved(host: BootedHost): Promise<void> {
  const leftovers = await host.shell(`pgrep -a -x hb; pgrep -a -x nginx
    find /usr/bin /usr/sbin /usr/local/bin /etc/systemd/system /usr/lib/systemd/system \\
      '(' -name hb -o -name 'hb*.service' -o -name 'hb*.target' -o -lname '*/hb' ')'
    systemctl list-units --state=failed,active --no-legend 'hb*'
    grep -E '"(hb|694)"' /etc/firewalld/zones/public.xml; true`);
  assertEquals(leftovers, "");
  await host.shell("ls /etc/hb/cluster.toml /etc/hb/keys /var/lib/hb/*");
}
