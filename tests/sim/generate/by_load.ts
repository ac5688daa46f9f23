/** Selects the run generator for each simulator workload. */
import { generateAddressRemovalRun } from "../faults/address_removals.ts";
import { Random } from "../../../src/base/mod.ts";
import { generateReceiveLossRun } from "../faults/receive_loss.ts";
import { generateAdministrationRun } from "./administration.ts";
import { generateConfigChangeRun } from "./config_changes.ts";
import type { ScheduledLoad } from "./config.ts";
import { generateDisturbanceRun } from "./disturbances.ts";
import { generateHarshRun, generateLargeClusterRun } from "./stress.ts";
import { generatePermanentFaultRun } from "./permanent_failures.ts";
import { generateGenerationFaultRun } from "./generation_faults.ts";
import { withOverlaps } from "./mixture.ts";
import { generateMtuRun } from "./mtu.ts";
import { generateStopOrderRun } from "./orders.ts";
import { generateOutageRun, generateRestartRun } from "./outages.ts";
import { generateRecoveryRun } from "./recoveries.ts";
import { withStateless } from "./stateless.ts";
import { generateTransactionRun } from "./transactions.ts";
import { withUnreadyNodes } from "./unready.ts";
import { generateFocusedRun } from "./focused.ts";
import { generateFrozenServiceRun } from "../faults/frozen_services.ts";
import { generateWorldRun, type RunSpec } from "./run_spec.ts";

/**
 * Generates the simulation run for a workload and a seed. Throws if hb rejects the generated
 * configuration.
 */
export function generateRun(load: ScheduledLoad, seed: number): RunSpec {
  switch (load) {
    case "world":
      return withStateless(generateWorldRun(seed));
    case "lasting":
      return generatePermanentFaultRun(seed);
    case "replays":
    case "astray":
    case "wipes":
    case "reverts":
    case "twins":
    case "sleeps":
      return generateGenerationFaultRun(seed, load);
    case "deaf":
      return generateReceiveLossRun(seed);
    case "harsh":
      return withStateless(generateHarshRun(seed));
    case "many":
      return generateLargeClusterRun(seed);
    case "changes":
      return generateConfigChangeRun(seed);
    case "cuts":
    case "late":
    case "busy":
    case "fencing":
    case "arbiter":
      return generateFocusedRun(seed, load);
    case "orders":
      return generateStopOrderRun(seed);
    case "administration":
      return generateAdministrationRun(seed);
    case "transactions":
      return generateTransactionRun(seed);
    case "unready":
      return withUnreadyNodes(generateRun(seed % 2 === 0 ? "world" : "late", seed));
    case "outages":
      return generateOutageRun(seed);
    case "restarts":
      return generateRestartRun(seed);
    case "disturbances":
      return generateDisturbanceRun(seed);
    case "unexpiring":
      return withoutFailureTimeout(seed);
    case "frozen":
      return withStateless(generateFrozenServiceRun(seed));
    case "removals":
      return generateAddressRemovalRun(seed);
    case "mtu":
      return generateMtuRun(seed);
    case "versions":
      return inTwoVersions(seed);
    case "recoveries":
      return generateRecoveryRun(seed);
    case "overlaps":
      return withOverlapping(seed);
  }
}

/**
 * The simulator workloads that are also run on a cluster with two different hb versions. They were
 * chosen because they restart daemons and break links.
 */
const BETWEEN_VERSIONS = ["world", "lasting", "replays", "astray", "wipes", "harsh"] as const;

function inTwoVersions(seed: number): RunSpec {
  const load = BETWEEN_VERSIONS[seed % BETWEEN_VERSIONS.length] ?? "world";
  const spec = generateRun(load, seed);
  return { ...spec, load: "versions", hardware: { ...spec.hardware, versions: seed } };
}

/**
 * Generates a simulation run in which most groups and standalone resources may run on two nodes
 * during a move. It is based on the simulator's `world` workload.
 */
function withOverlapping(seed: number): RunSpec {
  const spec = generateWorldRun(seed);
  const { config } = spec;
  const untied = { orders: [], orderSets: [], colocations: [], colocationSets: [] };
  const options = { ...config.options, placementStrategy: "default" as const };
  const drawn = withOverlaps({ ...config, ...untied, options }, new Random(seed), OFTEN);
  return { ...spec, load: "overlaps", config: drawn };
}

function withoutFailureTimeout(seed: number): RunSpec {
  const spec = seed % 3 === 0 ? generateFrozenServiceRun(seed) : generateWorldRun(seed);
  const resources = spec.config.resources.map((one) => ({ ...one, failureTimeout: 0 }));
  return { ...spec, load: "unexpiring", config: { ...spec.config, resources } };
}

const OFTEN = ["address", "overlap", "overlap"] as const;
