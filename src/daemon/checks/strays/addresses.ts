/** Finds the virtual IPs that this host has. */
import { canonicalIpv6, ipAddressesAddedByResource } from "../../../config/mod.ts";
import type { ResourceConfig, ResourceId, StrayResource } from "../../../model/mod.ts";
import type { NetworkInterface, NetworkInterfaces } from "../../../host/net/interfaces.ts";
import { formatIpv4, formatIpv6 } from "../../../host/net/ip.ts";
import { isLent } from "../../vip/stand_in/lent_address.ts";

interface Owner {
  readonly resource: ResourceId;
  /** The interface that the resource's parameters specify. */
  readonly device: string | undefined;
}

/**
 * The resource that owns each virtual IP, keyed by address. The key of a link-local address ends
 * with `%` and its interface.
 */
export type ResourcesByVirtualIp = ReadonlyMap<string, Owner>;

export const indexResourcesByVirtualIp = (
  resources: readonly ResourceConfig[],
): ResourcesByVirtualIp =>
  new Map(resources.flatMap((config, index) => {
    const { id: resource, params } = config;
    const device = (params["interface"] ?? params["nic"])?.split(":")[0];
    return ipAddressesAddedByResource(config, index).map((
      { address },
    ) => [address, { resource, device }]);
  }));

export const findVirtualIpsOnLocalInterfaces = (
  owners: ResourcesByVirtualIp,
  interfaces: NetworkInterfaces,
): readonly StrayResource[] =>
  owners.size === 0
    ? []
    : [...interfaces.values()].flatMap((link) =>
      [...link.addresses, ...link.ipv6Addresses].filter(({ address }) => !isLent(address)).flatMap(
        ({ address, prefix }): readonly StrayResource[] => {
          const text = typeof address === "number"
            ? formatIpv4(address)
            : canonicalIpv6(formatIpv6(address));
          const owner = owners.get(text) ?? owners.get(`${text}%${link.name}`);
          if (owner === undefined || (isForDirectRouting(link) && link.name !== owner.device)) {
            return [];
          }
          const name = `${text}/${prefix}`;
          return [{ resource: owner.resource, kind: "address", name, interface: link.name }];
        },
      )
    );

/**
 * True for `lo` and other interfaces without ARP. An LVS real server keeps the virtual IP on such
 * an interface for direct routing, so the address is not a conflict there.
 */
const isForDirectRouting = ({ name, mac, isInfiniBand }: NetworkInterface): boolean =>
  name === "lo" || (mac === null && isInfiniBand !== true);
