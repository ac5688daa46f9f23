/**
 * Generates simulation runs with routine administration:
 * - A service that already runs is added to cluster.toml.
 * - Daemons are stopped during start-up.
 * - Maintenance mode and bans begin and end during network partitions and shutdowns.
 */
import { Random } from "../../../src/base/mod.ts";
import { asNodeName, asResourceId, type NodeName } from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../src/engine/node/mod.ts";
import { generateBans } from "../checks/bans.ts";
import { IDEAL_HARDWARE } from "../cluster/cluster.ts";
import { generateGroupsToml, parseConfigLines } from "./config.ts";
import type { Fault, ScheduledFault } from "../faults/fault.ts";
import { isolationFault, SAFEGUARD_TOML } from "./focused.ts";
import type { RunSpec } from "./run_spec.ts";

const DEADTIME = 1000;
const ADOPTED = asResourceId("adopted");
const SHAPES = [
  [3, []],
  [3, []],
  [4, []],
  [5, []],
  [2, SAFEGUARD_TOML.arbiter],
  [3, SAFEGUARD_TOML.arbiter],
  [2, SAFEGUARD_TOML.fencing],
  [3, SAFEGUARD_TOML.fencing],
] as const;

export function generateAdministrationRun(seed: number): RunSpec {
  const random = new Random(seed);
  const [nodes, safeguard] = random.pick(SHAPES);
  const names = Array.from({ length: nodes }, (_, index) => asNodeName(`n${index + 1}`));
  const shape = { nodes, units: 2, keepalive: 100, deadtime: DEADTIME, failback: false };
  const lines = [...generateGroupsToml(random, shape, names), ...safeguard];
  const config = parseConfigLines([
    ...lines,
    `[[resource]]\nname = "${ADOPTED}"\nagent = "ocf:heartbeat:Dummy"`,
  ]);
  const episodes = Array.from({ length: 5 }, (_, index) => {
    const at = DEADTIME * (8 + 7 * index);
    return (random.chance(0.3) ? stopDuringStartup : maintenanceWindow)(random, names, at);
  });
  return {
    load: "administration",
    seed,
    config,
    files: [parseConfigLines(lines), config],
    networkConditions: {
      loss: random.pick([0, 0.03]),
      doubling: 0.02,
      slowest: random.pick([1, 25]),
    },
    agentProfile: { slowestStart: 50, slowestStop: 30, startFails: 0 },
    hardware: {
      ...IDEAL_HARDWARE,
      boot: DEADTIME,
      slowestDevice: 100,
      slowestWrite: random.pick([0, 20]),
    },
    starts: {},
    faults: [
      ...adoption(random, names, DEADTIME * 4),
      ...episodes.flat(),
      ...generateBans(random, names, episodes.flat()),
    ]
      .toSorted((one, other) => one.at - other.at),
  };
}

const adoption = (random: Random, names: readonly NodeName[], at: number): ScheduledFault[] => [
  { at, fault: { kind: "manualStart", node: random.pick(names), resource: ADOPTED } },
  ...names.filter(() => random.chance(0.15)).map((node): ScheduledFault => ({
    at,
    fault: {
      kind: "mishap",
      node,
      action: "probe",
      resource: ADOPTED,
      how: "fails",
      for: 2 * DEADTIME,
    },
  })),
  ...names.map((node): ScheduledFault => ({
    at: at + random.between(1, 2 * DEADTIME),
    fault: { kind: "reload", node, file: 1 },
  })),
];

function stopDuringStartup(
  random: Random,
  names: readonly NodeName[],
  at: number,
): ScheduledFault[] {
  const node = random.pick(names);
  return [
    { at, fault: { kind: "kill", node, for: 20 } },
    { at: at + random.between(21, 40), fault: { kind: "leave", node, for: 3 * DEADTIME } },
  ];
}

function maintenanceWindow(
  random: Random,
  names: readonly NodeName[],
  at: number,
): ScheduledFault[] {
  const target = random.pick(names);
  const length = random.between(100, 4 * DEADTIME);
  const request = random.pick<(on: boolean) => AdminOrAgentRequest>([
    (on) => ({ kind: "maintenance", node: null, on }),
    (on) => ({ kind: "maintenance", node: null, on, ...on ? { lasts: length >> 1 } : {} }),
    (on) => ({ kind: "maintenance", node: target, on }),
    (on) => ({ kind: "manage", name: "g0", on: !on }),
    (on) => ({ kind: "manage", name: "r1_0", on: !on }),
  ]);
  const ask = (on: boolean): Fault => ({
    kind: "ask",
    node: random.pick(names),
    request: request(on),
  });
  const trouble = (node: NodeName, wait: number): Fault =>
    random.pick<Fault>([
      isolationFault(node, names, false, wait),
      isolationFault(node, names, random.chance(0.5), wait),
      { kind: "leave", node, for: wait },
      { kind: "crash", node, for: wait },
    ]);
  return [
    { at, fault: ask(true) },
    { at: at + random.pick([-300, 1, 20, 300]), fault: trouble(target, 6 * DEADTIME) },
    { at: at + random.between(400, 3000), fault: trouble(random.pick(names), DEADTIME) },
    { at: at + length, fault: ask(false) },
  ];
}
