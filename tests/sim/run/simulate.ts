/**
 * Runs the simulation for one random seed. It first injects faults and checks safety, then stops
 * the faults and checks that the cluster recovers.
 */
import type { SimulatedCluster } from "../cluster/cluster.ts";
import { InvariantChecker } from "../checks/invariants.ts";
import { checkRecovery } from "../checks/recovery.ts";
import type { Millis } from "../../../src/model/mod.ts";
import type { CoverageCounts } from "../checks/coverage.ts";
import { injectRandomFault } from "../faults/random_faults.ts";
import { SCHEDULED_LOADS, type SimulatorLoad, type UnscheduledLoad } from "../generate/config.ts";
import { repeatFaultsFor } from "../generate/stress.ts";
import { executeRun } from "./execute.ts";
import { catchViolation, type SimulationResult } from "./result.ts";
import { generateUnscheduledRun } from "../generate/unscheduled_run.ts";
import { generateRun } from "../generate/by_load.ts";
import { formatTraceEntry } from "../cluster/trace.ts";

const FAULTS_PER_RUN = 30;

export interface SimulateOptions {
  readonly logging?: boolean;
  /**
   * If set, the simulation repeats its faults for about this much simulated time. It is ignored
   * unless the workload generates all its faults before the run starts.
   */
  readonly length?: Millis;
  /**
   * Counts the rare situations that occur in the simulation. It is ignored unless the workload
   * generates all its faults before the run starts.
   */
  readonly coverage?: CoverageCounts;
  readonly afterStep?: SimulatedCluster["afterStep"];
}

/** @throws {RefusedConfig} if hb refuses the configuration that the seed generates. */
export function simulateSeed(
  seed: number,
  load: SimulatorLoad,
  { logging = false, length = 0, coverage, afterStep = () => {} }: SimulateOptions = {},
): SimulationResult {
  const named = SCHEDULED_LOADS.find((each) => each === load);
  if (named === undefined) {
    return executeUnscheduledRun(seed, load as UnscheduledLoad, logging, afterStep);
  }
  const spec = generateRun(named, seed);
  return executeRun(length > 0 ? repeatFaultsFor(spec, length) : spec, {
    logging,
    afterStep,
    ...coverage === undefined ? {} : { coverage },
  });
}

function executeUnscheduledRun(
  seed: number,
  load: UnscheduledLoad,
  logging: boolean,
  afterStep: SimulatedCluster["afterStep"],
): SimulationResult {
  const run = generateUnscheduledRun(seed, load);
  const { cluster, config, random, summary } = run;
  cluster.logging = logging;
  const checker = new InvariantChecker(run);
  cluster.afterStep = (name, daemon) => {
    checker.afterStep(name, daemon);
    afterStep(name, daemon);
  };
  cluster.onAgent = (name, operation, outcome) => checker.onAgent(name, operation, outcome);
  const violation = catchViolation(() => {
    for (const name of cluster.names) {
      cluster.start(name);
      cluster.run(random.between(0, config.deadtime));
    }
    for (let fault = 0; fault < FAULTS_PER_RUN; fault += 1) {
      cluster.run(random.between(0, config.deadtime * random.pick([0.1, 1, 4])));
      injectRandomFault(run);
    }
    checkRecovery(run, checker);
  });
  return {
    summary,
    events: cluster.events,
    seconds: cluster.now / 1000,
    violation,
    log: cluster.log.map(formatTraceEntry),
  };
}
