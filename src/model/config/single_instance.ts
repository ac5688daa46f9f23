/**
 * Lists the resources that must run on only one node. hb checks whether any of them also runs
 * outside of its control.
 */
import { type ClusterConfig, isWitness } from "./cluster.ts";
import type { NodeName, ResourceId } from "../names.ts";
import { unitsOf } from "./unit.ts";

/**
 * Returns the resources that must run on at most one node, that is, all except clones. Returns none
 * for a witness, which runs nothing.
 */
export const singleInstanceResources = (
  config: ClusterConfig,
  node: NodeName,
): ReadonlySet<ResourceId> =>
  new Set(
    isWitness(config, node) ? [] : unitsOf(config).filter(({ clone }) => clone === null)
      .flatMap(({ members }) => members.map(({ id }) => id)),
  );
