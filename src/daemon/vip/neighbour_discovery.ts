/** Builds and parses Neighbour Discovery packets, IPv6's equivalent of ARP (RFC 4861). */
import { internetChecksum } from "../../host/net/ip.ts";
import type { FfiByteBuffer } from "../../host/system/libc.ts";
import { type DuplicateAddressProbe, formatMac } from "./packet_socket.ts";
import {
  BPF_ACCEPT_PACKET,
  BPF_DROP_PACKET,
  BPF_JUMP_IF_EQUAL,
  BPF_LOAD_BYTE,
  BPF_LOAD_HALFWORD,
} from "../../host/net/socket_filter.ts";

export const ETH_P_IPV6 = 0x86dd;
const ICMPV6 = 58;
const SOLICITATION = 135;
const ADVERTISEMENT = 136;
const SOURCE_LINK_LAYER_ADDRESS = 1;
const TARGET_LINK_LAYER_ADDRESS = 2;
/** The Override flag, which replaces the MAC in the neighbours' caches (RFC 4861, 4.4). */
const OVERRIDE = 0x20;
/**
 * The Router flag. A client deletes its default route through a router that omits it (RFC 4861,
 * 7.2.5).
 */
const ROUTER = 0x80;

const ETHERNET = 14;
const IP = 40;
const ICMP = ETHERNET + IP;

const UNSPECIFIED = new Uint8Array(16);
/** The all-nodes multicast group ff02::1. */
const ALL_NODES = Uint8Array.of(0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1);

/**
 * Builds a duplicate address probe for the interface with this index and MAC. Without a source
 * address, it changes no neighbour cache (RFC 4862, 5.4.2).
 */
export const buildIpv6DuplicateAddressProbe = (
  address: FfiByteBuffer,
  index: number,
  mac: FfiByteBuffer,
  source?: FfiByteBuffer,
): DuplicateAddressProbe => ({
  index,
  protocol: ETH_P_IPV6,
  filter: [
    [BPF_LOAD_HALFWORD, 0, 0, 12],
    [BPF_JUMP_IF_EQUAL, 0, 5, ETH_P_IPV6],
    [BPF_LOAD_BYTE, 0, 0, ETHERNET + 6],
    [BPF_JUMP_IF_EQUAL, 0, 3, ICMPV6],
    [BPF_LOAD_BYTE, 0, 0, ICMP],
    [BPF_JUMP_IF_EQUAL, 0, 1, ADVERTISEMENT],
    BPF_ACCEPT_PACKET,
    BPF_DROP_PACKET,
  ],
  probe: frame(
    mac,
    source ?? UNSPECIFIED,
    solicitedNode(address),
    message(
      SOLICITATION,
      0,
      address,
      source && Uint8Array.of(SOURCE_LINK_LAYER_ADDRESS, 1, ...mac),
    ),
  ),
  address,
  offset: ICMP + 8,
  claimantIn: (received) => macFromNeighbourAdvertisement(received, address),
});

/** Builds an unsolicited neighbour advertisement to all nodes. Source: RFC 4861, 7.2.6. */
export function buildNeighbourAdvertisement(
  address: FfiByteBuffer,
  mac: FfiByteBuffer,
  isRouter: boolean,
): readonly FfiByteBuffer[] {
  const option = Uint8Array.of(TARGET_LINK_LAYER_ADDRESS, 1, ...mac);
  const flags = isRouter ? ROUTER | OVERRIDE : OVERRIDE;
  return [frame(mac, address, ALL_NODES, message(ADVERTISEMENT, flags, address, option))];
}

/** Returns the sender's MAC if this is a neighbour advertisement for `address`, or else null. */
export function macFromNeighbourAdvertisement(
  received: FfiByteBuffer,
  address: FfiByteBuffer,
): string | null {
  if (received.length < ICMP + 24 || received[ETHERNET + 6] !== ICMPV6) return null;
  if (received[ICMP] !== ADVERTISEMENT) return null;
  const target = received.subarray(ICMP + 8, ICMP + 24);
  return String(target) === String(address) ? formatMac(received.subarray(6, 12)) : null;
}

/**
 * Returns the solicited-node multicast group: ff02::1:ff00:0 plus the address's last three bytes
 * (RFC 4291, 2.7.1).
 */
function solicitedNode(address: FfiByteBuffer): FfiByteBuffer {
  const group = Uint8Array.of(0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff, 0, 0, 0);
  group.set(address.subarray(13), 13);
  return group;
}

/** Builds a solicitation or advertisement without its checksum (RFC 4861, 4.3 and 4.4). */
function message(
  type: number,
  flags: number,
  target: FfiByteBuffer,
  option = new Uint8Array(),
): FfiByteBuffer {
  const bytes = new Uint8Array(24 + option.length);
  bytes[0] = type;
  bytes[4] = flags;
  bytes.set(target, 8);
  bytes.set(option, 24);
  return bytes;
}

/**
 * Builds an Ethernet frame that carries an ICMPv6 message to a multicast group. The destination MAC
 * ends with the group's last four bytes.
 */
function frame(
  mac: FfiByteBuffer,
  from: FfiByteBuffer,
  group: FfiByteBuffer,
  icmp: FfiByteBuffer,
): FfiByteBuffer {
  const bytes = new Uint8Array(ICMP + icmp.length);
  const view = new DataView(bytes.buffer);
  bytes.set([0x33, 0x33, ...group.subarray(12), ...mac], 0);
  view.setUint16(12, ETH_P_IPV6);
  view.setUint8(ETHERNET, 0x60);
  view.setUint16(ETHERNET + 4, icmp.length);
  // A hop limit of 255 proves to receivers that no router forwarded the packet.
  bytes.set([ICMPV6, 255, ...from, ...group], ETHERNET + 6);
  bytes.set(icmp, ICMP);
  const pseudo = Uint8Array.of(...from, ...group, 0, 0, 0, icmp.length, 0, 0, 0, ICMPV6);
  view.setUint16(ICMP + 2, internetChecksum(pseudo, icmp));
  return bytes;
}
