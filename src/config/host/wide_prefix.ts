/**
 * A virtual IP has a wide prefix if it lies in a subnet of the host, and its own prefix is shorter
 * than that of every network that the interface reaches directly. The kernel then adds a direct
 * route for the wider network, so replies to the neighboring subnets no longer go to the router.
 */
import {
  addressBitLength,
  getOrInsertComputed,
  haveSameNetworkPrefix,
  type IpAddress,
  parseCidr,
  parseIpv4,
} from "../../base/mod.ts";
import {
  isIpAddressAgent,
  isVirtualIp,
  type NodeName,
  type ResourceConfig,
  type WidePrefix,
} from "../../model/mod.ts";
import { addressesOfVipResources, hostPart } from "../virtual_ips.ts";
import { configuredVipInterface, splitSpaceSeparatedParam } from "../schema/vip_params.ts";

export interface InterfaceSubnet {
  readonly interface: string;
  readonly address: IpAddress;
  readonly prefix: number;
}

/**
 * Returns the destinations of the routes without a gateway, or null if they are unknown. It omits
 * the routes that the kernel derives from addresses, because a virtual IP has such a route itself.
 */
export type ReadOnLinkRoutes = () => readonly InterfaceSubnet[] | null;

/** Parses an address with its prefix length. The list is empty if the text is anything else. */
export function subnetOn(name: string, text: string): readonly InterfaceSubnet[] {
  const { address, prefix = null } = parseCidr(text) ?? {};
  return address === undefined || prefix === null ? [] : [{ interface: name, address, prefix }];
}

/**
 * Returns the host's subnet if the virtual IP has a wide prefix, and otherwise null.
 * @param own the host's own addresses. A /32 or /128 shows nothing about the size of the subnet.
 */
export function findNarrowerSubnet(
  cidr: string,
  own: readonly InterfaceSubnet[],
  readRoutes: ReadOnLinkRoutes,
): InterfaceSubnet | null {
  const [vip] = subnetOn("", cidr);
  if (vip === undefined) return null;
  const containsVip = ({ address, prefix }: InterfaceSubnet): boolean =>
    prefix < addressBitLength(address) && haveSameNetworkPrefix(vip.address, address, prefix);
  const [narrowest] = own.filter(containsVip).toSorted((one, other) => other.prefix - one.prefix);
  if (narrowest === undefined) return null;
  const covers = (network: InterfaceSubnet): boolean =>
    network.interface === narrowest.interface && network.prefix <= vip.prefix &&
    containsVip(network);
  if (own.some(covers)) return null;
  const routes = readRoutes();
  return routes === null || routes.some(covers) ? null : narrowest;
}

/** Returns the first address with a wide prefix of each resource. */
export function findWidePrefixes(
  resources: readonly ResourceConfig[],
  node: NodeName,
  interfaces: readonly { readonly name: string; readonly addresses: readonly string[] }[],
  readRoutes: ReadOnLinkRoutes,
): readonly WidePrefix[] {
  const virtual = addressesOfVipResources(resources);
  const own = interfaces.flatMap(({ name, addresses }) =>
    addresses.filter((text) => !virtual.has(hostPart(text)))
      .flatMap((text) => subnetOn(name, text))
  );
  const cache = new Map<null, ReturnType<ReadOnLinkRoutes>>();
  const readOnce: ReadOnLinkRoutes = () => getOrInsertComputed(cache, null, readRoutes);
  return resources.flatMap((resource): readonly WidePrefix[] => {
    const { id, params } = resource;
    const name = configuredVipInterface(params, node) ?? params["nic"]?.split(":")[0];
    const candidates = name ? own.filter((one) => one.interface === name) : own;
    for (const address of addressesWithPrefix(resource)) {
      const subnet = findNarrowerSubnet(address, candidates, readOnce);
      if (subnet === null) continue;
      const command = correctionOf(resource, subnet.prefix);
      return [{ resource: id, address, hostPrefix: subnet.prefix, command }];
    }
    return [];
  });
}

/** @param where the hosts that have the narrower subnet. */
export const describeWidePrefix = (
  { resource, address, hostPrefix, command }: WidePrefix,
  where: string,
): string =>
  `Virtual IP prefix too wide: ${resource} has ${address}, but the subnet of ${where} is a ` +
  `/${hostPrefix}, so clients in the neighboring subnets cannot reach the active node. To change ` +
  `it to /${hostPrefix}, run: ${command}`;

function addressesWithPrefix({ agent, params }: ResourceConfig): readonly string[] {
  if (isVirtualIp(agent)) return splitSpaceSeparatedParam(params["address"] ?? "");
  const { ip, cidr_netmask: mask } = params;
  if (!isIpAddressAgent(agent) || ip === undefined || mask === undefined) return [];
  const dotted = parseIpv4(mask);
  return [`${ip}/${dotted === null ? mask : Math.clz32(~dotted)}`];
}

function correctionOf(resource: ResourceConfig, prefix: number): string {
  const { id, agent } = resource;
  if (!isVirtualIp(agent)) return `hb set resource.${id}.params.cidr_netmask ${prefix}`;
  const [address = "", ...others] = addressesWithPrefix(resource);
  return others.length > 0
    ? "hb config edit"
    : `hb set resource.${id}.params.address ${hostPart(address)}/${prefix}`;
}
