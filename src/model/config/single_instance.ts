/** Selects the resources that hb checks for strays. */
import { type ClusterConfig, isWitness } from "./cluster.ts";
import type { NodeName, ResourceId } from "../names.ts";
import { unitsOf } from "./unit.ts";

/** The resources that can have strays on a node. A clone may run anywhere, and a witness runs nothing. */
export const singleInstanceResources = (
  config: ClusterConfig,
  node: NodeName,
): ReadonlySet<ResourceId> =>
  new Set(
    isWitness(config, node) ? [] : unitsOf(config).filter(({ clone }) => clone === null)
      .flatMap(({ members }) => members.map(({ id }) => id)),
  );
