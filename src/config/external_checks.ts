/** Finds the health checks that connect to a virtual IP, and that another node can therefore run. */
import { getOrInsertComputed } from "../base/mod.ts";
import {
  type CHECK_KINDS,
  checkKindOf,
  type ClusterConfig,
  type HealthCheck,
  type HealthCheckEndpoint,
  healthCheckEndpoint,
  type NodeName,
  type ResourceId,
  resourcesNeedingProofByDefault,
  safetyPolicyOf,
  singleInstanceResources,
} from "../model/mod.ts";
import { ipAddressesAddedByResource } from "./check/addresses.ts";

export interface ServiceToHealthCheckViaVip {
  readonly resource: ResourceId;
  readonly vip: ResourceId;
  readonly check: HealthCheck;
  readonly endpoint: HealthCheckEndpoint;
}

/**
 * Returns the services that this node checks through their virtual IPs. A witness checks none,
 * because it may be outside the clients' network.
 */
export function servicesToHealthCheckViaVip(
  { nodes, resources }: ClusterConfig,
  self: NodeName,
): readonly ServiceToHealthCheckViaVip[] {
  if (nodes.some(({ name, witness }) => name === self && witness)) return [];
  const owners = new Map(
    resources.flatMap((one, index) =>
      ipAddressesAddedByResource(one, index).map(({ address }) => [address, one.id] as const)
    ),
  );
  return resources.flatMap(({ id: resource, check }) => {
    const endpoint = check && healthCheckEndpoint(check);
    const vip = endpoint && owners.get(endpoint.host);
    return check && endpoint && vip ? [{ resource, vip, check, endpoint }] : [];
  });
}

/** The kernel of a frozen host still accepts a TCP connection. */
const SHOWS_LIFE: Readonly<Record<typeof CHECK_KINDS[number], boolean>> = {
  http: true,
  dns: true,
  smtp: true,
  tcp: false,
  command: false,
};
/** The checks also run during every failover, which they must not slow. */
const MAX_ADDRESSES = 64;

type ServicesByAddress = ReadonlyMap<ResourceId, readonly ServiceToHealthCheckViaVip[]>;

const SERVICES = new WeakMap<ClusterConfig, ServicesByAddress>();

/** The services whose answer holds back the takeover of their virtual IP. */
export const holdingServicesOf = (config: ClusterConfig, self: NodeName): ServicesByAddress =>
  getOrInsertComputed(SERVICES, config, () => {
    const hasRule = safetyPolicyOf(config).hasAddressHold &&
      config.nodes.every(({ witness }) => !witness);
    if (!hasRule) return new Map();
    const single = singleInstanceResources(config, self);
    const tied = resourcesNeedingProofByDefault(config);
    const services = servicesToHealthCheckViaVip(config, self).filter(({ vip, check }) =>
      single.has(vip) && !tied.has(vip) && SHOWS_LIFE[checkKindOf(check)]
    );
    return new Map([...Map.groupBy(services, ({ vip }) => vip)].slice(0, MAX_ADDRESSES));
  });
