/** Parses IPv4 and IPv6 addresses and networks. */
import {
  addressBitLength,
  broadcastAddressOf,
  type Cidr,
  hasHostBits,
  haveSameNetworkPrefix,
  type IpAddress,
  ipv4FromBytes,
  parseCidr,
  parseIpv6,
} from "../../base/mod.ts";

/** Parses `10.0.0.1` or `10.0.0.1/24`. The prefix length has at most two digits. */
export function parseIpv4Cidr(text: string): Cidr<number> | null {
  const { address, prefix = null } = parseCidr(text) ?? {};
  return typeof address === "number" && !/\/\d{3}/.test(text) ? { address, prefix } : null;
}

/**
 * Returns true for an IPv6 address (RFC 4291, 2.2), with an optional zone after `%` (RFC 4007, 11).
 */
export function isIpv6(text: string): boolean {
  const [address = "", zone, ...rest] = text.split("%");
  if (rest.length > 0 || (zone !== undefined && !/^[^\s/:]{1,15}$/.test(zone))) return false;
  return parseIpv6(address) !== null;
}

/** The canonical text of an IPv6 address (RFC 5952), with its zone. */
export function canonicalIpv6(text: string): string {
  const [address = "", zone] = text.split("%");
  const short = new URL(`http://[${address}]/`).hostname.slice(1, -1);
  return zone === undefined ? short : `${short}%${zone}`;
}

/** Returns the reason why the address cannot be assigned to a host, or null if it can. */
export function explainUnusableAddress({ address, prefix }: Cidr<number>): string | null {
  const first = address >>> 24;
  if (first === 0) return "addresses in 0.0.0.0/8 are reserved";
  if (first >= 224) return "addresses from 224.0.0.0 upward are multicast or reserved";
  if (prefix === null || prefix > 30) return null;
  if (!hasHostBits(address, prefix)) return `it is the network address of its /${prefix}`;
  if (address === broadcastAddressOf(address, prefix)) {
    return `it is the broadcast address of its /${prefix}`;
  }
  return null;
}

/**
 * Checks that `value` is an IPv4 host address without a prefix length. Returns the problem, or null
 * if it is valid.
 *
 * @param wanted the message to return if `value` is not an IPv4 address at all.
 */
export function explainInvalidIpv4Host(value: string, wanted: string): string | null {
  const address = parseIpv4Cidr(value);
  if (address === null) return wanted;
  return address.prefix === null
    ? explainUnusableAddress(address)
    : `it must not have a prefix length; remove /${address.prefix}`;
}

export interface IpNetwork {
  readonly address: IpAddress;
  readonly prefix: number;
}

/**
 * Parses `10.0.0.1`, `10.0.0.0/24` or `fd00::/8`. It ignores an IPv6 zone, and converts an
 * IPv4-mapped address (`::ffff:10.0.0.1`) to IPv4.
 */
export function parseIpNetwork(text: string): IpNetwork | null {
  const [host = ""] = text.split("/");
  const cidr = parseCidr(isIpv6(host) ? host.replace(/%.*/, "") + text.slice(host.length) : text);
  if (cidr === null) return null;
  const address = unmapped(cidr.address);
  const prefix = cidr.prefix ?? addressBitLength(address);
  return prefix <= addressBitLength(address) ? { address, prefix } : null;
}

const IPV4_MAPPED = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff);

const unmapped = (address: IpAddress): IpAddress =>
  typeof address !== "number" && haveSameNetworkPrefix(address, IPV4_MAPPED, 96)
    ? ipv4FromBytes(address.subarray(12))
    : address;

/** Whether `text` is a single address in the network. */
export function isInNetwork(text: string, { address, prefix }: IpNetwork): boolean {
  const host = text.includes("/") ? null : parseIpNetwork(text);
  return host !== null && haveSameNetworkPrefix(host.address, address, prefix);
}

/** Returns true for an address in fe80::/10, with or without a zone or a prefix length. */
export const isLinkLocalIpv6 = (text: string): boolean => /^fe[89ab][\da-f]:/i.test(text);
