/** The files that `hb install` writes and that the packages contain. */
import exampleConfig from "../../../config/cluster.toml" with { type: "text" };
import cleanupUnit from "../../../config/hb-cleanup.service" with { type: "text" };
import sbdUnit from "../../../config/hb-sbd.service" with { type: "text" };
import unit from "../../../config/hb.service" with { type: "text" };
import type { FileToInstall } from "../../host/mod.ts";
import type { CommandWithHeading } from "../command.ts";
import { bashCompletion } from "../help/completion.ts";
import { renderCommandManPage, renderConfigManPage } from "../help/man_page.ts";

export interface InstallLayout {
  readonly executable: string;
  readonly units: string;
  readonly share: string;
  readonly firewalld: string;
}

/** The paths to which `hb install` writes if hb is not installed as a package. */
export const UNPACKAGED_INSTALL_LAYOUT: InstallLayout = {
  executable: "/usr/local/bin/hb",
  units: "/etc/systemd/system",
  share: "/usr/local/share",
  firewalld: "/etc/firewalld",
};

/**
 * The paths that the RPM and the deb use. SELinux's default file contexts cover these directories.
 */
export const RPM_DEB_INSTALL_LAYOUT: InstallLayout = {
  executable: "/usr/bin/hb",
  units: "/usr/lib/systemd/system",
  share: "/usr/share",
  firewalld: "/usr/lib/firewalld",
};

/**
 * Returns the path of hb-resources.target. Every release installs this file, so its presence shows
 * that hb is installed at these paths.
 */
export const resourcesTargetUnitPath = ({ units }: InstallLayout): string =>
  `${units}/hb-resources.target`;

export const INSTALLED_EXECUTABLE: FileToInstall = {
  path: UNPACKAGED_INSTALL_LAYOUT.executable,
  mode: 0o755,
  text: null,
};

/**
 * The example configuration, which is installed if none exists. It is not world-readable because it
 * may later contain fence passwords.
 */
export const exampleConfigFile = (path: string): FileToInstall => ({
  path,
  mode: 0o640,
  text: exampleConfig,
});

const LOGROTATE = "/etc/logrotate.d";

/**
 * Returns the files that accompany the executable: systemd units, man pages, bash completion, and
 * the logrotate and firewalld files.
 * @param isThere checks whether the directory of logrotate or firewalld exists, since both are
 * optional.
 */
export async function buildAuxiliaryInstallFiles(
  layout: InstallLayout,
  commands: readonly CommandWithHeading[],
  version: string,
  isThere: (directory: string) => Promise<boolean>,
): Promise<readonly FileToInstall[]> {
  const { executable, units, share, firewalld } = layout;
  const relocate = (text: string): string =>
    text.replaceAll(UNPACKAGED_INSTALL_LAYOUT.executable, executable);
  const texts: Readonly<Record<string, string>> = {
    [`${units}/hb.service`]: relocate(unit),
    [`${units}/hb@.service`]: relocate(asTemplateUnit(unit)),
    [`${units}/hb-cleanup.service`]: relocate(cleanupUnit),
    [`${units}/hb-cleanup@.service`]: relocate(asTemplateUnit(cleanupUnit)),
    [`${units}/hb-sbd.service`]: sbdUnit,
    [resourcesTargetUnitPath(layout)]: TARGET,
    [`${share}/bash-completion/completions/hb`]: bashCompletion(commands),
    [`${share}/man/man8/hb.8`]: renderCommandManPage(commands, version),
    [`${share}/man/man5/cluster.toml.5`]: renderConfigManPage(version),
    ...await isThere(LOGROTATE) ? { [`${LOGROTATE}/hb`]: ROTATION } : {},
    ...await isThere(firewalld) ? { [`${firewalld}/services/hb.xml`]: FIREWALL_SERVICE } : {},
  };
  return Object.entries(texts).map(([path, text]) => ({ path, mode: 0o644, text }));
}

/**
 * Converts the text of a systemd unit file into a template unit, for running several clusters on
 * one host. For example, `hb@web` reads /etc/hb/web.toml. Each instance has its own state
 * directory, control socket and journal identifier.
 */
const asTemplateUnit = (text: string): string =>
  text
    .replaceAll("/etc/hb/cluster.toml", "/etc/hb/%i.toml")
    .replaceAll("hb-cleanup.service", "hb-cleanup@%i.service")
    .replace(/request=\/run\/hb(\S+)/, "request=/run/hb-%i$1 [ -d /run/hb-%i/reload ] || $&")
    .replaceAll(`exec ${INSTALLED_EXECUTABLE.path}`, (exec) => `${INSTANCE_DIRECTORIES}; ${exec}`)
    .replace(/^(Description=.*)$/m, "$1: %i")
    .replaceAll(/^(SyslogIdentifier|StateDirectory|RuntimeDirectory)=hb$/gm, "$1=hb-%i");

/**
 * Shell code that sets STATE_DIRECTORY and RUNTIME_DIRECTORY for an `hb@NAME` service if systemd
 * has not set them, as on RHEL before 8.7. See `legacy_instance.ts`.
 */
const INSTANCE_DIRECTORIES = '[ -n "$$STATE_DIRECTORY" ] || export HB_OLD_SYSTEMD=1; ' +
  'export STATE_DIRECTORY="$${STATE_DIRECTORY:-/var/lib/hb-%i}" ' +
  'RUNTIME_DIRECTORY="$${RUNTIME_DIRECTORY:-/run/hb-%i}"';

/**
 * The text of hb-resources.target, a systemd unit that sets the shutdown order. At shutdown, hb's
 * services stop first, then this target, and then the systemd units that it depends on, such as
 * remote file systems.
 *
 * The target stays active while hb restarts. The restart of a killed daemon therefore never waits
 * for a pending job of one of those systemd units.
 */
const TARGET = `[Unit]
Description=Shutdown ordering for services managed by hb
# Agents and administrators add iSCSI, multipath, libvirt and similar units to this target.
Wants=resource-agents-deps.target
After=resource-agents-deps.target
After=dbus.service remote-fs.target rsyslog.service
`;

/**
 * The logrotate rule for hb's log files. It uses copytruncate, because SIGHUP would also make hb
 * reload its configuration at an arbitrary time.
 */
const ROTATION = `/var/log/hb*.log {
    weekly
    rotate 8
    compress
    delaycompress
    missingok
    notifempty
    copytruncate
}
`;

const FIREWALL_SERVICE = `<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>hb</short>
  <description>hb cluster nodes exchange heartbeats on this port.</description>
  <port protocol="udp" port="694"/>
</service>
`;
