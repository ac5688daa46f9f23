/** Reads and changes the network interfaces of this host and their addresses. */
import { haveSameNetworkPrefix, type IpAddress, refuse, type Result } from "../../base/mod.ts";
import type { SystemError } from "../system/libc.ts";
import { InterfaceCache } from "./interface_cache.ts";
import {
  encodeAddressMessage,
  type InterfaceAddress,
  type NetworkInterface,
  type NetworkInterfaces,
  RTM_DELADDR,
  RTM_NEWADDR,
} from "./interface_messages.ts";
import { NLM_F_CREATE, NLM_F_EXCL, NLM_F_REPLACE, sendNetlinkChangeWithAck } from "./netlink.ts";
import { withPromoteSecondariesSysctl } from "./promote_secondaries.ts";

export type { InterfaceAddress, NetworkInterface, NetworkInterfaces };

export const interfaceCache = new InterfaceCache();

/** All interfaces of this network namespace. */
export const readNetworkInterfaces = (): Result<NetworkInterfaces, SystemError> =>
  interfaceCache.read();

/**
 * Adds an address, and fails with EEXIST if it is already present, unless `replaces` is set. IPv6
 * duplicate address detection is skipped, because it would take a second or two.
 */
export function addAddressToInterface(
  index: number,
  address: InterfaceAddress<IpAddress>,
  { replaces = false } = {},
): Result<null, SystemError> {
  const added = sendNetlinkChangeWithAck(
    RTM_NEWADDR,
    NLM_F_CREATE | (replaces ? NLM_F_REPLACE : NLM_F_EXCL),
    encodeAddressMessage(index, address),
  );
  if (typeof address.address !== "number") interfaceCache.refreshIpv6(index, address.address);
  return added;
}

/**
 * Removes an IP address from an interface. If it is a primary IPv4 address, the kernel may also
 * delete the secondary addresses in its subnet. This function then adds them again.
 */
export function removeAddressFromInterface(
  from: NetworkInterface,
  address: InterfaceAddress<IpAddress>,
): Result<null, SystemError> {
  const remove = () =>
    sendNetlinkChangeWithAck(RTM_DELADDR, 0, encodeAddressMessage(from.index, address));
  const secondaries = secondaryAddressesOf(from, address);
  if (secondaries.length === 0) return remove();
  const removed = withPromoteSecondariesSysctl(from, remove);
  if (!removed.ok) return removed;
  const now = readNetworkInterfaces();
  if (!now.ok) return removed;
  const left = new Set(now.value.get(from.name)?.addresses.map(identityOf));
  for (const other of secondaries) {
    if (left.has(identityOf(other))) continue;
    const restored = addAddressToInterface(from.index, other);
    if (!restored.ok) return refuse(restored.problem);
  }
  return removed;
}

/** The other addresses in the subnet of a primary IPv4 address. */
export function secondaryAddressesOf(
  place: NetworkInterface,
  primary: InterfaceAddress<IpAddress>,
): readonly InterfaceAddress[] {
  const { address, prefix, isSecondary } = primary;
  if (typeof address !== "number" || isSecondary || prefix === 32) return [];
  return place.addresses.filter((each) =>
    each.isSecondary && each.prefix === prefix &&
    haveSameNetworkPrefix(each.address, address, prefix)
  );
}

const identityOf = ({ address, prefix }: InterfaceAddress<IpAddress>): string =>
  `${address}/${prefix}`;
