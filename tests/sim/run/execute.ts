/** Executes a `RunSpec`: injects its faults, repairs them, and checks that the cluster recovers. */
import { Random } from "../../../src/base/mod.ts";
import { instantAfter, type NodeName } from "../../../src/model/mod.ts";
import { BanChecker } from "../checks/bans.ts";
import { InvariantChecker, repairAllFaults } from "../checks/invariants.ts";
import { AvailabilityChecker } from "../checks/clients.ts";
import { SimulatedCluster } from "../cluster/cluster.ts";
import { checkRecovery } from "../checks/recovery.ts";
import { staysOneCluster } from "../generate/config_files.ts";
import { HarmChecker } from "../checks/harm.ts";
import { ProportionChecker } from "../checks/proportion_checker.ts";
import { CALM } from "../generate/disturbances.ts";
import { injectPermanentFaults } from "../faults/permanent_faults.ts";
import { type CoverageCounts, CoverageObserver } from "../checks/coverage.ts";
import type { RunContext } from "../generate/unscheduled_run.ts";
import { catchViolation, type SimulationResult } from "./result.ts";
import { forbidsSplitBrain, type RunSpec, summarizeRun } from "../generate/run_spec.ts";
import { checkDegradedService } from "../checks/degraded_service.ts";
import { injectFault } from "../faults/inject.ts";
import { formatTraceEntry } from "../cluster/trace.ts";

export interface ExecutionOptions {
  /** If true, the run records a trace. */
  readonly logging?: boolean;
  /** If true, the run ends after the faults, without the recovery check. */
  readonly short?: boolean;
  /** Collects how often the run reaches each rare situation. */
  readonly coverage?: CoverageCounts;
  readonly afterStep?: SimulatedCluster["afterStep"];
}

export function executeRun(
  spec: RunSpec,
  { logging = false, short = false, coverage, afterStep }: ExecutionOptions = {},
): SimulationResult {
  const {
    seed,
    config,
    networkConditions,
    agentProfile,
    hardware,
    starts,
    faults,
    permanentFaults,
  } = spec;
  const { files } = spec;
  const cluster = new SimulatedCluster(
    config,
    new Random(seed),
    networkConditions,
    agentProfile,
    hardware,
    files,
  );
  cluster.logging = logging;
  if (faults.some(({ fault }) => fault.kind === "replay")) cluster.transport.startRecording();
  cluster.recordsInputs = faults.some(({ fault }) => fault.kind === "revert");
  const last = files?.at(-1) ?? null;
  const context: RunContext = {
    load: "world",
    config,
    last,
    cluster,
    strict: forbidsSplitBrain(spec),
  };
  const checker = new InvariantChecker(context);
  const observer = coverage === undefined ? null : new CoverageObserver(cluster, coverage);
  const bans = new BanChecker(cluster);
  const harm = new HarmChecker(cluster, spec);
  const clients = spec.clients && new AvailabilityChecker(cluster, spec.clients);
  const proportion = spec.load === "disturbances" ? new ProportionChecker(cluster) : null;
  const { onEffect } = cluster;
  cluster.onEffect = (name, effect) => {
    onEffect(name, effect);
    proportion?.onEffect(name, effect);
    harm.onEffect(name, effect);
  };
  cluster.onWatchdog = (name) => harm.onSelfFence(name, "its watchdog expired");
  cluster.onLoss = (name, id) => harm.onLoss(name, id);
  cluster.afterStep = (name, daemon) => {
    harm.afterStep();
    checker.afterStep(name, daemon);
    observer?.afterStep(name);
    afterStep?.(name, daemon);
  };
  cluster.onAgent = (name, operation, outcome) => {
    checker.onAgent(name, operation, outcome);
    if (outcome === null) proportion?.onAgent(name, operation);
    harm.onAgent(name, operation, outcome);
    clients?.onAgent(name, operation, outcome);
    if (operation.action === "start" && outcome === null) {
      bans.checkStart(name, operation.resource.id);
    }
    observer?.onAgent(name, operation, outcome === null);
  };
  const violation = catchViolation(() => {
    for (const name of cluster.names) {
      cluster.at(atStart(cluster, starts, name), () => cluster.start(name));
    }
    const begin = cluster.now;
    if (permanentFaults !== undefined) {
      cluster.at(
        instantAfter(begin, permanentFaults.at),
        () => injectPermanentFaults(cluster, permanentFaults),
      );
    }
    for (const { at, fault } of faults) {
      cluster.run(begin + at - cluster.now);
      proportion?.onFault(fault);
      harm.onFault(fault);
      if (!bans.submit(fault)) injectFault(cluster, fault);
    }
    const end = Math.max(endOf(faults) + config.deadtime * 2, spec.clients?.until ?? 0);
    cluster.run(begin + end - cluster.now);
    if (proportion !== null) {
      const fault = faults.at(-1)?.fault;
      cluster.run(CALM + (fault && "for" in fault ? fault.for : 0));
      proportion.end();
    }
    harm.end();
    if (spec.load === "transactions") {
      repairAllFaults(context);
      cluster.admin.verify();
    }
    // Skip the recovery check if the faults may have created two separate clusters, because only an
    // administrator can merge them.
    if (short || !staysOneCluster(spec)) return;
    if (permanentFaults === undefined) checkRecovery(context, checker);
    else checkDegradedService(context, checker, permanentFaults, new Random(seed));
    bans.checkOutcome();
  });
  return {
    summary: summarizeRun(spec),
    events: cluster.events,
    seconds: cluster.now / 1000,
    violation,
    log: cluster.log.map(formatTraceEntry),
  };
}

/**
 * Returns the time of the last fault. For most faults, this uses the start time. It uses the end
 * time for a snapshot rollback, a cloned host, and a node that receives no heartbeats.
 */
const endOf = (faults: RunSpec["faults"]): number =>
  Math.max(
    0,
    ...faults.map(({ at, fault }) => {
      const lasts = fault.kind === "revert" || fault.kind === "twin" || fault.kind === "deaf";
      return at + (lasts ? fault.for : 0);
    }),
  );

const atStart = (
  { now }: SimulatedCluster,
  starts: RunSpec["starts"],
  name: NodeName,
): SimulatedCluster["now"] => (now + (starts[name] ?? 0)) as SimulatedCluster["now"];
