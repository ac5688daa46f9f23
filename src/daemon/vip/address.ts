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
  addAddress,
  type Interface,
  type Interfaces,
  readInterfaces,
  removeAddress,
} from "../../host/net/interfaces.ts";
import { formatIpv4 } from "../../host/net/ip.ts";
import type { Bytes, Refusal } from "../../host/system/libc.ts";
import { arpAnnouncement, arpQuestion, ETH_P_ARP } from "./arp.ts";
import { ETH_P_IPV6, neighbourAnnouncement, neighbourQuestion } from "./neighbour_discovery.ts";
import { askWhoHas, formatMac, type Patience, sendFrames } from "./packet_socket.ts";
import { heldOn, nameOf, newAddress, type VipParams } from "./params.ts";

export interface VipAddress {
  /** The address as text, such as `10.0.0.5`. */
  readonly name: string;
  readonly place: Interface;
  /** The kernel's current entries for this address, one for each prefix length. */
  readonly held: readonly Held[];
  /** Adds the address. */
  readonly adding: AddressChange;
  /**
   * Probes for a duplicate. Returns the MAC of another host that has the address, or null if none
   * replies or the interface has no MAC.
   */
  askWhoHas(patience: Patience, signal: AbortSignal): Promise<Result<string | null, Refusal>>;
  /**
   * Sends gratuitous ARP or an unsolicited neighbour advertisement. It does so only if the address
   * is on the interface, because it would otherwise divert traffic. Nothing is sent on `lo`.
   *
   * @param isPresent true skips the check, because the kernel has just confirmed the address.
   */
  tellEveryone(isThere?: boolean): Telling;
}

export type Telling = Refusal | "sent" | "nothing";

export interface AddressChange {
  /** The arguments of `ip addr add` or `ip addr del`: `["10.0.0.5/24", "brd", "10.0.0.255"]`. */
  readonly words: readonly string[];
  make(): Result<null, Refusal>;
}

export interface Held extends AddressChange {
  /**
   * True if the kernel's duplicate address detection failed, so that it does not use the address.
   */
  readonly refused: boolean;
}

export function vipAddress(vip: VipParams, place: Interface, interfaces: Interfaces): VipAddress {
  const { address } = vip;
  const { index, mac } = place;
  const name = nameOf(vip);
  const wanted = newAddress(vip, place);
  const { broadcast, label } = wanted;
  const more = [
    ...broadcast === null ? [] : ["brd", formatIpv4(broadcast)],
    ...label === null ? [] : ["label", label],
    ...vip.version === 6 ? ["nodad"] : [],
    ...vip.preferredLifetime === Infinity ? [] : ["preferred_lft", String(vip.preferredLifetime)],
  ];
  return {
    name,
    place,
    held: heldOn(place, address).map((each) => ({
      refused: each.refused,
      words: [`${name}/${each.prefix}`],
      make: () => removeAddress(place, each),
    })),
    adding: {
      words: [`${name}/${wanted.prefix}`, ...more],
      make: () => addAddress(index, wanted),
    },
    askWhoHas: async (patience, signal) => {
      if (mac === null) return ok(null);
      const question = typeof address === "number"
        ? arpQuestion(address, index, mac)
        : neighbourQuestion(address, index, mac);
      const own = [...interfaces.values()].flatMap(({ mac }) => mac === null ? [] : formatMac(mac));
      return await askWhoHas(question, new Set(own), patience, signal);
    },
    tellEveryone: (isThere = false) =>
      isThere ? announce(address, place) : announceIfHeld(address, place.name),
  };
}

/** Rereads the interface first, because it may have changed or lost the address. */
function announceIfHeld(address: IpAddress, at: string): Telling {
  const interfaces = readInterfaces();
  if (!interfaces.ok) return interfaces.problem;
  const found = interfaces.value.get(at);
  const isHeld = found !== undefined && heldOn(found, address).length > 0;
  return isHeld ? announce(address, found) : "nothing";
}

const INFINIBAND: Refusal = {
  name: "EOPNOTSUPP",
  text: "hb:vip cannot send it on InfiniBand (use ocf:heartbeat:IPaddr2)",
};

function announce(address: IpAddress, { index, name, mac, isInfiniBand }: Interface): Telling {
  if (isInfiniBand) return INFINIBAND;
  if (mac === null) return "nothing";
  const [protocol, frames]: [number, readonly Bytes[]] = typeof address === "number"
    ? [ETH_P_ARP, arpAnnouncement(address, mac)]
    : [ETH_P_IPV6, neighbourAnnouncement(address, mac, isForwarding(name))];
  return sendFrames(index, protocol, frames) ?? "sent";
}

/**
 * True if the interface forwards IPv6. The kernel sets the Router flag in its own advertisements by
 * the same setting.
 */
function isForwarding(name: string): boolean {
  const setting = readTextSync(`/proc/sys/net/ipv6/conf/${name}/forwarding`);
  return setting.ok && Number(setting.value) !== 0;
}
