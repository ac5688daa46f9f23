/** Warns of virtual IPs whose prefix is wider than the subnet of a node. */
import { describeWidePrefix } from "../../../config/mod.ts";
import { type Condition, conditionOf } from "../../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../../engine/node/mod.ts";

/** Returns one condition for each resource, because one command corrects it for all nodes. */
export function warnOfWidePrefixes({ nodes }: ClusterStatusSnapshot): readonly Condition[] {
  // The narrowest subnet comes first, because its prefix is harmless on every node.
  const found = nodes
    .flatMap(({ name, readiness }) =>
      (readiness?.widePrefixes ?? []).map((wide) => ({ name, wide }))
    )
    .toSorted((one, other) => other.wide.hostPrefix - one.wide.hostPrefix);
  return found
    .filter(({ wide }, at) => found.findIndex((one) => one.wide.resource === wide.resource) === at)
    .map(({ name, wide }) =>
      conditionOf("vip_prefix_too_wide", describeWidePrefix(wide, name), {
        resource: wide.resource,
      })
    );
}
