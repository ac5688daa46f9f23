/** Inspects a host without changing it. */
import { removeStartGuardsScript } from "../../daemon/mod.ts";
import { STATE_DIRECTORY } from "../../model/mod.ts";
import { DEFAULT_CONFIG_PATH } from "../command.ts";
import { exampleConfigFile } from "../install/installed_files.ts";
import { type InspectedHostAddress, readAddresses } from "../ssh/addresses.ts";
import { type RootShellHost, sh } from "../ssh/host.ts";

export const DELETE_HB_STATE_SCRIPT: string = sh`rm -rf ${STATE_DIRECTORY}/* /run/hb; ` +
  removeStartGuardsScript(STATE_DIRECTORY);

export interface HostInspectionResult {
  readonly host: RootShellHost;
  readonly addresses: readonly InspectedHostAddress[];
  /** The text of the host's cluster.toml. Null if there is none, or only the unedited example. */
  readonly configText: string | null;
  readonly hasState: boolean;
  readonly isRunning: boolean;
  /** True if hb starts at boot. */
  readonly isEnabled: boolean;
}

const REQUIREMENTS = `refuse() { echo "$*" >&2; exit 1; }
[ "$(uname -s)" = Linux ] || refuse "hb requires Linux, not $(uname -s)"
libc=$(getconf GNU_LIBC_VERSION) || refuse "hb requires glibc"
printf '%s\\n' "glibc 2.27" "$libc" | sort -CV || refuse "hb requires glibc 2.27, not $libc"
[ -d /run/systemd/system ] || refuse "systemd is not running"
# Without a static name, NetworkManager takes the name from DHCP or reverse DNS.
name=$(uname -n)
[ "$(grep -v '^#' /etc/hostname 2>/dev/null | tr -d '[:space:]')" = "$name" ] ||
  refuse "the host name $name is not static, so it can change. Run: hostnamectl set-hostname $name"
for tool in ip ss ping bash; do
  command -v $tool >/dev/null || refuse "the command $tool is missing; install it"
done`;

const NO_OTHER_CLUSTER = `for unit in pacemaker corosync heartbeat 'hb@*'; do
  if systemctl -q is-active "$unit"; then
    echo "another cluster is running here ($unit)" >&2; exit 1
  fi
done`;

export async function inspectSetupHost(host: RootShellHost): Promise<HostInspectionResult> {
  const inventory = await collectHostInventory(host);
  await host.run(NO_OTHER_CLUSTER);
  return inventory;
}

/** Like `inspectSetupHost`, but accepts a host that still runs other cluster software. */
export async function collectHostInventory(host: RootShellHost): Promise<HostInspectionResult> {
  await host.run(REQUIREMENTS);
  const text = await host.read(DEFAULT_CONFIG_PATH);
  const { isActive, isEnabled } = await host.unit("hb");
  return {
    host,
    addresses: await readAddresses(host),
    configText: text === exampleConfigFile(DEFAULT_CONFIG_PATH).text ? null : text,
    hasState: await hasSavedState(host),
    isRunning: isActive,
    isEnabled,
  };
}

export const hasSavedState = (host: RootShellHost): Promise<boolean> =>
  host.succeeds(sh`test -e ${STATE_DIRECTORY}/state.json`);

/**
 * Aborts if hb is running on the host or has saved state there. It is called for hosts without a
 * cluster.toml.
 */
export function abortIfHbRunsOrHasSavedState(inventory: HostInspectionResult): void {
  if (inventory.isRunning) abortForExistingCluster(inventory, "hb is running");
  if (inventory.hasState) {
    abortForExistingCluster(inventory, `${STATE_DIRECTORY} contains saved state`);
  }
}

export const abortForExistingCluster = ({ host }: HostInspectionResult, reason: string): never =>
  host.fail(
    `existing cluster found: ${reason}. Change it with hb service add, hb node add or hb config edit. To ` +
      `discard it, stop hb on all its nodes and remove /etc/hb, ${STATE_DIRECTORY} and /run/hb`,
  );
