/** Addresses of hosts, and the networks around them. */

/** An address as a number, with the length of its network's prefix; null: none was given. */
export interface Address {
  readonly bits: number;
  readonly prefix: number | null;
}

/** Reads `10.0.0.1` or `10.0.0.1/24`; null where it is neither. */
export function parseAddress(text: string): Address | null {
  const match = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})(?:\/(\d{1,2}))?$/.exec(text);
  if (match === null) return null;
  const octets = match.slice(1, 5);
  // A leading zero is octal to some and decimal to others.
  if (octets.some((octet) => Number(octet) > 255 || /^0\d/.test(octet))) return null;
  const prefix = match[5] === undefined ? null : Number(match[5]);
  if (prefix !== null && prefix > 32) return null;
  return { bits: octets.reduce((bits, octet) => bits * 256 + Number(octet), 0), prefix };
}

/** Source: RFC 4291, 2.2, and of the zone after `%` RFC 4007, 11. */
export function isIpv6(text: string): boolean {
  const [address = "", zone, ...rest] = text.split("%");
  if (rest.length > 0 || (zone !== undefined && !/^[^\s/:]{1,15}$/.test(zone))) return false;
  return /^[0-9a-fA-F:.]+$/.test(address) && URL.canParse(`http://[${address}]/`);
}

/** The canonical text of an IPv6 address (RFC 5952), with its zone. */
export function shortIpv6(text: string): string {
  const [address = "", zone] = text.split("%");
  const short = new URL(`http://[${address}]/`).hostname.slice(1, -1);
  return zone === undefined ? short : `${short}%${zone}`;
}

/** Whether `network`, e.g. `10.0.0.1/24`, holds `address`. */
export function isWithin(address: Address, network: Address): boolean {
  const size = 2 ** (32 - (network.prefix ?? 32));
  return Math.floor(address.bits / size) === Math.floor(network.bits / size);
}

/** Why no host can have this address; null where one can. */
export function explainUnusable({ bits, prefix }: Address): string | null {
  const first = Math.floor(bits / 2 ** 24);
  if (first === 0) return "addresses in 0.0.0.0/8 are reserved";
  if (first >= 224) return "addresses from 224.0.0.0 upward are multicast or reserved";
  if (prefix === null || prefix > 30) return null;
  const size = 2 ** (32 - prefix);
  if (bits % size === 0) return `it is the network address of its /${prefix}`;
  if (bits % size === size - 1) return `it is the broadcast address of its /${prefix}`;
  return null;
}

/** Why a text is no IPv4 address of one host, without a prefix. @param wanted what it must be. */
export function explainLoneIpv4(value: string, wanted: string): string | null {
  const address = parseAddress(value);
  if (address === null) return wanted;
  return address.prefix === null
    ? explainUnusable(address)
    : `it must not have a prefix length; remove /${address.prefix}`;
}

export interface Network {
  readonly bits: bigint;
  /** Of an address: 32, or 128. */
  readonly width: number;
  /** How many bits from the left all its addresses share. */
  readonly prefix: number;
}

/** Reads `10.0.0.1`, `10.0.0.0/24`, `fd00::/8`; null where it is none of them. */
export function parseNetwork(text: string): Network | null {
  const [address = "", length, ...rest] = text.split("/");
  const found = addressBits(address);
  if (found === null || rest.length > 0 || !/^\d{1,3}$/.test(length ?? "0")) return null;
  const prefix = Number(length ?? found.width);
  return prefix <= found.width ? { ...found, prefix } : null;
}

/** Whether `address`, as the kernel prints it, is in the network. */
export function isInNetwork(address: string, { bits, width, prefix }: Network): boolean {
  const found = addressBits(address);
  const rest = BigInt(width - prefix);
  return found !== null && found.width === width && found.bits >> rest === bits >> rest;
}

/** An IPv4 address within IPv6 (`::ffff:10.0.0.1`) is the IPv4 address. A zone does not count. */
function addressBits(text: string): Omit<Network, "prefix"> | null {
  const v4 = parseAddress(text);
  if (v4 !== null) return v4.prefix === null ? { bits: BigInt(v4.bits), width: 32 } : null;
  if (!isIpv6(text)) return null;
  const [plain = ""] = text.split("%");
  // As RFC 5952 prints it: no IPv4 notation is left in it.
  const printed = new URL(`http://[${plain}]/`).hostname.slice(1, -1);
  const [left = "", right] = printed.split("::");
  const [head, tail] = [left, right ?? ""].map((part) => part.split(":").filter(Boolean));
  const zeros = Array<string>(8 - head!.length - tail!.length).fill("0");
  const bits = [...head!, ...zeros, ...tail!].reduce(
    (sum, group) => (sum << 16n) | BigInt(`0x${group}`),
    0n,
  );
  return bits >> 32n === 0xffffn ? { bits: bits & 0xffffffffn, width: 32 } : { bits, width: 128 };
}

/** fe80::/10, with or without a zone or a prefix length. */
export const isLinkLocalIpv6 = (text: string): boolean => /^fe[89ab][\da-f]:/i.test(text);
