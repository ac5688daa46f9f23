/** The network interfaces of this host and their addresses, as the kernel has them. */
import { ok, refuse, type Result } from "../../model/mod.ts";
import { type IpAddress, ipv4Bytes, ipv4FromBytes } from "./ip.ts";
import { AF_INET, AF_INET6, type Bytes, cString, type Refusal } from "../host/libc.ts";
import {
  change,
  dump,
  type NetlinkMessage,
  NLM_F_CREATE,
  NLM_F_EXCL,
  readAttributes,
  withAttributes,
} from "./netlink.ts";

export interface Interface {
  readonly index: number;
  readonly name: string;
  /** Switched on by the administrator: `ip link set NAME up`. */
  readonly up: boolean;
  /** The cable is in, and the other end alive. */
  readonly carrier: boolean;
  /** Null where the hardware has none of six bytes, or does not speak ARP. */
  readonly mac: Bytes | null;
  readonly isInfiniBand?: boolean;
  /** IPv4, in the kernel's order: the first is what packets are sent from. */
  readonly addresses: readonly Address[];
  readonly ipv6Addresses: readonly Address<Bytes>[];
}

export interface Address<Ip extends IpAddress = number> {
  readonly address: Ip;
  readonly prefix: number;
  /** Null: none. */
  readonly broadcast: number | null;
  /** RT_SCOPE_UNIVERSE is 0, RT_SCOPE_LINK 253, RT_SCOPE_HOST 254. */
  readonly scope: number;
  /** `eth0:0` and the like, for old tools. */
  readonly label: string | null;
  /** The kernel has found another host with the address, and does not use it (IFA_F_DADFAILED). */
  readonly refused: boolean;
}

/** By name. */
export type Interfaces = ReadonlyMap<string, Interface>;

const ARPHRD_INFINIBAND = 32;
const RTM_NEWLINK = 16;
const RTM_GETLINK = 18;
const RTM_NEWADDR = 20;
const RTM_DELADDR = 21;
const RTM_GETADDR = 22;

const IFF_UP = 1;
const IFF_NOARP = 0x80;
const IFF_LOWER_UP = 0x10000;
const IFLA_ADDRESS = 1;
const IFLA_IFNAME = 3;

const IFA_ADDRESS = 1;
const IFA_LOCAL = 2;
const IFA_LABEL = 3;
const IFA_BROADCAST = 4;
const IFA_F_NODAD = 2;
const IFA_F_DADFAILED = 8;

/** struct ifinfomsg and struct ifaddrmsg (rtnetlink(7)). */
const IFINFOMSG = 16;
const IFADDRMSG = 8;

/** All interfaces of this network namespace. */
export function readInterfaces(): Result<Interfaces, Refusal> {
  const links = dump(RTM_GETLINK, new Uint8Array(IFINFOMSG));
  if (!links.ok) return links;
  const addresses = dump(RTM_GETADDR, new Uint8Array(IFADDRMSG));
  if (!addresses.ok) return addresses;
  const byIndex = Map.groupBy(
    addresses.value.filter(({ type }) => type === RTM_NEWADDR).map(({ body }) => body),
    (body) => body.getUint32(4, true),
  );
  const interfaces = links.value
    .filter(({ type }) => type === RTM_NEWLINK)
    .map((message) => readInterface(message, byIndex));
  return ok(new Map(interfaces.map((each) => [each.name, each])));
}

/**
 * Adds an address, of IPv6 without duplicate address detection, which would take a second or two.
 * One that is there already is refused (EEXIST).
 */
export function addAddress(index: number, address: Address<IpAddress>): Result<null, Refusal> {
  return change(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, addressMessage(index, address));
}

/**
 * Removes an address. If it was the first of its IPv4 network and promote_secondaries is off, the
 * kernel removes the others of that network, too. They are added again.
 */
export function removeAddress(from: Interface, address: Address<IpAddress>): Result<null, Refusal> {
  const removed = change(RTM_DELADDR, 0, addressMessage(from.index, address));
  const at = from.addresses.findIndex((each) => identityOf(each) === identityOf(address));
  const after = from.addresses.slice(at + 1);
  if (!removed.ok || typeof address.address !== "number" || after.length === 0) return removed;
  const now = readInterfaces();
  if (!now.ok) return removed;
  const left = new Set(now.value.get(from.name)?.addresses.map(identityOf));
  for (const other of after) {
    if (left.has(identityOf(other))) continue;
    const restored = addAddress(from.index, other);
    if (!restored.ok) return refuse(restored.problem);
  }
  return removed;
}

const identityOf = ({ address, prefix }: Address<IpAddress>): string => `${address}/${prefix}`;

function readInterface(
  { body }: NetlinkMessage,
  addresses: ReadonlyMap<number, readonly DataView<ArrayBuffer>[]>,
): Interface {
  const attributes = readAttributes(body, IFINFOMSG);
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
    addresses: readAddresses(addresses.get(index), AF_INET, ipv4FromBytes),
    ipv6Addresses: readAddresses(addresses.get(index), AF_INET6, (bytes) => bytes),
  };
}

const readAddresses = <Ip extends IpAddress>(
  bodies: readonly DataView<ArrayBuffer>[] = [],
  family: number,
  read: (bytes: Bytes) => Ip,
): readonly Address<Ip>[] =>
  bodies.filter((body) => body.getUint8(0) === family).flatMap((body) => {
    const attributes = readAttributes(body, IFADDRMSG);
    const local = attributes.get(IFA_LOCAL) ?? attributes.get(IFA_ADDRESS);
    const broadcast = attributes.get(IFA_BROADCAST);
    return local === undefined ? [] : [{
      address: read(local),
      prefix: body.getUint8(1),
      broadcast: broadcast === undefined ? null : ipv4FromBytes(broadcast),
      scope: body.getUint8(3),
      label: readText(attributes.get(IFA_LABEL)),
      refused: (body.getUint8(2) & IFA_F_DADFAILED) !== 0,
    }];
  });

const DECODER = new TextDecoder();

function readText(bytes: Bytes | undefined): string | null {
  return bytes === undefined ? null : DECODER.decode(bytes).replace(/\0.*$/s, "");
}

function addressMessage(index: number, wanted: Address<IpAddress>): Bytes {
  const { address, prefix, scope, broadcast, label } = wanted;
  const isIpv4 = typeof address === "number";
  const header = new Uint8Array(IFADDRMSG);
  header.set([isIpv4 ? AF_INET : AF_INET6, prefix, isIpv4 ? 0 : IFA_F_NODAD, scope]);
  new DataView(header.buffer).setUint32(4, index, true);
  const bytes = isIpv4 ? ipv4Bytes(address) : address;
  const attributes: [number, Bytes][] = [[IFA_LOCAL, bytes], [IFA_ADDRESS, bytes]];
  if (broadcast !== null) attributes.push([IFA_BROADCAST, ipv4Bytes(broadcast)]);
  if (label !== null) attributes.push([IFA_LABEL, cString(label)]);
  return withAttributes(header, attributes);
}
