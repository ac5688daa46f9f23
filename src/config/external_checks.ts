/** Finds the health checks that connect to a virtual IP, and that another node can therefore run. */
import {
  type ClusterConfig,
  type HealthCheck,
  type HealthCheckEndpoint,
  healthCheckEndpoint,
  type NodeName,
  type ResourceId,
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
