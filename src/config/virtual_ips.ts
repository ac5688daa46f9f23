/** Reads the virtual IPs of a resource, whichever agent manages them. */
import { isIpAddressAgent, type ResourceConfig } from "../model/mod.ts";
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
