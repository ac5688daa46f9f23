/** Selects the resources whose data the nodes compare (`model/state/served_data.ts`). */
import { getOrInsertComputed } from "../../base/mod.ts";
import { FILE_SYSTEM_AGENT, isServiceAgent, isStorageAgent } from "./agent_ref.ts";
import type { ClusterConfig } from "./cluster.ts";
import { mountPointOf } from "./mount_point.ts";
import type { ResourceConfig } from "./resource_config.ts";
import { resourcesThatMustRunOnce } from "./run_once.ts";
import { unitsOf } from "./unit.ts";

const COMPARED = new WeakMap<ClusterConfig, readonly ResourceConfig[]>();

/** The services and the file systems that must run once. A replica has its own data. */
export const resourcesWithComparedData = (config: ClusterConfig): readonly ResourceConfig[] =>
  getOrInsertComputed(
    COMPARED,
    config,
    () =>
      unitsOf(config).filter((unit) => unit.clone === null)
        .flatMap(({ members }) => members)
        .filter(({ id, agent }) =>
          resourcesThatMustRunOnce(config).has(id) &&
          (isServiceAgent(agent) || FILE_SYSTEM_AGENT.test(agent.type))
        ),
  );

export const mountPointsOf = (resources: readonly ResourceConfig[]): readonly string[] =>
  resources.filter(({ agent }) => isStorageAgent(agent))
    .flatMap((one) => mountPointOf(one)?.replace(/(?<=.)\/+$/, "") ?? []);
