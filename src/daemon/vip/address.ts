/**
 * One address of `hb:vip` on its interface. IPv4 addresses are probed and announced with ARP, and
 * IPv6 addresses with Neighbour Discovery.
 *
 * hb performs IPv6 duplicate address detection (RFC 4862) itself. The kernel's would delay a
 * failover by a second or two.
 */
import { type IpAddress, ok, type Result } from "../../base/mod.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import {
  addAddressToInterface,
  type NetworkInterface,
  type NetworkInterfaces,
  readNetworkInterfaces,
  removeAddressFromInterface,
} from "../../host/net/interfaces.ts";
import { formatIpv4 } from "../../host/net/ip.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import type { FfiByteBuffer, SystemError } from "../../host/system/libc.ts";
import { buildArpProbe, buildGratuitousArpFrames, ETH_P_ARP } from "./arp.ts";
import {
  buildIpv6DuplicateAddressProbe,
  buildNeighbourAdvertisement,
  ETH_P_IPV6,
} from "./neighbour_discovery.ts";
import {
  type DuplicateAddressProbe,
  type DuplicateAddressProbeTiming,
  formatMac,
  probeForDuplicateAddress,
  sendEthernetFrames,
} from "./packet_socket.ts";
import { buildVipInterfaceAddress, formatVipAddress, type VipParams } from "./params.ts";

export interface VipOnInterface {
  /** The address as text, such as `10.0.0.5`. */
  readonly name: string;
  readonly place: NetworkInterface;
  /** The kernel's current entries for this address, one for each prefix length. */
  readonly held: readonly RemovableKernelAddressEntry[];
  /** The parameters for adding this address to the interface, like those of `ip addr add`. */
  readonly adding: IpAddrAddOrDelOperation;
  /**
   * Probes for a duplicate. Returns the MAC of another host that has the address, or null if none
   * replies or the interface has no MAC.
   * @param counts selects the hosts whose replies count; by default, all other hosts.
   */
  probeDuplicate(
    timing: DuplicateAddressProbeTiming,
    signal: AbortSignal,
    counts?: (mac: string) => boolean,
  ): Promise<Result<string | null, SystemError>>;
  /** The same probe for a random address nearby. A proxy ARP router answers that too. */
  probeNeighbour: VipOnInterface["probeDuplicate"];
  /**
   * Sends gratuitous ARP (IPv6: an unsolicited neighbour advertisement). Sends nothing if the
   * interface lacks the address, because that would attract traffic to the wrong host. Also sends
   * nothing on `lo`.
   * @param isPresent pass true if the kernel has just confirmed that the interface has the address.
   * The address is then not checked again.
   */
  advertise(isPresent?: boolean): VipAnnouncementResult;
}

export type VipAnnouncementResult = SystemError | "sent" | "nothing";

export interface IpAddrAddOrDelOperation {
  /** The arguments of `ip addr add` or `ip addr del`: `["10.0.0.5/24", "brd", "10.0.0.255"]`. */
  readonly ipArguments: readonly string[];
  make(): Result<null, SystemError>;
}

export interface RemovableKernelAddressEntry extends IpAddrAddOrDelOperation {
  /**
   * True if the kernel's duplicate address detection failed, so that it does not use the address.
   */
  readonly refused: boolean;
}

export function createVipOnInterface(
  vip: VipParams,
  place: NetworkInterface,
  interfaces: NetworkInterfaces,
): VipOnInterface {
  const { address } = vip;
  const { index, mac } = place;
  const name = formatVipAddress(vip);
  const wanted = buildVipInterfaceAddress(vip, place);
  const { broadcast, label } = wanted;
  const more = [
    ...broadcast === null ? [] : ["brd", formatIpv4(broadcast)],
    ...label === null ? [] : ["label", label],
    ...vip.version === 6 ? ["nodad"] : [],
    ...vip.preferredLifetime === Infinity ? [] : ["preferred_lft", String(vip.preferredLifetime)],
  ];
  const probeFor =
    (target: IpAddress): VipOnInterface["probeDuplicate"] =>
    async (timing, signal, counts = () => true) => {
      if (mac === null) return ok(null);
      const question = buildProbe(target, index, mac);
      const own = [...interfaces.values()].flatMap(({ mac }) => mac === null ? [] : formatMac(mac));
      const isOther = (sender: string): boolean => !own.includes(sender) && counts(sender);
      return await probeForDuplicateAddress(question, isOther, timing, signal);
    };
  return {
    name,
    place,
    held: matchingInterfaceAddresses(place, address).map((each) => ({
      refused: each.refused,
      ipArguments: [`${name}/${each.prefix}`],
      make: () => removeAddressFromInterface(place, each),
    })),
    adding: {
      ipArguments: [`${name}/${wanted.prefix}`, ...more],
      make: () => addAddressToInterface(index, wanted),
    },
    probeDuplicate: probeFor(address),
    probeNeighbour: (...args) => probeFor(randomNeighbourOf(address))(...args),
    advertise: (isPresent = false) =>
      isPresent ? announce(address, place) : announceIfHeld(address, place.name),
  };
}

/** Builds an ARP request or a neighbour solicitation. `sender` has the family of `target`. */
export const buildProbe = (
  target: IpAddress,
  index: number,
  mac: FfiByteBuffer,
  sender?: IpAddress,
): DuplicateAddressProbe =>
  typeof target === "number"
    ? buildArpProbe(target, index, mac, sender as typeof target | undefined)
    : buildIpv6DuplicateAddressProbe(target, index, mac, sender as typeof target | undefined);

/** Another address that differs only in the last byte, which is neither 0 nor 255. */
function randomNeighbourOf(address: IpAddress): IpAddress {
  const last = typeof address === "number" ? address % 256 : address[15] ?? 0;
  const other = 1 + (last + Math.floor(Math.random() * 253)) % 254;
  return typeof address === "number" ? address - last + other : address.with(15, other);
}

/**
 * Sends gratuitous ARP or a neighbour advertisement if the interface still has the address. The
 * interface is read again, because it may have changed.
 */
function announceIfHeld(address: IpAddress, at: string): VipAnnouncementResult {
  const interfaces = readNetworkInterfaces();
  if (!interfaces.ok) return interfaces.problem;
  const found = interfaces.value.get(at);
  const isHeld = found !== undefined && matchingInterfaceAddresses(found, address).length > 0;
  return isHeld ? announce(address, found) : "nothing";
}

const INFINIBAND: SystemError = {
  name: "EOPNOTSUPP",
  text: "hb:vip cannot send it on InfiniBand (use ocf:heartbeat:IPaddr2)",
};

function announce(
  address: IpAddress,
  { index, name, mac, isInfiniBand }: NetworkInterface,
): VipAnnouncementResult {
  if (isInfiniBand) return INFINIBAND;
  if (mac === null) return "nothing";
  const [protocol, frames]: [number, readonly FfiByteBuffer[]] = typeof address === "number"
    ? [ETH_P_ARP, buildGratuitousArpFrames(address, mac)]
    : [ETH_P_IPV6, buildNeighbourAdvertisement(address, mac, isForwarding(name))];
  return sendEthernetFrames(index, protocol, frames) ?? "sent";
}

/**
 * True if IPv6 forwarding is enabled on the interface. hb then sets the Router flag in its
 * neighbour advertisements, as the kernel does.
 */
function isForwarding(name: string): boolean {
  const setting = readTextSync(`/proc/sys/net/ipv6/conf/${name}/forwarding`);
  return setting.ok && Number(setting.value) !== 0;
}
