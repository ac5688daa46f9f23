/**
 * Handles a virtual IP that has displaced the host's own IP address, for example by becoming the
 * primary address of the subnet.
 */
import {
  addAddressToInterface,
  type NetworkInterface,
  removeAddressFromInterface,
  secondaryAddressesOf,
} from "../../host/net/interfaces.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import type { VipInterfaceReadinessTracker } from "./host_addresses.ts";
import { buildVipInterfaceAddress, type VipParams } from "./params.ts";

/**
 * True if the host's address was added after the virtual IP. The virtual IP is then the primary
 * address of the subnet, and the source of the host's connections.
 */
export function isHostAddressSecondaryToVip(
  vip: VipParams,
  place: NetworkInterface,
  host: VipInterfaceReadinessTracker,
): boolean {
  const secondaries = host.on(place).filter(({ isSecondary }) => isSecondary);
  return secondaries.length > 0 &&
    matchingInterfaceAddresses(place, vip.address).some((held) =>
      secondaryAddressesOf(place, held).some((one) => secondaries.includes(one))
    );
}

/**
 * True if the interface still has the virtual IP, but has lost the IP address of the node's only
 * cluster link.
 *
 * The node then receives no heartbeats, but its own heartbeats and pings still go out from the
 * virtual IP. The node would therefore keep its resources, and no peer would take them over.
 */
export const doesVipHideNodeIsolation = (
  vip: VipParams,
  place: NetworkInterface,
  host: VipInterfaceReadinessTracker,
): boolean => host.hasLostAllLinks(place) && host.obstacle(vip, place) === "noHostAddress";

/** Removes the virtual IP from the interface. Returns false if the kernel refuses. */
export const removeVipFromInterface = (vip: VipParams, place: NetworkInterface): boolean =>
  matchingInterfaceAddresses(place, vip.address).every((held) =>
    removeAddressFromInterface(place, held).ok
  );

/**
 * Removes the virtual IP and adds it again, so that it becomes a secondary address of its subnet.
 * Its connections survive.
 */
export const reAddVipAsSecondaryAddress = (vip: VipParams, place: NetworkInterface): boolean =>
  removeVipFromInterface(vip, place) &&
  addAddressToInterface(place.index, buildVipInterfaceAddress(vip, place)).ok;
