/** Services that pass their health check on the active node but fail it from a standby node. */
import {
  type Condition,
  conditionOf,
  type NodeName,
  type ServiceUnreachableFromStandby,
} from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";
import { isNodeUp } from "../queries.ts";

type ServiceOnNode = ServiceUnreachableFromStandby & { readonly node: NodeName };

/**
 * Returns the services that pass their health check locally but fail it from a standby node. A
 * service that has stopped since that check is omitted.
 */
export const servicesUnreachableFromStandby = (
  { nodes, units }: ClusterStatusSnapshot,
): readonly ServiceOnNode[] =>
  nodes.filter(isNodeUp)
    .flatMap(({ name, externalChecks }) =>
      externalChecks?.unreachable.map((service) => ({ ...service, node: name })) ?? []
    )
    .filter((service) =>
      units.flatMap(({ resources }) => resources).find(({ id }) => id === service.resource)?.on
        .some(({ node, state }) => node === service.node && state === "started")
    );

export const describeUnreachableService = (
  { resource, check, node, from, detail, advice }: ServiceOnNode,
): string =>
  `External health check failed: ${resource} (${check}) passes on ${node} but fails from ` +
  `${from} (${detail}), so clients may be unable to reach it. ${advice}`;

export const warnOfFailedExternalChecks = (
  snapshot: ClusterStatusSnapshot,
): readonly Condition[] =>
  servicesUnreachableFromStandby(snapshot).map((service) =>
    conditionOf("external_check_failed", describeUnreachableService(service), {
      node: service.node,
      resource: service.resource,
    })
  );
