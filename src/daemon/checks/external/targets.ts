/** Finds the node that currently runs a service that is checked through a virtual IP. */
import type { ServiceToHealthCheckViaVip } from "../../../config/mod.ts";
import { isStartedAndNotStopping, type NodeName, type ResourceId } from "../../../model/mod.ts";
import type { ResourceView } from "../../../engine/node/mod.ts";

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
