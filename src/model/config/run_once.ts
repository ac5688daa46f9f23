/**
 * Decides which resources must never run on two nodes at once. No other code does so.
 *
 * A resource *may overlap* if a second copy cannot lose a write. hb cannot see what an unknown
 * service writes, so every other resource *must run once*. For a promotable clone, the term applies
 * to the promotion.
 */
import { getOrInsertComputed } from "../../base/mod.ts";
import { serviceOfAgent } from "../known_services.ts";
import type { ResourceId } from "../names.ts";
import { type AgentRef, isBuiltIn, isIpAddressAgent } from "./agent_ref.ts";
import type { ClusterConfig } from "./cluster.ts";
import { replicatedAddressesOf } from "./replication.ts";
import type { ResourceConfig } from "./resource_config.ts";
import { isUniqueClone, type Unit, unitsOf } from "./unit.ts";

/** The stock agents that make an address reachable. */
const ROUTING: ReadonlySet<string> = new Set(
  `IPsrcaddr Route SendArp VIPArip portblock ldirectord dnsupdate iface-bridge iface-macvlan
  iface-vlan aliyun-vpc-move-ip aws-vpc-move-ip aws-vpc-route53 awseip awsvip azure-lb gcp-ilb
  gcp-vpc-move-ip gcp-vpc-move-route gcp-vpc-move-vip ocivip openstack-floating-ip
  openstack-virtual-ip powervs-move-ip powervs-subnet`.split(/\s+/),
);

/** The stock agents that only check or notify. */
const OBSERVERS: ReadonlySet<string> = new Set(
  `AudibleAlarm ClusterMon Delay HealthCPU HealthIOWait HealthSMART MailTo NodeUtilization SysInfo
  WinPopup attribute ethmonitor ifspeed ovsmonitor ping pingd storage-mon`.split(/\s+/),
);

/** True if the agent's resources may overlap, whatever the file states. */
export const agentMayOverlap = (agent: AgentRef): boolean =>
  isBuiltIn(agent) || isIpAddressAgent(agent) || ROUTING.has(agent.type) ||
  OBSERVERS.has(agent.type) || ["web", "proxy", "dns"].includes(serviceOfAgent(agent)?.kind ?? "");

const RUN_ONCE = new WeakMap<ClusterConfig, ReadonlySet<ResourceId>>();

export const resourcesThatMustRunOnce = (config: ClusterConfig): ReadonlySet<ResourceId> =>
  getOrInsertComputed(RUN_ONCE, config, () => {
    const replicated = replicatedAddressesOf(config);
    const mustRunOnce = ({ id, agent, overlap, stateless }: ResourceConfig): boolean =>
      !overlap && !stateless && (replicated.has(id) || !agentMayOverlap(agent));
    return new Set(
      unitsOf(config).filter((unit) => !runsEverywhere(unit, config))
        .flatMap(({ members }) => members.filter(mustRunOnce).map(({ id }) => id)),
    );
  });

/** True for a clone that every node may run at once, in its highest role. */
export function runsEverywhere(unit: Unit, { nodes }: ClusterConfig): boolean {
  if (unit.clone === null || isUniqueClone(unit)) return false;
  const { cloneMax = Infinity, promotable, promotedMax = 1 } = unit.clone.meta;
  const runners = nodes.filter(({ witness }) => !witness).length;
  return Math.min(cloneMax, promotable ? promotedMax : Infinity) >= Math.max(2, runners);
}
