/**
 * A standby stands in for a host that has gone silent: it serves that host's virtual IPs until the
 * host returns or the planner takes over. See "Stand-ins" in src/engine/safety.md.
 */
import { getOrInsertComputed } from "../base/mod.ts";
import type { ClusterConfig } from "./config/cluster.ts";
import type { ResourceConfig } from "./config/resource_config.ts";
import { safetyPolicyOf } from "./config/safety_policy.ts";
import { resourcesNeedingProofByDefault } from "./config/stonith_enabled.ts";
import { unitsOf } from "./config/unit.ts";
import { mayDrain } from "./drain.ts";
import type { ResourceId } from "./names.ts";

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
