/** Configures NetworkManager on the test hosts, with the test client as their default gateway. */
import { labNetworkPrefix } from "../../../src/cli/demo/lab/cluster_file.ts";
import { DemoLabError } from "../../../src/cli/demo/lab/command.ts";
import { sleepMillis } from "../../../src/cli/demo/lab/until.ts";
import type { BootedHost } from "./booted_host.ts";
import type { BootedLab } from "./booted_lab.ts";

/** The name of eth0's connection profile. */
export const NM_PROFILE = "lan";

/** The lab client's address on the hosts' subnet. The hosts use it as their default gateway. */
export const GATEWAY = `${labNetworkPrefix(0)}.100`;

const REMOTE_CLIENT = `${labNetworkPrefix(9)}.9`;

/**
 * The contents of NetworkManager.conf. NetworkManager manages only eth0, and otherwise keeps its
 * default behaviour.
 */
const CONFIG = `[main]
plugins=keyfile
dns=none
no-auto-default=*
[keyfile]
unmanaged-devices=except:interface-name:eth0
`;

/**
 * Gives eth0 a profile with the host's static address and a default route through `GATEWAY`.
 *
 * @param config further lines for NetworkManager.conf.
 */
export async function enableNetworkManager(
  hosts: readonly BootedHost[],
  config = "",
): Promise<void> {
  await Promise.all(hosts.map(async (host) => {
    await host.write("/etc/NetworkManager/NetworkManager.conf", CONFIG + config);
    await host.shell(`set -e
      ip address flush dev eth0
      systemctl --quiet enable --now NetworkManager
      nmcli connection add type ethernet con-name ${NM_PROFILE} ifname eth0 ipv6.method ignore \\
        ipv4.method manual ipv4.addresses ${host.vethLinks[0]?.address}/24 ipv4.gateway ${GATEWAY}
      nmcli --wait 30 connection up ${NM_PROFILE}`);
  }));
}

/**
 * Makes the lab's client connect to `address` from another subnet, so that the hosts need their
 * default route to reply.
 */
export async function moveClientBehindRouter(lab: BootedLab, address: string): Promise<void> {
  const { code, output } = await lab.runOnClient(`set -e
    echo 2 >/proc/sys/net/ipv4/conf/eth0/arp_announce
    ip address add ${REMOTE_CLIENT}/32 dev lo
    ip route add ${address}/32 dev eth0 src ${REMOTE_CLIENT}`);
  if (code !== 0) throw new DemoLabError(`Cannot move the client behind the router: ${output}`);
}

/**
 * Simulates a reboot of the network switch: eth0 of every host loses its carrier for `duration`
 * milliseconds. NetworkManager removes an interface's addresses after 6 s without a carrier.
 */
export async function rebootSwitch(hosts: readonly BootedHost[], duration: number): Promise<void> {
  await Promise.all(hosts.map((host) => host.vethLinks[0]?.unplug()));
  await sleepMillis(duration);
  await Promise.all(hosts.map((host) => host.vethLinks[0]?.plug()));
}
