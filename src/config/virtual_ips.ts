/** Reads the virtual IPs of a resource, whichever agent manages them. */
import { isIpAddressAgent, type ResourceConfig } from "../model/mod.ts";
import { canonicalIpv6 } from "./schema/address.ts";
import { splitSpaceSeparatedParam } from "./schema/vip_params.ts";

/** Returns the addresses without their prefix length. Other resources have none. */
export function virtualIpsOf(
  { agent, params }: Pick<ResourceConfig, "agent" | "params">,
): readonly string[] {
  if (!isIpAddressAgent(agent)) return [];
  const addresses = agent.class === "heartbeat"
    ? agent.args.slice(0, 1)
    : splitSpaceSeparatedParam(params["address"] ?? params["ip"] ?? params["ipv6addr"] ?? "");
  return addresses.map((address) => address.replace(/\/.*/, ""));
}

/** The addresses that the resources add, without their prefix lengths. */
export const addressesOfVipResources = (
  resources: readonly ResourceConfig[],
): ReadonlySet<string> => new Set(resources.flatMap(virtualIpsOf).map(hostPart));

export function hostPart(text: string): string {
  const [address = ""] = text.split("/");
  return URL.canParse(`http://[${address}]`) ? canonicalIpv6(address) : address;
}
