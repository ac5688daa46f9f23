/** Builds and parses ARP probes and gratuitous ARP. */
import { ipv4Bytes } from "../../host/net/ip.ts";
import type { FfiByteBuffer } from "../../host/system/libc.ts";
import { type DuplicateAddressProbe, formatMac } from "./packet_socket.ts";
import { ipv4FromBytes } from "../../base/mod.ts";

export const ETH_P_ARP = 0x0806;
const REQUEST = 1;
const REPLY = 2;
const FRAME = 42;
const BROADCAST_MAC = Uint8Array.of(255, 255, 255, 255, 255, 255);
const ZERO_MAC = new Uint8Array(6);

/**
 * Builds an ARP probe for the interface with this index and MAC. With the sender address 0, it
 * changes no ARP cache (RFC 5227, 2.1.1).
 */
export const buildArpProbe = (
  address: number,
  index: number,
  mac: FfiByteBuffer,
  sender: number = 0,
): DuplicateAddressProbe => ({
  index,
  protocol: ETH_P_ARP,
  filter: [],
  probe: buildArpFrame(REQUEST, mac, sender, ZERO_MAC, address),
  address: ipv4Bytes(address),
  offset: 28,
  claimantIn: (frame) => arpSenderMac(frame, address),
});

/**
 * Builds gratuitous ARP as both a request and a reply, because some hosts accept only one of them.
 */
export const buildGratuitousArpFrames = (
  address: number,
  mac: FfiByteBuffer,
): readonly FfiByteBuffer[] => [
  buildArpFrame(REQUEST, mac, address, ZERO_MAC, address),
  buildArpFrame(REPLY, mac, address, BROADCAST_MAC, address),
];

/** Builds a broadcast Ethernet frame with an ARP packet. Source: RFC 826. */
export function buildArpFrame(
  operation: typeof REQUEST | typeof REPLY,
  mac: FfiByteBuffer,
  sender: number,
  targetMac: FfiByteBuffer,
  target: number,
): FfiByteBuffer {
  const frame = new Uint8Array(FRAME);
  frame.set(BROADCAST_MAC, 0);
  frame.set(mac, 6);
  frame.set([8, 6, 0, 1, 8, 0, 6, 4, 0, operation], 12);
  frame.set(mac, 22);
  frame.set(ipv4Bytes(sender), 28);
  frame.set(targetMac, 32);
  frame.set(ipv4Bytes(target), 38);
  return frame;
}

/** Returns the sender's MAC if this is an ARP frame from `address`, or else null. */
export function arpSenderMac(frame: FfiByteBuffer, address: number): string | null {
  if (frame.length < FRAME || frame[12] !== 8 || frame[13] !== 6) return null;
  if (ipv4FromBytes(frame.subarray(28, 32)) !== address) return null;
  return formatMac(frame.subarray(22, 28));
}
