/**
 * An address of `hb:vip` on its interface. IPv4 addresses are asked for and announced by ARP, IPv6
 * addresses by Neighbour Discovery.
 *
 * hb itself asks whether another host has an IPv6 address (duplicate address detection, RFC 4862).
 * The kernel would take a second or two for that, and has no time limit for a takeover.
 */
import { ok, type Result } from "../../model/mod.ts";
import {
  addAddress,
  type Address,
  type Interface,
  readInterfaces,
  removeAddress,
} from "../net/interfaces.ts";
import { formatIpv4, type IpAddress } from "../net/ip.ts";
import type { Bytes, Refusal } from "../host/libc.ts";
import { arpAnnouncement, arpQuestion, ETH_P_ARP } from "./arp.ts";
import { ETH_P_IPV6, neighbourAnnouncement, neighbourQuestion } from "./neighbour_discovery.ts";
import { askWhoHas, type Patience, sendFrames } from "./packet_socket.ts";
import { nameOf, newAddress, type VipParams } from "./params.ts";

export interface VipAddress {
  /** As text: `10.0.0.5`. */
  readonly name: string;
  readonly place: Interface;
  /** The address as the kernel has it now, once for each prefix length. */
  readonly held: readonly Held[];
  /** Adds the address. */
  readonly adding: AddressChange;
  /** The MAC of another host that has the address; null: no answer, or nobody to ask. */
  askWhoHas(patience: Patience, signal: AbortSignal): Promise<Result<string | null, Refusal>>;
  /**
   * Announces the address to the network. Only if the kernel has it on that interface: anything
   * else would draw traffic away. `lo` has no such announcement.
   *
   * @param isThere the kernel has just said that it has it, and is not asked again.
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
  /** The kernel has found another host with the address, and does not use it. */
  readonly refused: boolean;
}

/** @param own the MACs of this host. */
export function vipAddress(vip: VipParams, place: Interface, own: ReadonlySet<string>): VipAddress {
  const { address } = vip;
  const { index, mac } = place;
  const name = nameOf(vip);
  const wanted = newAddress(vip, place);
  const { broadcast, label } = wanted;
  const more = [
    ...broadcast === null ? [] : ["brd", formatIpv4(broadcast)],
    ...label === null ? [] : ["label", label],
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
      words: [`${name}/${wanted.prefix}`, ...vip.version === 6 ? ["nodad"] : more],
      make: () => addAddress(index, wanted),
    },
    askWhoHas: async (patience, signal) => {
      if (mac === null) return ok(null);
      const question = typeof address === "number"
        ? arpQuestion(address, index, mac)
        : neighbourQuestion(address, index, mac);
      return await askWhoHas(question, own, patience, signal);
    },
    tellEveryone: (isThere = false) =>
      isThere ? announce(address, place) : announceIfHeld(address, place.name),
  };
}

export const heldOn = (place: Interface, address: IpAddress): readonly Address<IpAddress>[] =>
  [...place.addresses, ...place.ipv6Addresses]
    .filter((each) => String(each.address) === String(address));

/** The interface may have changed meanwhile, or lost the address. */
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

function announce(address: IpAddress, { index, mac, isInfiniBand }: Interface): Telling {
  if (isInfiniBand) return INFINIBAND;
  if (mac === null) return "nothing";
  const [protocol, frames]: [number, readonly Bytes[]] = typeof address === "number"
    ? [ETH_P_ARP, arpAnnouncement(address, mac)]
    : [ETH_P_IPV6, neighbourAnnouncement(address, mac)];
  return sendFrames(index, protocol, frames) ?? "sent";
}
