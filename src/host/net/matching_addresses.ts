/** Looks up an IP address on a network interface. */
import type { IpAddress } from "../../base/mod.ts";
import type { InterfaceAddress, NetworkInterface } from "./interface_messages.ts";
import { isSameIpAddress } from "./ip.ts";

/** The kernel's entries for an address, one for each prefix length. */
export function matchingInterfaceAddresses(
  place: NetworkInterface,
  address: IpAddress,
): readonly InterfaceAddress<IpAddress>[] {
  if (typeof address !== "number") {
    return place.ipv6Addresses.filter((each) => isSameIpAddress(each.address, address));
  }
  // An indexed loop is faster than `filter`, which matters because the total cost is quadratic in
  // the number of virtual IPs.
  const held: InterfaceAddress[] = [];
  for (let at = 0, { addresses } = place; at < addresses.length; at++) {
    const each = addresses[at];
    if (each?.address === address) held.push(each);
  }
  return held;
}
