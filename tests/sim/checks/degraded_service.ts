/**
 * Checks that the cluster recovers although some faults are permanent. If a majority of the nodes
 * is still connected, each group must run on exactly one host within a time limit.
 */
import type { Random } from "../../../src/base/mod.ts";
import { type NodeName, unitsOf } from "../../../src/model/mod.ts";
import { type InvariantChecker, repairAllFaults, Violation } from "./invariants.ts";
import {
  guaranteesUnder,
  type PermanentFaults,
  quorateCoreOf,
} from "../faults/permanent_faults.ts";
import type { RunContext } from "../generate/unscheduled_run.ts";
import { findIncompleteGroup } from "./convergence.ts";

/**
 * The time within which all groups must run again, as a multiple of `deadtime`. The limit is higher
 * with fencing, because hb waits longer after each failed fencing attempt.
 */
const RECOVERY_LIMIT = 40;
const RECOVERY_LIMIT_WITH_FENCING = 150;

/**
 * How long all groups must run without interruption, as a multiple of `deadtime`. This is longer
 * than a failover takes.
 */
const STEADY = 4;

/**
 * How many times the check kills a resource after the cluster has settled. The resource must
 * recover each time.
 */
const DEATHS = 2;

export function checkDegradedService(
  context: RunContext,
  checker: InvariantChecker,
  lasting: PermanentFaults,
  random: Random,
): void {
  const { cluster, config } = context;
  repairAllFaults(context);
  // Let the shutdowns in progress finish, then start those daemons again.
  cluster.run(config.deadtime);
  repairAllFaults(context);
  cluster.run(config.initdead + config.deadtime);
  const core = quorateCoreOf(config, lasting);
  if (core === null || !guaranteesUnder(config, lasting).atLeastOne) return;
  for (const name of core) checker.operator.intervene(name);
  checker.endFaults();
  settle(context, core);
  for (let death = 0; death < DEATHS; death += 1) {
    const { members } = random.pick(unitsOf(config));
    const first = members[0]?.id;
    for (const host of cluster.hosts.values()) if (first) host.running.delete(first);
    cluster.note("fault", `${first} dies`);
    settle(context, core);
  }
}

function settle(context: RunContext, core: readonly NodeName[]): void {
  const { cluster, config: { deadtime, fencing } } = context;
  const limit = fencing.devices.length > 0 ? RECOVERY_LIMIT_WITH_FENCING : RECOVERY_LIMIT;
  let problem: string | null = "";
  let steady = 0;
  for (let waited = 0; waited < limit + STEADY && steady < STEADY; waited += 1) {
    cluster.run(deadtime);
    problem = findIncompleteGroup(context);
    steady = problem === null ? steady + 1 : 0;
  }
  if (steady < STEADY) {
    throw new Violation(`service not maintained: core ${core.join(" ")}, ${problem}`);
  }
}
