/**
 * Generates the cluster and network for the simulator workloads named `groups` and `mixture`. Their
 * faults are not generated in advance: `injectRandomFault` chooses them during the simulation.
 */
import { Random } from "../../../src/base/mod.ts";
import type { ClusterConfig } from "../../../src/model/mod.ts";
import { SimulatedCluster } from "../cluster/cluster.ts";
import { generateConfig, type SimulatorLoad, type UnscheduledLoad } from "./config.ts";
import { slowestStopFor } from "./stop_time.ts";

/**
 * Selects the faults that a simulation run injects at random:
 * - `crashes`: host crashes and commands.
 * - `cuts`: the same, plus one-way and two-way link failures.
 * - `stalls`: host crashes and commands, plus daemons that are killed or stopped for any duration.
 */
export type FaultMix = "crashes" | "cuts" | "stalls";

/** The simulated cluster, with the expected results against which the simulator checks it. */
export interface RunContext {
  readonly load: SimulatorLoad;
  readonly config: ClusterConfig;
  /**
   * The configuration that must be active on all nodes at the end of the run. Null if the run never
   * changes the configuration.
   */
  readonly last: ClusterConfig | null;
  readonly cluster: SimulatedCluster;
  /** True if a split brain counts as a violation in this run. */
  readonly strict: boolean;
}

export interface UnscheduledRun extends RunContext {
  readonly seed: number;
  readonly profile: FaultMix;
  readonly random: Random;
  readonly summary: string;
}

export function generateUnscheduledRun(seed: number, load: UnscheduledLoad): UnscheduledRun {
  const random = new Random(seed);
  const nodes = random.pick([2, 2, 3, 3, 4, 5]);
  const profile = random.pick(["crashes", "cuts", "stalls"] as const);
  const units = random.between(1, 5);
  const keepalive = random.pick([50, 100, 200]);
  const deadtime = keepalive * 10;
  const failback = random.chance(0.3);
  const config = generateConfig(random, { nodes, units, keepalive, deadtime, failback }, load);
  const slowest = random.pick([1, 5, keepalive / 4]);
  const loss = random.pick([0, 0.01, 0.05]);
  const networkConditions = { loss, doubling: 0.02, slowest };
  // Keep the simulated stops fast. After a loss of quorum, a node has only a quarter of deadtime to
  // stop all its resources.
  const agentProfile = {
    slowestStart: random.pick([20, 300]),
    slowestStop: slowestStopFor(config, deadtime / 20),
    startFails: random.pick([0, 0, 0.1]),
    ...load === "groups" ? {} : { scores: [5, 10, 100] },
  };
  const cluster = new SimulatedCluster(config, random.fork(), networkConditions, agentProfile);
  // After a loss of quorum, only the policies "stop" and "demote" prevent a split brain.
  const preventsSplitBrain = config.noQuorum === "stop" || config.noQuorum === "demote";
  const strict = profile === "crashes" || (profile === "cuts" && nodes > 2 && preventsSplitBrain);
  const summary =
    `seed ${seed} ${load}: ${nodes} nodes, ${units} units, ${profile}, keepalive ${keepalive}, ` +
    `loss ${loss}, delay ${slowest}, start ≤ ${agentProfile.slowestStart}, start fails ${agentProfile.startFails}, ` +
    `auto_failback ${failback}${strict ? ", strict" : ""}`;
  return { seed, load, profile, config, last: null, cluster, random, strict, summary };
}
