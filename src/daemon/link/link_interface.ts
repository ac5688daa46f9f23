/** Finds the network interface of a UDP link, and decides if it can carry heartbeats. */
import { parseIpv4, parseIpv6 } from "../../base/mod.ts";
import type { NetworkInterface, NetworkInterfaces } from "../../host/net/interfaces.ts";
import { matchingInterfaceAddresses } from "../../host/net/matching_addresses.ts";
import {
  linkInterfaceOnNode,
  LOOPBACK_INTERFACE,
  type NetworkLinkConfig,
  type NodeName,
} from "../../model/mod.ts";

export const isIpv6Link = (link: NetworkLinkConfig): boolean =>
  link.kind === "mcast"
    ? link.group.includes(":")
    : link.kind === "ucast" && Object.values(link.addresses).some((one) => one.includes(":"));

export const ownAddressOf = (link: NetworkLinkConfig, self: NodeName): string | undefined =>
  link.kind === "ucast" ? link.addresses[self] : undefined;

/**
 * Returns the configured interface, or `lo` if that has this node's address for the link. A socket
 * bound to another interface could not use that address.
 */
export function interfaceOf(
  link: NetworkLinkConfig,
  self: NodeName,
  interfaces: NetworkInterfaces,
): NetworkInterface | undefined {
  const loopback = interfaces.get(LOOPBACK_INTERFACE);
  const own = ownAddressOf(link, self);
  const isRouted = own !== undefined && loopback !== undefined && hasAddress(loopback, own);
  return isRouted ? loopback : interfaces.get(linkInterfaceOnNode(link, self));
}

/** Returns why the link's interface cannot carry heartbeats, or null if it can. */
export function interfaceProblem(
  link: NetworkLinkConfig,
  self: NodeName,
  interfaces: NetworkInterfaces,
): string | null {
  const at = interfaceOf(link, self, interfaces);
  if (!at?.up) return `interface ${linkInterfaceOnNode(link, self)} is down`;
  if (!at.carrier) return `no carrier on ${at.name}`;
  const [family, addresses] = isIpv6Link(link)
    ? ["IPv6", at.ipv6Addresses]
    : ["IPv4", at.addresses];
  if (addresses.length === 0) return `${at.name} has no ${family} address`;
  return whyNotOwn(ownAddressOf(link, self), at);
}

export function whyNotOwn(own: string | undefined, at: NetworkInterface): string | null {
  return own === undefined || hasAddress(at, own)
    ? null
    : `${at.name} does not have this node's address ${own}`;
}

function hasAddress(at: NetworkInterface, text: string): boolean {
  const address = parseIpv4(text) ?? parseIpv6(text);
  return address === null || matchingInterfaceAddresses(at, address).length > 0;
}
