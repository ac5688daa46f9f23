/** Builds the packages, and runs the real rpm and dpkg on booted hosts. */
import { assertEquals, assertNotMatch } from "@std/assert";
import project from "../../../deno.json" with { type: "json" };
import { inTemporaryDirectory, type PackageOptions } from "../../../tools/package/contents.ts";
import { buildDeb } from "../../../tools/package/deb.ts";
import { buildRpm } from "../../../tools/package/rpm.ts";
import { HB } from "../e2e/scenario.ts";
import type { BootedHost } from "../../support/lab/booted_host.ts";

export interface PackageManager {
  readonly name: string;
  readonly build: (options: PackageOptions) => Promise<string>;
  /** The shell command that installs, upgrades or downgrades to the package at `PACKAGE_PATH`. */
  readonly install: string;
  readonly remove: string;
  readonly verify: string;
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
      gzipLevel: 0,
      directory,
    };
    await host.copy(await build(options), PACKAGE_PATH);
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
    systemctl list-units --failed --no-legend 'hb*'
    grep -E '"(hb|694)"' /etc/firewalld/zones/public.xml; true`);
  assertEquals(leftovers, "");
  await host.shell("ls /etc/hb/cluster.toml /etc/hb/keys /var/lib/hb/*");
}
