/** Parses and compares IP addresses, for the configuration checks and the daemon alike. */

/** An IPv4 address is an unsigned 32-bit number. An IPv6 address is 16 bytes in network order. */
export type IpAddress = number | Uint8Array<ArrayBuffer>;

/**
 * An IP address with an optional prefix length, as in `192.0.2.1/24`. `prefix` is null if no length
 * was given.
 */
export interface Cidr<Address extends IpAddress = IpAddress> {
  readonly address: Address;
  readonly prefix: number | null;
}

/**
 * Parses a dotted IPv4 address, or returns null. An octet with a leading zero is invalid, because
 * some programs read it as octal.
 */
export function parseIpv4(text: string): number | null {
  const parts = text.split(".");
  const isValid = parts.length === 4 &&
    parts.every((part) => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) <= 255);
  return isValid ? parts.reduce((sum, part) => sum * 256 + Number(part), 0) : null;
}

/**
 * Parses an IPv6 address in any form of RFC 4291, section 2.2, without a zone. Returns null if it
 * is invalid.
 */
export function parseIpv6(text: string): Uint8Array<ArrayBuffer> | null {
  const url = /^[\da-f:.]+$/i.test(text) ? URL.parse(`http://[${text}]/`) : null;
  if (url === null) return null;
  // `url.hostname` has only hexadecimal groups. The URL parser has already converted any embedded
  // IPv4 address, as in `::ffff:10.0.0.1`.
  const [head = [], tail = []] = url.hostname.split("::").map((part) => part.match(/\w+/g) ?? []);
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill("0"), ...tail]
    .map((group) => parseInt(group, 16));
  return Uint8Array.from(groups.flatMap((group) => [group >> 8, group & 0xff]));
}

export const parseIp = (text: string): IpAddress | null => parseIpv4(text) ?? parseIpv6(text);

/** Parses `10.0.0.1`, `10.0.0.1/24` or `fd00::1/64`. */
export function parseCidr(text: string): Cidr | null {
  const [, host = "", length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const address = parseIp(host);
  const prefix = length === undefined ? null : Number(length);
  return address === null || (prefix ?? 0) > addressBitLength(address) ? null : { address, prefix };
}

export const addressBitLength = (address: IpAddress): number =>
  typeof address === "number" ? 32 : 128;

/** Whether both addresses have the same family and the same first `prefix` bits. */
export function haveSameNetworkPrefix(one: IpAddress, other: IpAddress, prefix: number): boolean {
  if (typeof one === "number") {
    return typeof other === "number" && ((one ^ other) & netmask(prefix)) === 0;
  }
  return typeof other !== "number" &&
    one.every((byte, at) => ((byte ^ (other[at] ?? 0)) & maskByte(prefix, at)) === 0);
}

/** Whether any bit after the prefix is set. */
export const hasHostBits = (address: IpAddress, prefix: number): boolean =>
  typeof address === "number"
    ? (address & ~netmask(prefix)) !== 0
    : address.some((byte, at) => (byte & ~maskByte(prefix, at)) !== 0);

/** The last address of an IPv4 subnet. */
export const broadcastAddressOf = (address: number, prefix: number): number =>
  (address | ~netmask(prefix)) >>> 0;

const netmask = (prefix: number): number => prefix === 0 ? 0 : -1 << (32 - prefix);

const maskByte = (prefix: number, at: number): number =>
  netmask(Math.min(8, Math.max(0, prefix - 8 * at))) >>> 24;

export const ipv4FromBytes = (bytes: Uint8Array): number =>
  new DataView(bytes.buffer, bytes.byteOffset, 4).getUint32(0);
