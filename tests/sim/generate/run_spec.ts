/**
 * The full description of a run, generated from a seed: the cluster, the network, the hosts and the
 * fault schedule.
 */
import { guaranteesOfWaiting } from "../../../src/config/mod.ts";
import { Random } from "../../../src/base/mod.ts";
import type { ClusterConfig, Millis, NodeName } from "../../../src/model/mod.ts";
import type { ClientExpectation } from "../checks/clients.ts";
import type { HardwareProfile } from "../cluster/cluster.ts";
import { parseConfigLines } from "./config.ts";
import { generateFaultSchedule } from "./fault_schedule.ts";
import type { ScheduledLoad } from "./config.ts";
import { generateMixtureToml } from "./mixture.ts";
import { generateSafeguards } from "./safeguards.ts";
import { describeFault, guaranteeRowsOf, type ScheduledFault } from "../faults/fault.ts";
import { describeQuorumConfig, staysOneCluster } from "./config_files.ts";
import {
  describePermanentFaults,
  guaranteesUnder,
  type PermanentFaults,
} from "../faults/permanent_faults.ts";
import type { NetworkConditions } from "../cluster/network.ts";
import { slowestStopFor } from "./stop_time.ts";
import type { AgentProfile } from "../cluster/host.ts";

export interface RunSpec {
  /** The simulator workload that generated this run. */
  readonly load: ScheduledLoad;
  readonly seed: number;
  /**
   * The cluster configuration. If the run uses several versions of cluster.toml, this field merges
   * them. It then has the hosts of all versions and the longest value of each timer.
   */
  readonly config: ClusterConfig;
  /**
   * The versions of cluster.toml, from the initial to the final one. If absent, the run uses only
   * `config`.
   */
  readonly files?: readonly ClusterConfig[];
  readonly networkConditions: NetworkConditions;
  readonly agentProfile: AgentProfile;
  readonly hardware: HardwareProfile;
  /** When each host is switched on, after the start of the run. */
  readonly starts: Readonly<Record<NodeName, Millis>>;
  /** The faults, sorted by time. */
  readonly faults: readonly ScheduledFault[];
  /** The faults that are not repaired at the end of the run, if any. */
  readonly permanentFaults?: PermanentFaults;
  /** If set, the service that must stay available to clients even during the faults. */
  readonly clients?: ClientExpectation;
}

/**
 * Generates a run of the general `world` workload. Throws if hb rejects the generated
 * configuration.
 */
export function generateWorldRun(seed: number): RunSpec {
  const random = new Random(seed);
  const config = drawCluster(random.fork());
  const { keepalive, deadtime, nodes } = config;
  const names = nodes.map(({ name }) => name);
  const skew = random.pick([0, 0.0005, 0.005]);
  const networkConditions = {
    loss: random.pick([0, 0.01, 0.05]),
    doubling: 0.02,
    slowest: random.pick([1, 5, keepalive / 4]),
  };
  const spec: RunSpec = {
    load: "world" as const,
    seed,
    config,
    networkConditions,
    agentProfile: {
      slowestStart: random.pick([20, 300]),
      // Keep simulated stops fast. After a loss of quorum, a node has only a quarter of deadtime to
      // stop all its resources.
      slowestStop: slowestStopFor(config, deadtime / 20),
      startFails: random.pick([0, 0, 0.1]),
      scores: [5, 10, 100],
      halfDone: 0.5,
    },
    hardware: {
      rates: Object.fromEntries(names.map((name) => [name, 1 + skew * (random.next() * 2 - 1)])),
      slowestWrite: random.pick([0, 5, 100]),
      boot: random.between(deadtime / 4, deadtime * 3),
      slowestDevice: random.pick([10, 900]),
      slowestArbiter: random.pick([1, 150]),
      arbiterRate: 1 + skew * (random.next() * 2 - 1),
    },
    starts: Object.fromEntries(names.map((name) => [name, random.between(0, deadtime)])),
    faults: generateFaultSchedule(random.fork(), config, random.pick([5, 10, 20, 40])),
  };
  const late = random.pick([0, 0, 0.003, 0.03]);
  return { ...spec, networkConditions: { ...networkConditions, late, latest: deadtime * 3 } };
}

