/**
 * Generates planner inputs from the simulator's random configurations, with some resources already
 * running.
 */
import { resourceInstancesOf } from "../../../../src/engine/executor/mod.ts";
import { parseConfig } from "../../../../src/config/mod.ts";
import { Random } from "../../../../src/base/mod.ts";
import { type ClusterNodeState, type ResourceReport, unitsOf } from "../../../../src/model/mod.ts";
import type { ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { generateMixtureToml, withOverlaps } from "../../../sim/generate/mixture.ts";
import { STOPPED } from "./schedule_scenario.ts";
import { DEFAULT_CLUSTER_STATE, DEFAULT_NODE } from "./default_cluster_state.ts";

const STARTED: ResourceReport = { ...STOPPED, state: "started", definition: "new" };

/**
 * Generates a random planner input from the seed. Returns null if hb rejects the generated
 * configuration, which happens if a resource has no node to run on.
 */
export function randomCluster(seed: number): ScheduleInput | null {
  const random = new Random(seed);
  const shape = {
    nodes: random.between(2, 4),
    units: random.between(2, 6),
    keepalive: 100,
    deadtime: 1000,
    failback: random.chance(0.3),
  };
  const names = Array.from({ length: shape.nodes }, (_, index) => `n${index + 1}`);
  const { config: read } = parseConfig(
    generateMixtureToml(random, shape, names).join("\n"),
    "drawn.toml",
  );
  if (read === null) return null;
  const config = seed % 3 === 0
    ? withOverlaps(read, random, ["address", "overlap", "plain"])
    : read;
  const units = unitsOf(config);
  const instances = resourceInstancesOf(config);
  const lone = new Set(
    units.flatMap(({ clone, members }) => clone ? [] : members).map(({ id }) => id),
  );
  const taken = new Set<string>();
  const isEmpty = random.chance(0.4);
  const nodes = config.nodes.map(({ name, attributes }): ClusterNodeState => {
    const isIdle = isEmpty || random.chance(0.4);
    const resources = instances.map(([{ id }, clone]) => {
      const isUnique = clone?.unique ?? lone.has(id);
      if (isIdle || taken.has(id) || random.chance(0.5)) return [id, STOPPED] as const;
      if (isUnique) taken.add(id);
      const promoted = clone?.promoted !== undefined && clone.promoted !== null &&
        random.chance(0.4);
      return [id, { ...STARTED, promoted }] as const;
    });
    const scores = instances.flatMap(([{ id }, clone]) =>
      clone?.promoted && random.chance(0.7)
        ? [[`master-${id}`, random.pick(["5", "100", "-1"])] as const]
        : []
    );
    return {
      ...DEFAULT_NODE,
      name,
      standing: random.pick(["online", "online", "online", "standby"]),
      resources: Object.fromEntries(resources),
      attributes: { ...attributes, ...Object.fromEntries(scores) },
    };
  });
  const definitions = Object.fromEntries(instances.map(([{ id }]) => [id, "new"]));
  return { ...DEFAULT_CLUSTER_STATE, config, units, nodes, definitions };
}
