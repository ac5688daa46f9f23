/**
 * Parses, formats and compares IP addresses, and builds socket addresses. An IPv4 address is an
 * unsigned 32-bit number, and an IPv6 address is sixteen bytes.
 */
import { AF_INET, AF_INET6, type Bytes, cString, libc } from "../system/libc.ts";

export type IpAddress = number | Bytes;

/** Parses dotted decimal notation. Returns null if the text is invalid. */
export function parseIpv4(text: string): number | null {
  const parts = text.split(".");
  const good = parts.length === 4 &&
    parts.every((part) => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) <= 255);
  return good ? parts.reduce((sum, part) => sum * 256 + Number(part), 0) : null;
}

export const formatIpv4 = (address: number): string =>
  [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join(".");

/** Returns the address in network byte order. */
export const ipv4Bytes = (address: number): Bytes =>
  Uint8Array.of(address >>> 24, address >>> 16, address >>> 8, address);

export const ipv4FromBytes = (bytes: Bytes): number =>
  new DataView(bytes.buffer, bytes.byteOffset, 4).getUint32(0);

/**
 * True if `address` is in the network `within`/`prefix`. Both addresses must be of the same family.
 */
export function isInNetwork(address: IpAddress, within: IpAddress, prefix: number): boolean {
  if (typeof address === "number" && typeof within === "number") {
    return ((address ^ within) & maskOf(prefix)) === 0;
  }
  const network = bytesOf(within);
  return bytesOf(address).every((byte, at) => {
    const bits = Math.min(8, Math.max(0, prefix - 8 * at));
    return (byte ^ (network[at] ?? 0)) >>> (8 - bits) === 0;
  });
}

export function isSameAddress(one: IpAddress, other: IpAddress): boolean {
  if (typeof one === "number" || typeof other === "number") return one === other;
  // Compare from the end, where the addresses of one subnet differ.
  for (let at = 15; at >= 0; at--) if (one[at] !== other[at]) return false;
  return true;
}

export const bytesOf = (address: IpAddress): Bytes =>
  typeof address === "number" ? ipv4Bytes(address) : address;

/** Returns the broadcast address of the subnet. */
export const broadcastOf = (address: number, prefix: number): number =>
  (address | ~maskOf(prefix)) >>> 0;

const maskOf = (prefix: number): number => prefix === 0 ? 0 : (0xffffffff << (32 - prefix)) >>> 0;

/** Returns null if the text is not an IPv6 address. */
export function parseIpv6(text: string): Bytes | null {
  const bytes = new Uint8Array(16);
  return libc().inet_pton(AF_INET6, cString(text), bytes) === 1 ? bytes : null;
}

/** Formats the address in its canonical short form (RFC 5952). */
export function formatIpv6(address: Bytes): string {
  const text = new Uint8Array(46);
  libc().inet_ntop(AF_INET6, address, text, text.length);
  return new TextDecoder().decode(text).replace(/\0.*$/s, "");
}

/** A struct sockaddr_in (ip(7)) or sockaddr_in6 (ipv6(7)). */
export type SocketAddress = Bytes;

export function ipv4SocketAddress(address: number, port: number): SocketAddress {
  const bytes = new Uint8Array(16);
  const view = new DataView(bytes.buffer);
  view.setUint16(0, AF_INET, true);
  view.setUint16(2, port);
  bytes.set(ipv4Bytes(address), 4);
  return bytes;
}

/** @param scope the interface index for a link-local address. It may be 0 for other addresses. */
export function ipv6SocketAddress(address: Bytes, scope: number, port = 0): SocketAddress {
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