function drawCluster(random: Random): ClusterConfig {
  const nodes = random.pick([1, 2, 2, 2, 3, 3, 3, 3, 4, 5, 7]);
  const keepalive = random.pick([100, 200, 500]);
  const units = random.chance(0.05) ? random.between(6, 15) : random.between(1, 5);
  const deadtime = keepalive * 10;
  const shape = { nodes, units, keepalive, deadtime, failback: random.chance(0.3) };
  const names = Array.from({ length: nodes }, (_, index) => `n${index + 1}`);
  const { mixtureOptions, runners } = generateSafeguards(random.fork(), shape, names);
  const lines = generateMixtureToml(random.fork(), shape, names, mixtureOptions, runners);
  const read = parseConfigLines(lines);
  // Short timeouts keep a hanging agent from blocking the run for more than a few deadtimes.
  const patience = { start: deadtime * 2, stop: deadtime * 2, promote: deadtime * 2 };
  const timeouts = { ...patience, demote: deadtime * 2, monitor: deadtime };
  return {
    ...read,
    resources: read.resources.map((resource) => ({ ...resource, timeouts })),
  };
}

/**
 * Returns true if hb guarantees that no fault of this simulator run causes a split brain. Every
 * version of cluster.toml in the run must give that guarantee, because any version may be active.
 * During a membership change (joint consensus), two versions are active together.
 */
export function forbidsSplitBrain(spec: RunSpec): boolean {
  const { config, files = [config] } = spec;
  return files.every((file) => isGuaranteedBy(file, spec)) && staysOneCluster(spec);
}

function isGuaranteedBy(config: ClusterConfig, { faults, permanentFaults }: RunSpec): boolean {
  if (permanentFaults !== undefined && !guaranteesUnder(config, permanentFaults).atMostOne) {
    return false;
  }
  const kept = new Set<ReturnType<typeof guaranteeRowsOf>[number]>(
    guaranteesOfWaiting(config).filter(({ atMostOne }) => atMostOne).map(({ fault }) => fault),
  );
  const idle = new Set(config.nodes.filter(({ witness }) => witness).map(({ name }) => name));
  return faults.every(({ fault }) =>
    // A witness runs no resources, so pausing it cannot cause a split brain.
    ((fault.kind === "stop" || fault.kind === "freeze") && idle.has(fault.node)) ||
    guaranteeRowsOf(fault, config.deadtime).every((kind) => kept.has(kind))
  );
}

export function summarizeRun(spec: RunSpec): string {
  const { load, seed, config, networkConditions, agentProfile, hardware, faults } = spec;
  const { fencing, arbiter, watchdog, pings, nodes, resources, noQuorum, waitForAll } = config;
  const votes = nodes.map((node) => node.witness ? `${node.votes}w` : node.votes).join(" ");
  const kinds = [...new Set(faults.map(({ fault }) => fault.kind))];
  const guards = [
    ...fencing.devices.map(({ name, agent, level }) =>
      `${name} ${level}:${"name" in agent ? agent.name : agent.kind}`
    ),
    ...arbiter === null ? [] : ["arbiter"],
    ...watchdog === null ? [] : [`watchdog ${watchdog.timeout}`],
    ...pings.map(({ name }) => `ping ${name}`),
    ...waitForAll ? ["wait_for_all"] : [],
  ];
  return `seed ${seed} ${load}: votes ${votes}, ${resources.length} resources, deadtime ` +
    `${config.deadtime}, no_quorum ${noQuorum}, ${guards.join(", ") || "no safeguards"}; loss ` +
    `${networkConditions.loss}, delay ${networkConditions.slowest}, late ${networkConditions.late}, start ≤ ${agentProfile.slowestStart}, start fails ` +
    `${agentProfile.startFails}, disk ≤ ${hardware.slowestWrite}, boot ${hardware.boot}; ` +
    `${faults.length} faults (${kinds.join(" ")})${forbidsSplitBrain(spec) ? ", strict" : ""}`;
}

export const listFaults = ({ faults, permanentFaults, files = [] }: RunSpec): readonly string[] => [
  ...files.map((file, nth) =>
    `file ${nth}: ${describeQuorumConfig(file, nth === 0 ? null : files[0])}`
  ),
  ...permanentFaults === undefined ? [] : [describePermanentFaults(permanentFaults)],
  ...faults.map(({ at, fault }, index) =>
    `${String(index).padStart(3)} ${String(Math.round(at) + 1000).padStart(8)}  ${
      describeFault(fault)
    }`
  ),
];
