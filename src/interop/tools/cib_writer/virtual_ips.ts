/**
 * Converts hb's built-in virtual IP agent (hb:vip) to IPaddr2 for the generated CIB. IPaddr2 needs
 * one resource for each address.
 */
import { splitSpaceSeparatedParam } from "../../../config/mod.ts";
import {
  asResourceId,
  type ClusterConfig,
  type ColocationConstraint,
  INFINITY,
  isDiskAgent,
  isVirtualIp,
  type ResourceConfig,
} from "../../../model/mod.ts";
import { toNameValuePairs } from "./elements.ts";

/** The parameters of hb:vip that IPaddr2 also has. */
export const VIP_PARAMS_SUPPORTED_BY_IPADDR2: readonly string[] = [
  "address",
  "interface",
  "label",
  "preferred_lft",
];

/**
 * Replaces each hb:vip by one IPaddr2 resource per address. In a group, the additional resources
 * follow the first. Outside a group, they are colocated with it.
 */
export function replaceVipsWithIpaddr2(config: ClusterConfig): ClusterConfig {
  const parts = new Map(config.resources.map((one) => [one.id, split(one)]));
  const grouped = new Set(config.groups.flatMap(({ members }) => members));
  const colocations = [...parts].flatMap(([first, [, ...others]]) =>
    grouped.has(first) ? [] : others.map(({ id }): ColocationConstraint => ({
      id: `colocation-${id}-with-${first}`,
      resource: id,
      resourceRole: null,
      with: first,
      withRole: null,
      score: INFINITY,
      nodeAttribute: "#uname",
      influence: null,
    }))
  );
  return {
    ...config,
    resources: [...parts.values()].flat(),
    groups: config.groups.map((group) => ({
      ...group,
      members: group.members.flatMap((member) => parts.get(member) ?? []).map(({ id }) => id),
    })),
    colocations: [...config.colocations, ...colocations],
  };
}

function split(resource: ResourceConfig): readonly ResourceConfig[] {
  if (isDiskAgent(resource.agent)) {
    const agent = { class: "ocf", provider: "heartbeat", type: "Filesystem" } as const;
    return [{ ...resource, agent }];
  }
  if (!isVirtualIp(resource.agent)) return [resource];
  const { address = "", interface: nic, label: iflabel, preferred_lft } = resource.params;
  return splitSpaceSeparatedParam(address).map((word, index) => {
    const [ip = "", cidr_netmask] = word.split("/");
    const params = { ip, cidr_netmask, nic, ...ip.includes(":") ? { preferred_lft } : { iflabel } };
    return {
      ...resource,
      ...index === 0
        ? {}
        : { id: asResourceId(`${resource.id}.address${index + 1}`), utilization: {} },
      agent: { class: "ocf", provider: "heartbeat", type: "IPaddr2" },
      params: Object.fromEntries(toNameValuePairs(params)),
    };
  });
}
