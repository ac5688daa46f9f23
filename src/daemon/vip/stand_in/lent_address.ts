/** An address that this host has as a stand-in. The kernel removes it unless the daemon renews it. */
import type { IpAddress } from "../../../base/mod.ts";
import { addAddressToInterface, removeAddressFromInterface } from "../../../host/net/interfaces.ts";
import { formatIp } from "../../../host/net/ip.ts";
import { matchingInterfaceAddresses } from "../../../host/net/matching_addresses.ts";
import { buildProbe, createVipOnInterface } from "../address.ts";
import { interfaceOf } from "../drain_host.ts";
import { type ClaimWatch, watchClaims } from "../packet_socket.ts";
import { buildVipInterfaceAddress, type VipParams } from "../params.ts";

const LIFETIME_SECONDS = 3;

const lent = new Set<string>();

/** A lease of DHCP expires too, so the kernel's entry alone does not show a stand-in. */
export const isLent = (address: IpAddress): boolean => lent.has(formatIp(address));

/** Adds or renews the address. Returns the problem, if any. */
export function lend(vip: VipParams, isForGood: boolean = false): string | null {
  lent[isForGood ? "delete" : "add"](formatIp(vip.address));
  const place = interfaceOf(vip);
  if (!place?.up) return "its interface is down";
  // An address without a preferred lifetime is no source address for the host's own traffic.
  const lifetimes = isForGood ? {} : { validLifetime: LIFETIME_SECONDS, preferredLifetime: 0 };
  const address = { ...buildVipInterfaceAddress(vip, place), ...lifetimes };
  const added = addAddressToInterface(place.index, address, { replaces: true });
  return added.ok ? null : added.problem.text;
}

/** Removes the address, unless it is there for good. */
export function withdraw(vip: VipParams): void {
  lent.delete(formatIp(vip.address));
  const place = interfaceOf(vip);
  for (const entry of place ? matchingInterfaceAddresses(place, vip.address) : []) {
    if (place && entry.expires) removeAddressFromInterface(place, entry);
  }
}

export function advertise(vip: VipParams): void {
  const place = interfaceOf(vip);
  if (place) createVipOnInterface(vip, place, new Map()).advertise(true);
}

/** Notices the frames with which another host draws the address's traffic to itself. */
export function watchRival(vip: VipParams): ClaimWatch | null {
  const { index = 0, mac = null } = interfaceOf(vip) ?? {};
  return mac === null ? null : watchClaims(buildProbe(vip.address, index, mac));
}
