/**
 * Generates two stress workloads for the simulator:
 * - `harsh` is the general-purpose workload (`world`) with more packet loss, up to 5% clock drift,
 *   and two links that fail independently.
 * - `many` has up to 32 nodes and few faults.
 */
import { Random } from "../../../src/base/mod.ts";
import { asLinkName, asNodeName, type Millis } from "../../../src/model/mod.ts";
import { generateGroupsToml, parseConfigLines } from "./config.ts";
import type { Fault, ScheduledFault } from "../faults/fault.ts";
import { generateWorldRun, type RunSpec } from "./run_spec.ts";

/** The largest clock drift that hb tolerates. */
const SKEW = 0.05;

export function generateHarshRun(seed: number): RunSpec {
  const spec = generateWorldRun(seed);
  const random = new Random(seed + 1);
  const { config, networkConditions, agentProfile, hardware } = spec;
  const [link] = config.links;
  const second = asLinkName("bcast:eth1");
  const links = link === undefined || random.chance(0.3)
    ? config.links
    : [link, { ...link, name: second, interface: "eth1" }];
  const skewed = () => 1 + SKEW * (random.next() * 2 - 1);
  const onOne = (fault: Fault): Fault =>
    fault.kind === "cut" && links.length > 1 && random.chance(0.4)
      ? { ...fault, link: random.pick(links).name }
      : fault;
  return {
    ...spec,
    load: "harsh",
    config: { ...config, links },
    networkConditions: { ...networkConditions, loss: random.pick([0, 0.1, 0.2, 0.3]) },
    // Shorten the agents' stop operations. Clocks drift by up to 5% in this run, so a node that
    // loses quorum has less time to stop its resources.
    agentProfile: { ...agentProfile, slowestStop: Math.floor(agentProfile.slowestStop * 4 / 5) },
    hardware: {
      ...hardware,
      rates: Object.fromEntries(config.nodes.map(({ name }) => [name, skewed()])),
      arbiterRate: skewed(),
    },
    faults: spec.faults.map(({ at, fault }) => ({ at, fault: onOne(fault) })),
  };
}

export function generateLargeClusterRun(seed: number): RunSpec {
  const random = new Random(seed);
  const count = random.between(8, 32);
  const names = Array.from({ length: count }, (_, index) => asNodeName(`n${index + 1}`));
  const deadtime = 2000;
  const shape = { nodes: count, units: 3, keepalive: deadtime / 4, deadtime, failback: false };
  return {
    load: "many",
    seed,
    config: parseConfigLines(generateGroupsToml(random, shape, names)),
    networkConditions: { loss: 0, doubling: 0, slowest: 5 },
    agentProfile: { slowestStart: 50, slowestStop: deadtime / 20, startFails: 0 },
    hardware: {
      rates: {},
      slowestWrite: 0,
      boot: deadtime,
      slowestDevice: 0,
      slowestArbiter: 0,
      arbiterRate: 1,
    },
    starts: Object.fromEntries(names.map((name) => [name, random.between(0, deadtime)])),
    faults: Array.from({ length: 3 }, (_, index): ScheduledFault => {
      const side = names.filter(() => random.chance(0.3));
      const ways = side.flatMap((from) =>
        names.filter((to) => !side.includes(to)).flatMap((
          to,
        ) => [{ from, to }, { from: to, to: from }])
      );
      return {
        at: deadtime * (3 + 3 * index),
        fault: random.chance(0.5)
          ? { kind: "cut", ways, for: deadtime * 2 }
          : { kind: "crash", node: random.pick(names), for: deadtime },
      };
    }),
  };
}

/** Repeats the fault schedule until the run lasts about `length`. */
export function repeatFaultsFor(spec: RunSpec, length: Millis): RunSpec {
  const { faults, config: { deadtime } } = spec;
  const round = (faults.at(-1)?.at ?? 0) + deadtime * 20;
  const rounds = Math.max(1, Math.ceil(length / round));
  return {
    ...spec,
    faults: Array.from(
      { length: rounds },
      (_, index) => faults.map(({ at, fault }) => ({ at: at + index * round, fault })),
    ).flat(),
  };
}
