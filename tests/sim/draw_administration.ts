/**
 * Generates runs with routine administration: a running service is added to cluster.toml, daemons
 * are stopped during start-up, and maintenance and bans begin and end during partitions and
 * shutdowns.
 */
import { Random } from "../../src/base/mod.ts";
import { type NodeName, nodeName, resourceId } from "../../src/model/mod.ts";
import type { Request } from "../../src/engine/node/mod.ts";
import { drawBans } from "./bans.ts";
import { PLAIN } from "./cluster.ts";
import { drawGroups, readConfig } from "./draw_config.ts";
import type { Fault, Struck } from "./fault.ts";
import { cutOff, SAFEGUARD } from "./focus.ts";
import type { Story } from "./story.ts";

const DEADTIME = 1000;
const ADOPTED = resourceId("adopted");
const SHAPES = [
  [3, []],
  [3, []],
  [4, []],
  [5, []],
  [2, SAFEGUARD.arbiter],
  [3, SAFEGUARD.arbiter],
  [2, SAFEGUARD.fencing],
  [3, SAFEGUARD.fencing],
] as const;

export function drawAdministration(seed: number): Story {
  const random = new Random(seed);
  const [nodes, safeguard] = random.pick(SHAPES);
  const names = Array.from({ length: nodes }, (_, index) => nodeName(`n${index + 1}`));
  const shape = { nodes, units: 2, keepalive: 100, deadtime: DEADTIME, failback: false };
  const lines = [...drawGroups(random, shape, names), ...safeguard];
  const config = readConfig([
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
    files: [readConfig(lines), config],
    weather: { loss: random.pick([0, 0.03]), doubling: 0.02, slowest: random.pick([1, 25]) },
    temper: { slowestStart: 50, slowestStop: 30, startFails: 0 },
    make: { ...PLAIN, boot: DEADTIME, slowestDevice: 100, slowestWrite: random.pick([0, 20]) },
    starts: {},
    faults: [
      ...adoption(random, names, DEADTIME * 4),
      ...episodes.flat(),
      ...drawBans(random, names, episodes.flat()),
    ]
      .toSorted((one, other) => one.at - other.at),
  };
}

const adoption = (random: Random, names: readonly NodeName[], at: number): Struck[] => [
  { at, fault: { kind: "manualStart", node: random.pick(names), resource: ADOPTED } },
  ...names.filter(() => random.chance(0.15)).map((node): Struck => ({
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
  ...names.map((node): Struck => ({
    at: at + random.between(1, 2 * DEADTIME),
    fault: { kind: "reload", node, file: 1 },
  })),
];

function stopDuringStartup(random: Random, names: readonly NodeName[], at: number): Struck[] {
  const node = random.pick(names);
  return [
    { at, fault: { kind: "kill", node, for: 20 } },
    { at: at + random.between(21, 40), fault: { kind: "leave", node, for: 3 * DEADTIME } },
  ];
}

function maintenanceWindow(random: Random, names: readonly NodeName[], at: number): Struck[] {
  const target = random.pick(names);
  const length = random.between(100, 4 * DEADTIME);
  const request = random.pick<(on: boolean) => Request>([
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
      cutOff(node, names, false, wait),
      cutOff(node, names, random.chance(0.5), wait),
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
