/**
 * A standby stands in for a host that has gone silent: it serves that host's virtual IPs until the
 * host returns or the planner takes over. See "Stand-ins" in docs/internals/safety.md.
 */
import * as v from "valibot";
import { getOrInsertComputed } from "../base/mod.ts";
import type { ClusterConfig } from "./config/cluster.ts";
import type { ResourceConfig } from "./config/resource_config.ts";
import { safetyPolicyOf } from "./config/safety_policy.ts";
import { resourcesNeedingProofByDefault } from "./config/stonith_enabled.ts";
import { unitsOf } from "./config/unit.ts";
import { mayDrain } from "./drain.ts";
import type { NodeName, ResourceId } from "./names.ts";
import { brandedNameSchema, type Infer, LENGTH_LIMITED_NAME_SCHEMA } from "./schema.ts";

/** The holder of `resources` names the only node that may stand in for it. */
export const STAND_IN_OFFER_SCHEMA = v.object({
  node: brandedNameSchema<NodeName>(),
  resources: v.array(brandedNameSchema<ResourceId>()),
  /** The holder's own addresses on the networks of these virtual IPs. */
  hops: v.array(LENGTH_LIMITED_NAME_SCHEMA),
});
export interface StandInOffer extends Infer<typeof STAND_IN_OFFER_SCHEMA> {}

const ELIGIBLE = new WeakMap<ClusterConfig, ReadonlyMap<ResourceId, ResourceConfig>>();

/** The virtual IPs that can drain, and for which a second holder breaks no guarantee. */
export const standInResourcesOf = (
  config: ClusterConfig,
): ReadonlyMap<ResourceId, ResourceConfig> =>
  getOrInsertComputed(ELIGIBLE, config, () => {
    const draining = unitsOf(config).flatMap(({ clone, members }) =>
      clone === null
        ? members.filter((one) => mayDrain(one) && one.params["conflict"] !== "refuse")
        : []
    );
    if (draining.length === 0 || safetyPolicyOf(config).fences) return new Map();
    const tied = resourcesNeedingProofByDefault(config);
    return new Map(draining.filter(({ id }) => !tied.has(id)).map((one) => [one.id, one]));
  });
