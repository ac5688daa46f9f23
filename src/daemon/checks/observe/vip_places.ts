/** Finds the interface on which this host would add a virtual IP. */
import { addressBitLength, getOrInsertComputed, haveSameNetworkPrefix } from "../../../base/mod.ts";
import {
  configuredVipInterface,
  type InterfaceFacts,
  ipAddressesAddedByResource,
  type IpNetwork,
  isInNetwork,
  parseIpNetwork,
} from "../../../config/mod.ts";
import type { NodeName, ResourceConfig } from "../../../model/mod.ts";

interface Place {
  readonly address: string;
  /** The configured interface, or else the one with the narrowest matching subnet, or null. */
  readonly name: string | null;
  /** An address of that interface in the matching subnet, or "". */
  readonly subnet: string;
}

export function placesOfVirtualIp(
  resource: ResourceConfig,
  node: NodeName,
  interfaces: readonly InterfaceFacts[],
): readonly Place[] {
  const { params } = resource;
  const configured = configuredVipInterface(params, node) ?? params["nic"]?.split(":")[0];
  const subnets = getOrInsertComputed(SUBNETS, interfaces, () => subnetsOf(interfaces));
  return ipAddressesAddedByResource(resource, 0).map((added) => {
    const address = added.address.replace(/%.*/, "");
    const best = subnets.find(({ name, network }) =>
      (!configured || name === configured) && isInNetwork(address, network)
    );
    return { address, name: configured || (best?.name ?? null), subnet: best?.text ?? "" };
  });
}

interface Subnet {
  readonly name: string;
  readonly text: string;
  readonly network: IpNetwork;
}

const SUBNETS = new WeakMap<readonly InterfaceFacts[], readonly Subnet[]>();

/** Lists each subnet once, the narrowest first. An interface may have a thousand addresses. */
function subnetsOf(interfaces: readonly InterfaceFacts[]): readonly Subnet[] {
  const subnets: Subnet[] = [];
  for (const { name, addresses } of interfaces) {
    const first = subnets.length;
    for (const text of addresses) {
      const network = parseIpNetwork(text);
      if (network === null || network.prefix === addressBitLength(network.address)) continue;
      const isKnown = subnets.slice(first).some((known) =>
        known.network.prefix === network.prefix &&
        haveSameNetworkPrefix(known.network.address, network.address, network.prefix)
      );
      if (!isKnown) subnets.push({ name, text, network });
    }
  }
  return subnets.toSorted((one, other) => other.network.prefix - one.network.prefix);
}
