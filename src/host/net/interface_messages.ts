/** Encodes and decodes the netlink messages for interfaces and addresses (rtnetlink(7)). */
import { AF_INET, AF_INET6, cString, type FfiByteBuffer } from "../system/libc.ts";
import { ipv4Bytes } from "./ip.ts";
import { buildNetlinkBody, type NetlinkMessage, readNetlinkAttributes } from "./netlink.ts";
import { type IpAddress, ipv4FromBytes } from "../../base/mod.ts";

export interface NetworkInterface {
  readonly index: number;
  readonly name: string;
  /** True if the interface is administratively up (`ip link set NAME up`). */
  readonly up: boolean;
  /** True if the physical link is up (IFF_LOWER_UP). */
  readonly carrier: boolean;
  /** Null if the interface has no six-byte MAC address or does not use ARP. */
  readonly mac: FfiByteBuffer | null;
  readonly isInfiniBand?: boolean;
  /** The IPv4 addresses in the kernel's order. The first is the default source address. */
  readonly addresses: readonly InterfaceAddress[];
  readonly ipv6Addresses: readonly InterfaceAddress<FfiByteBuffer>[];
}

export interface InterfaceAddress<Ip extends IpAddress = number> {
  readonly address: Ip;
  readonly prefix: number;
  /** The IPv4 broadcast address, or null if there is none. */
  readonly broadcast: number | null;
  /** RT_SCOPE_UNIVERSE is 0, RT_SCOPE_LINK 253, RT_SCOPE_HOST 254. */
  readonly scope: number;
  /** An alias label such as `eth0:0`, for old tools. */
  readonly label: string | null;
  /**
   * True if duplicate address detection failed, so that the kernel does not use the address
   * (IFA_F_DADFAILED).
   */
  readonly refused: boolean;
  /** True for a secondary IPv4 address: the interface already had an address in the same subnet. */
  readonly isSecondary?: boolean;
  /** The preferred lifetime in seconds with which the address is added. Default: Infinity. */
  readonly preferredLifetime?: number;
  /** The time in seconds after which the kernel removes an added address. Default: never. */
  readonly validLifetime?: number;
  /** Present on an address that the kernel will remove unless it is renewed. */
  readonly expires?: true;
}

/** Network interfaces by name. */
export type NetworkInterfaces = ReadonlyMap<string, NetworkInterface>;

const ARPHRD_INFINIBAND = 32;
export const RTM_NEWLINK = 16;
export const RTM_GETLINK = 18;
export const RTM_NEWADDR = 20;
export const RTM_DELADDR = 21;
export const RTM_GETADDR = 22;

const IFF_UP = 1;
const IFF_NOARP = 0x80;
const IFF_LOWER_UP = 0x10000;
const IFLA_ADDRESS = 1;
const IFLA_IFNAME = 3;

const IFA_ADDRESS = 1;
const IFA_LOCAL = 2;
const IFA_LABEL = 3;
const IFA_BROADCAST = 4;
const IFA_CACHEINFO = 6;
const INFINITY_LIFE_TIME = 0xffffffff;
const IFA_F_SECONDARY = 1;
const IFA_F_NODAD = 2;
const IFA_F_DADFAILED = 8;
const IFA_F_PERMANENT = 0x80;

/** The sizes of struct ifinfomsg and struct ifaddrmsg (rtnetlink(7)). */
export const SIZE_OF_IFINFOMSG = 16;
export const SIZE_OF_IFADDRMSG = 8;

/** Decodes an interface without its addresses. */
export function decodeInterfaceMessage({ body }: NetlinkMessage): NetworkInterface {
  const attributes = readNetlinkAttributes(body, SIZE_OF_IFINFOMSG);
  const index = body.getInt32(4, true);
  const flags = body.getUint32(8, true);
  const mac = attributes.get(IFLA_ADDRESS);
  return {
    index,
    name: readText(attributes.get(IFLA_IFNAME)) ?? "",
    up: (flags & IFF_UP) !== 0,
    carrier: (flags & IFF_LOWER_UP) !== 0,
    mac: mac?.length === 6 && (flags & IFF_NOARP) === 0 && mac.some(Boolean) ? mac : null,
    isInfiniBand: body.getUint16(2, true) === ARPHRD_INFINIBAND,
    addresses: [],
    ipv6Addresses: [],
  };
}

interface AddressEntry {
  /** The index of the interface. */
  readonly index: number;
  /** Identifies the address on its interface, by the same fields as the kernel uses. */
  readonly key: string;
  readonly address: InterfaceAddress<IpAddress>;
}

/** Decodes a netlink address message. Returns null for families other than IPv4 and IPv6. */
export function decodeAddressMessage({ body }: NetlinkMessage): AddressEntry | null {
  const [family, prefix, flags] = [body.getUint8(0), body.getUint8(1), body.getUint8(2)];
  const attributes = readNetlinkAttributes(body, SIZE_OF_IFADDRMSG);
  const peer = attributes.get(IFA_ADDRESS);
  const local = attributes.get(IFA_LOCAL) ?? peer;
  const broadcast = attributes.get(IFA_BROADCAST);
  const isIpv4 = family === AF_INET;
  if (local === undefined || (!isIpv4 && family !== AF_INET6)) return null;
  return {
    index: body.getUint32(4, true),
    key: isIpv4
      ? `${ipv4FromBytes(local)} ${peer && ipv4FromBytes(peer)}/${prefix}`
      : String(local),
    address: {
      address: isIpv4 ? ipv4FromBytes(local) : local,
      prefix,
      broadcast: broadcast === undefined ? null : ipv4FromBytes(broadcast),
      scope: body.getUint8(3),
      label: readText(attributes.get(IFA_LABEL)),
      refused: (flags & IFA_F_DADFAILED) !== 0,
      isSecondary: isIpv4 && (flags & IFA_F_SECONDARY) !== 0,
      ...(flags & IFA_F_PERMANENT) === 0 ? { expires: true } as const : {},
    },
  };
}

const DECODER = new TextDecoder();

function readText(bytes: FfiByteBuffer | undefined): string | null {
  return bytes === undefined ? null : DECODER.decode(bytes).replace(/\0.*$/s, "");
}

export function encodeAddressMessage(
  index: number,
  wanted: InterfaceAddress<IpAddress>,
): FfiByteBuffer {
  const { address, prefix, scope, broadcast, label, preferredLifetime = Infinity } = wanted;
  const isIpv4 = typeof address === "number";
  const header = new Uint8Array(SIZE_OF_IFADDRMSG);
  header.set([isIpv4 ? AF_INET : AF_INET6, prefix, isIpv4 ? 0 : IFA_F_NODAD, scope]);
  header.set([index, index >> 8, index >> 16, index >> 24], 4);
  const bytes = isIpv4 ? ipv4Bytes(address) : address;
  const attributes: [number, FfiByteBuffer][] = [[IFA_LOCAL, bytes], [IFA_ADDRESS, bytes]];
  if (broadcast !== null) attributes.push([IFA_BROADCAST, ipv4Bytes(broadcast)]);
  if (label !== null) attributes.push([IFA_LABEL, cString(label)]);
  if (preferredLifetime !== Infinity) {
    const { validLifetime = INFINITY_LIFE_TIME } = wanted;
    const lifetimes = Uint32Array.of(preferredLifetime, validLifetime, 0, 0);
    attributes.push([IFA_CACHEINFO, new Uint8Array(lifetimes.buffer)]);
  }
  return buildNetlinkBody(header, attributes);
}
