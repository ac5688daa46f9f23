/**
 * Looks up the RESOURCE argument of a command in the cluster status, and queries its state. The
 * argument may name a resource, group, clone or cloned resource.
 */
import { isUnitFullyActiveOnNode, type NodeName, stripInstanceSuffix } from "../model/mod.ts";
import type { ResourceView, UnitView } from "../engine/node/mod.ts";
import {
  failedStopWarningText,
  possiblyActiveNodesOf,
  resourceReportsOnNode,
  type StatusDocument,
  unmanagedLabelOf,
  upNodeNames,
  withStatelessMembers,
} from "../views/status/mod.ts";

export interface ResourceOperand {
  readonly name: string;
  /**
   * The group, clone or standalone resource that has this name, or that contains the named
   * resource.
   */
  readonly unit: UnitView;
  /**
   * The resources that the name selects: all members of a group or clone, or a single resource with
   * its clone instances.
   */
  readonly resources: readonly ResourceView[];
}

/**
 * Looks up a resource, group or clone by name in the cluster status. Returns null if the name is
 * unknown. The daemon reports that error later, and lists the valid names.
 */
export function resolveResourceOperand(
  name: string,
  { snapshot }: StatusDocument,
): ResourceOperand | null {
  for (const unit of snapshot.units) {
    const whole = unit.name as string === name || unit.clone?.of as string | undefined === name;
    if (whole) return { name, unit, resources: withStatelessMembers(unit, snapshot).resources };
    const resources = unit.resources.filter(({ id }) => stripInstanceSuffix(id) === name);
    if (resources.length > 0) return { name, unit, resources };
  }
  return null;
}

/**
 * Returns the online nodes on which every resource of `target` runs, in any role. For a globally
 * unique clone, a node needs to run only one instance.
 */
export function nodesRunningResourceOperand(
  target: ResourceOperand,
  { snapshot }: StatusDocument,
): readonly NodeName[] {
  const { unit: { clone }, resources } = target;
  const groups = clone?.unique === true ? resources.map((resource) => [resource]) : [resources];
  return possiblyActiveNodesOf(target, snapshot).filter((node) =>
    groups.some((group) => isUnitFullyActiveOnNode(resourceReportsOnNode(group, node), false))
  );
}

/** Describes the first failed stop among the resources, or returns null if there is none. */
export function describeFailedStop(
  { resources }: Pick<ResourceOperand, "resources">,
  snapshot: StatusDocument["snapshot"],
): string | null {
  const up = upNodeNames(snapshot);
  const [stuck] = resources.flatMap(({ id, on }) =>
    on.filter(({ state, busy }) => state === "stopFailed" && busy === null)
      .map((here) => failedStopWarningText(id, here, up.has(here.node)))
  );
  return stuck ?? null;
}

/** Lists the operations in progress on the resources, e.g. `start of nginx on n1`. */
export function describeOperationsInProgress(
  resources: readonly ResourceView[],
  { snapshot }: StatusDocument,
): readonly string[] {
  const up = upNodeNames(snapshot);
  return resources.flatMap(({ id, on }) =>
    on.flatMap(({ node, busy }) =>
      up.has(node) && busy !== null ? `${busy} of ${id} on ${node}` : []
    )
  );
}

/**
 * Explains why the target is unmanaged or in maintenance, with the command that ends this. Returns
 * null if it is managed.
 */
export function explainWhyUnmanaged(
  target: ResourceOperand,
  { snapshot }: StatusDocument,
): string | null {
  const places = possiblyActiveNodesOf(target, snapshot);
  const unmanagedLabel = unmanagedLabelOf(target.resources[0] ?? target.unit, places, snapshot);
  if (unmanagedLabel === null) return null;
  if (unmanagedLabel === "unmanaged") return `it is not managed (hb manage ${target.name})`;
  if (snapshot.maintenance) return "the cluster is in maintenance (hb maintenance off)";
  const node = snapshot.nodes.find(({ name, maintenance }) => maintenance && places.includes(name));
  return node === undefined
    ? "cluster.toml puts it in maintenance mode"
    : `${node.name} is in maintenance (hb maintenance off ${node.name})`;
}

/**
 * Lists the target's resources as a suffix, e.g. ` (vip, nginx)`. Returns an empty string if the
 * target is a single resource.
 */
export function formatResourceListSuffix({ name, resources }: ResourceOperand): string {
  const ids = [...new Set(resources.map(({ id }) => stripInstanceSuffix(id)))];
  return ids.length === 1 && ids[0] === name ? "" : ` (${ids.join(", ")})`;
}

/** The warning about a disk of these resources that a stop has failed to free. */
export const findBusyDisk = (
  resources: readonly ResourceView[],
  { snapshot }: StatusDocument,
): string | undefined =>
  snapshot.conditions?.find(({ code, resource }) =>
    code === "disk_busy" && resources.some(({ id }) => id === resource)
  )?.text;
