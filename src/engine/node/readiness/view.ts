/**
 * Each node checks in advance whether it could start each resource. This file builds the status
 * section that lists the failed and inconclusive checks.
 */
import type { NodeStateWithoutDcOrders } from "../../coordinator/mod.ts";
import {
  type NodeName,
  type Observations,
  type ResourceId,
  type StandbyReadinessReport,
  type UnitName,
  VIP_CONNECTIVITY_LOSS_TEXTS,
  virtualIpConnectivityOf,
} from "../../../model/mod.ts";
import type { ActiveConfigWithRuntimeState } from "../../reconfiguration/mod.ts";
import { differencesOf, type NodeDifferences } from "./differences.ts";
import { resourcesExcludedFromNode } from "./exclusions.ts";

export interface ResourceNotVerifiedStartable {
  readonly unit: UnitName;
  readonly resource: ResourceId;
  readonly reason: string;
}

export interface ResourceStartReadinessStatus extends NodeDifferences {
  /**
   * False until the node has verified that it could start the resources of its active
   * configuration.
   */
  readonly verified: boolean;
  /** The host's new name, if it has changed. */
  readonly renamedTo?: string;
  readonly failed: readonly ResourceNotVerifiedStartable[];
  readonly inconclusive: readonly ResourceNotVerifiedStartable[];
  /**
   * The resources, groups and clones that are disabled, or banned from this node. The status does
   * not list the problems that would prevent them from starting here.
   */
  readonly excluded: readonly UnitName[];
}

/**
 * Builds the status section that shows which resources a node could not start.
 *
 * @param now seconds since 1970.
 * @param observed adds the differences between the nodes, which only the status shows.
 */
export function buildStartReadinessStatus(
  node: Pick<NodeStateWithoutDcOrders, "name" | "attributes" | "readiness" | "standing">,
  view: ActiveConfigWithRuntimeState,
  now: number,
  observed: ReadonlyMap<NodeName, Observations> = new Map(),
): { readonly readiness?: ResourceStartReadinessStatus } {
  if (node.readiness === undefined || node.standing === "witness") return {};
  const excluded = resourcesExcludedFromNode(node, view, now);
  const entries = (
    reasons: StandbyReadinessReport["failed"],
  ): readonly ResourceNotVerifiedStartable[] =>
    view.units.flatMap(({ name: unit, members }) =>
      members.flatMap(({ id: resource }) => {
        const reason = reasons[resource];
        return reason === undefined || excluded.has(resource) ? [] : [{ unit, resource, reason }];
      })
    );
  // A virtual IP whose network interface is disconnected is listed as inconclusive, not as failed.
  // The scheduler already takes the interface's state into account.
  const disconnected = Object.fromEntries(view.config.resources.flatMap(({ id }) => {
    const connectivity = virtualIpConnectivityOf(id, node.attributes);
    return connectivity === "full"
      ? []
      : [[id, `its network interface ${VIP_CONNECTIVITY_LOSS_TEXTS[connectivity]}`]];
  }));
  return {
    readiness: {
      verified: node.readiness.state === "current",
      ...node.readiness.renamedTo && { renamedTo: node.readiness.renamedTo },
      failed: entries(node.readiness.failed),
      inconclusive: entries({ ...disconnected, ...node.readiness.inconclusive }),
      excluded: view.units.filter(({ members }) => members.every(({ id }) => excluded.has(id)))
        .map(({ name }) => name),
      ...differencesOf(node.name, observed),
    },
  };
}
