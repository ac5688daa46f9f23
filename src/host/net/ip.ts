/** Converts IP addresses to text, bytes and socket addresses. */
import { AF_INET, AF_INET6, type FfiByteBuffer, libc } from "../system/libc.ts";
import type { IpAddress } from "../../base/mod.ts";

export const formatIpv4 = (address: number): string =>
  [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join(".");

/** Returns the address in network byte order. */
export const ipv4Bytes = (address: number): FfiByteBuffer =>
  Uint8Array.of(address >>> 24, address >>> 16, address >>> 8, address);

export function isSameIpAddress(one: IpAddress, other: IpAddress): boolean {
  if (typeof one === "number" || typeof other === "number") return one === other;
  // Compare from the end, where the addresses of one subnet differ.
  for (let at = 15; at >= 0; at--) if (one[at] !== other[at]) return false;
  return true;
}

export const ipAddressBytes = (address: IpAddress): FfiByteBuffer =>
  typeof address === "number" ? ipv4Bytes(address) : address;

/** Formats the address in its canonical short form (RFC 5952). */
export function formatIpv6(address: FfiByteBuffer): string {
  const text = new Uint8Array(46);
  libc().inet_ntop(AF_INET6, address, text, text.length);
  return new TextDecoder().decode(text).replace(/\0.*$/s, "");
}

export const formatIp = (address: IpAddress): string =>
  typeof address === "number" ? formatIpv4(address) : formatIpv6(address);

/** A struct sockaddr_in (ip(7)) or sockaddr_in6 (ipv6(7)). */
export type SocketAddress = FfiByteBuffer;

export function ipv4SocketAddress(address: number, port: number): SocketAddress {
  const bytes = new Uint8Array(16);
  const view = new DataView(bytes.buffer);
  view.setUint16(0, AF_INET, true);
  view.setUint16(2, port);
  bytes.set(ipv4Bytes(address), 4);
  return bytes;
}

/**
 * Builds a struct sockaddr_in6.
 * @param scope the interface index for a link-local address. It may be 0 for other addresses.
 */
export function ipv6SocketAddress(address: FfiByteBuffer, scope: number, port = 0): SocketAddress {
  const bytes = new Uint8Array(28);
  const view = new DataView(bytes.buffer);
  view.setUint16(0, AF_INET6, true);
  view.setUint16(2, port);
  bytes.set(address, 8);
  view.setUint32(24, scope, true);
  return bytes;
}

/** The Internet checksum (RFC 1071) over all parts. Each but the last must have an even length. */
export function internetChecksum(...parts: readonly Uint8Array[]): number {
  let sum = 0;
  for (const part of parts) {
    for (const [at, byte] of part.entries()) sum += at % 2 === 0 ? byte << 8 : byte;
  }
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >>> 16);
  return ~sum & 0xffff;
}
