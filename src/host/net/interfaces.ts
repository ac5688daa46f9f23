/** Reads and changes the network interfaces of this host and their addresses. */
import { type IpAddress, refuse, type Result, sharePrefix } from "../../base/mod.ts";
import type { Refusal } from "../system/libc.ts";
import { InterfaceCache } from "./interface_cache.ts";
import {
  type Address,
  addressMessage,
  type Interface,
  type Interfaces,
  RTM_DELADDR,
  RTM_NEWADDR,
} from "./interface_messages.ts";
import { change, NLM_F_CREATE, NLM_F_EXCL } from "./netlink.ts";
import { withPromotion } from "./promote_secondaries.ts";

export type { Address, Interface, Interfaces };

export const interfaceCache = new InterfaceCache();

/** All interfaces of this network namespace. */
export const readInterfaces = (): Result<Interfaces, Refusal> => interfaceCache.read();

/**
 * Adds an address, and fails with EEXIST if it is already present. IPv6 duplicate address detection
 * is skipped, because it would take a second or two.
 */
export function addAddress(index: number, address: Address<IpAddress>): Result<null, Refusal> {
  const added = change(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, addressMessage(index, address));
  if (typeof address.address !== "number") interfaceCache.refreshIpv6(index, address.address);
  return added;
}

/**
 * Removes an address, and keeps the others of its IPv4 subnet. If the kernel does not promote them,
 * they are added again.
 */
export function removeAddress(from: Interface, address: Address<IpAddress>): Result<null, Refusal> {
  const remove = () => change(RTM_DELADDR, 0, addressMessage(from.index, address));
  const secondaries = secondariesOf(from, address);
  if (secondaries.length === 0) return remove();
  const removed = withPromotion(from, remove);
  if (!removed.ok) return removed;
  const now = readInterfaces();
  if (!now.ok) return removed;
  const left = new Set(now.value.get(from.name)?.addresses.map(identityOf));
  for (const other of secondaries) {
    if (left.has(identityOf(other))) continue;
    const restored = addAddress(from.index, other);
    if (!restored.ok) return refuse(restored.problem);
  }
  return removed;
}

/** The other addresses in the subnet of a primary IPv4 address. */
export function secondariesOf(place: Interface, primary: Address<IpAddress>): readonly Address[] {
  const { address, prefix, isSecondary } = primary;
  if (typeof address !== "number" || isSecondary || prefix === 32) return [];
  return place.addresses.filter((each) =>
    each.isSecondary && each.prefix === prefix && sharePrefix(each.address, address, prefix)
  );
}

const identityOf = ({ address, prefix }: Address<IpAddress>): string => `${address}/${prefix}`;
