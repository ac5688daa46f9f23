/** Generates simulation runs in which a small cluster repeatedly suffers one kind of fault. */
import { Random } from "../../../src/base/mod.ts";
import { asNodeName, type ClusterConfig, type NodeName, unitsOf } from "../../../src/model/mod.ts";
import { generateGroupsToml, parseConfigLines } from "./config.ts";
import type { Fault, ScheduledFault } from "../faults/fault.ts";
import type { RunSpec } from "./run_spec.ts";

/**
 * The simulator workloads that each repeat one kind of fault:
 * - cuts: one of three nodes is isolated, or cannot send.
 * - late: resources move while datagrams are delayed, nodes are isolated and daemons restart.
 * - busy: hosts are overloaded while resources move and daemons are killed.
 * - fencing: two nodes with fencing are partitioned, or one daemon hangs.
 * - arbiter: one of two nodes loses its peer, and then the arbiter.
 */
export const FOCUSED_LOADS = ["cuts", "late", "busy", "fencing", "arbiter"] as const;
export type FocusedLoad = typeof FOCUSED_LOADS[number];

const DEADTIME = 1000;

export const SAFEGUARD_TOML: Readonly<Record<FocusedLoad, readonly string[]>> = {
  cuts: [],
  late: [],
  busy: [],
  fencing: [
    '[[fence]]\nname = "power"\nagent = "fence_first"\ntimeout = "1s"\nmonitor = "off"',
    `random_delay = "${DEADTIME}ms"`,
  ],
  arbiter: [
    '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.0.0.9:2379"]\nttl = "2s"\ntimeout = "400ms"',
  ],
};

export function generateFocusedRun(seed: number, focus: FocusedLoad): RunSpec {
  const random = new Random(seed);
  const count = focus === "fencing" || focus === "arbiter" ? 2 : 3;
  const names = Array.from({ length: count }, (_, index) => asNodeName(`n${index + 1}`));
  const shape = { nodes: count, units: 2, keepalive: 100, deadtime: DEADTIME, failback: true };
  const config = parseConfigLines([
    ...generateGroupsToml(random, shape, names),
    ...SAFEGUARD_TOML[focus],
  ]);
  return {
    load: focus,
    seed,
    config,
    networkConditions: {
      loss: 0,
      doubling: 0.02,
      slowest: 25,
      late: focus === "late" ? 0.4 : 0,
      latest: DEADTIME * 2,
    },
    // After losing quorum, a node has a quarter of deadtime to stop its resources. `slowestStop` is
    // chosen so that stopping three resources in sequence can take most of that time.
    agentProfile: { slowestStart: 20, slowestStop: 70, startFails: 0 },
    hardware: {
      rates: {},
      slowestWrite: 0,
      boot: DEADTIME,
      slowestDevice: 100,
      slowestArbiter: 50,
      arbiterRate: 1,
    },
    starts: {},
    faults: Array.from({ length: 6 }, (_, index) => DEADTIME * (4 + 12 * index + random.next()))
      .flatMap((at) => drawFaults(random, focus, config, at)),
  };
}

/** Returns one burst of faults that begins at `at`. */
function drawFaults(
  random: Random,
  focus: FocusedLoad,
  config: ClusterConfig,
  at: number,
): readonly ScheduledFault[] {
  const names = config.nodes.map(({ name }) => name);
  const one = random.pick(names);
  const length = Math.round(DEADTIME * (1 + 4 * random.next()));
  switch (focus) {
    case "cuts":
      return [{ at, fault: isolationFault(one, names, random.chance(0.5), length) }];
    case "late": {
      const { name: unit } = random.pick(unitsOf(config));
      const request = { kind: "move", unit, to: random.pick(names) } as const;
      const next = at + random.between(20, 150);
      return [
        { at, fault: { kind: "ask", node: one, request } },
        random.chance(0.5)
          ? { at: next, fault: isolationFault(random.pick(names), names, false, length) }
          : { at: next, fault: { kind: "kill", node: random.pick(names), for: 20 } },
      ];
    }
    case "busy": {
      const { name: unit } = random.pick(unitsOf(config));
      const request = { kind: "move", unit, to: random.pick(names) } as const;
      const next = at + random.between(20, length);
      return [
        ...names.filter(() => random.chance(0.8)).map((node) => {
          const stall = random.between(5, MAX_STALL);
          return { at, fault: { kind: "busy", node, stall, for: length } } as const;
        }),
        random.chance(0.5)
          ? { at: next, fault: { kind: "ask", node: one, request } }
          : { at: next, fault: { kind: "kill", node: one, for: 100 } },
      ];
    }
    case "fencing":
      return [
        random.chance(0.5)
          ? { at, fault: isolationFault(one, names, false, length) }
          : { at, fault: { kind: "stop", node: one, for: length } },
      ];
    case "arbiter":
      return [
        { at, fault: isolationFault(one, names, false, DEADTIME * 10) },
        { at: at + DEADTIME * 2, fault: { kind: "arbiterCut", node: one, for: DEADTIME * 8 } },
      ];
  }
}

/**
 * The longest stall of a daemon on an overloaded host, in milliseconds. With N agents running, the
 * limit is N + 1 times this value. For four agents, that is a quarter of deadtime.
 */
const MAX_STALL = 50;

/**
 * Returns a fault that isolates a node. With `oneWay`, the node still receives, but cannot send.
 */
export const isolationFault = (
  one: NodeName,
  names: readonly NodeName[],
  oneWay: boolean,
  length: number,
): Fault => ({
  kind: "cut",
  ways: names.filter((name) => name !== one).flatMap((name) => [
    { from: one, to: name },
    ...oneWay ? [] : [{ from: name, to: one }],
  ]),
  for: length,
});
