/**
 * Finds the health checks that connect to a virtual IP, and the node that currently runs each
 * checked service.
 */
import { ipAddressesAddedByResource } from "../../../config/mod.ts";
import {
  type ClusterConfig,
  type HealthCheck,
  type HealthCheckEndpoint,
  healthCheckEndpoint,
  isStartedAndNotStopping,
  type NodeName,
  type ResourceId,
} from "../../../model/mod.ts";
import type { ResourceView } from "../../../engine/node/mod.ts";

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

/**
 * Returns the node that runs both the service and its virtual IP, or null if there is none. Also
 * returns null if the virtual IP runs on several nodes or the service is in maintenance mode.
 */
export function nodeRunningServiceAndVip(
  { resource, vip }: ServiceToHealthCheckViaVip,
  views: ReadonlyMap<ResourceId, ResourceView>,
): NodeName | null {
  const service = views.get(resource);
  const [active, other] = views.get(vip)?.on.filter(isStartedAndNotStopping) ?? [];
  if (service === undefined || service.maintenance || active === undefined || other) return null;
  return service.on.some((here) => here.node === active.node && isStartedAndNotStopping(here))
    ? active.node
    : null;
}
