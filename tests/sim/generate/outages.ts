/**
 * Generates the simulator workloads `outages` and `restarts`. The clusters resemble those that `hb
 * setup` creates, and suffer one incident at a time. Fail counts never expire, and no administrator
 * runs `hb cleanup`.
 */
import { Random } from "../../../src/base/mod.ts";
import {
  asNodeName,
  asResourceId,
  type ClusterConfig,
  type Millis,
  type NodeName,
} from "../../../src/model/mod.ts";
import { IDEAL_HARDWARE } from "../cluster/cluster.ts";
import { parseConfigLines } from "./config.ts";
import type { Fault, ScheduledFault } from "../faults/fault.ts";
import { LINK_TOML } from "./shape.ts";
import type { RunSpec } from "./run_spec.ts";

const DEADTIME: Millis = 2000;
const INITDEAD: Millis = 6000;
const START_TIMEOUT: Millis = 10_000;
/**
 * The pause between two simulated incidents. It is so long that the first incident cannot explain a
 * resource stop during the second.
 */
const PAUSE: Millis = 30_000;
/** The longest time that hb waits before it retries a failed start, plus a margin. */
export const MAX_RETRY_WAIT: Millis = 65_000;

const WEB = asResourceId("web");

export const FENCING: string =
  '[[fence]]\nname = "power"\nagent = "fence_first"\ntimeout = "1s"\nmonitor = "off"\n' +
  'random_delay = "1s"';
export const PING = '[[ping]]\naddress = "10.0.0.1"';
const ARBITER = '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.0.0.9:2379"]';

/** Generates the faults of one incident, with times relative to its beginning. */
type Incident = (random: Random, nodes: readonly NodeName[]) => readonly ScheduledFault[];

export function generateOutageRun(seed: number): RunSpec {
  const random = new Random(seed);
  const incidents = Array.from({ length: 2 }, () => random.pick(OUTAGES));
  const isLate = random.chance(0.25);
  const spec = generateIncidentRun(random, seed, isLate ? [powerLoss, ...incidents] : incidents);
  // In some runs, the resource agent is missing on the standby nodes when they first probe the
  // resource. The agent is then installed before the active node fails.
  const nodes = spec.config.nodes.slice(1).map(({ name }) => name);
  const missing: Fault = { kind: "agentMissing", nodes, resource: WEB, for: PAUSE / 2 };
  const faults = [
    ...isLate ? [{ at: 0, fault: missing }] : [],
    ...spec.faults,
    ...spec.faults.flatMap((scheduled) => restartDuringRecovery(random, scheduled)),
  ];
  return { ...spec, faults: faults.toSorted((one, other) => one.at - other.at) };
}

function restartDuringRecovery(
  random: Random,
  { at, fault }: ScheduledFault,
): readonly ScheduledFault[] {
  if ((fault.kind !== "slowStart" && fault.kind !== "startsFail") || random.chance(0.5)) return [];
  return [{ at: at + random.between(1, 6000), fault: restart(random, random.pick(fault.nodes)) }];
}

/**
 * Generates a run in which daemons restart. This also covers daemon crashes and upgrades, which
 * look the same to the engine.
 */
export function generateRestartRun(seed: number): RunSpec {
  const spec = generateIncidentRun(new Random(seed), seed, [rollingRestart, restartWithoutPeer]);
  return { ...spec, load: "restarts" };
}

function generateIncidentRun(
  random: Random,
  seed: number,
  incidents: readonly Incident[],
): RunSpec {
  const config = drawCluster(random);
  const nodes = config.nodes.map(({ name }) => name);
  const faults: ScheduledFault[] = [];
  let begin = PAUSE;
  for (const incident of incidents) {
    const drawn = incident(random, nodes).map(({ at, fault }) => ({ at: begin + at, fault }));
    faults.push(...drawn);
    begin = PAUSE + Math.max(...drawn.map(({ at, fault }) => at + durationOf(fault)));
  }
  return {
    load: "outages",
    seed,
    config,
    networkConditions: { loss: 0, doubling: 0.02, slowest: random.pick([1, 25]) },
    agentProfile: { slowestStart: 100, slowestStop: 50, startFails: 0 },
    hardware: {
      ...IDEAL_HARDWARE,
      boot: 10_000,
      slowestDevice: 500,
      slowestWrite: random.pick([0, 20]),
    },
    starts: Object.fromEntries(nodes.map((name) => [name, 1])),
    faults: faults.toSorted((one, other) => one.at - other.at),
    clients: { resource: WEB, until: begin },
  };
}

const durationOf = (fault: Fault): Millis =>
  ("for" in fault ? fault.for : 0) + (fault.kind === "startsFail" ? MAX_RETRY_WAIT : 0);

function drawCluster(random: Random): ClusterConfig {
  const count = random.pick([2, 2, 2, 3]);
  const safeguards = random.pick([[], [], [PING], [FENCING], [ARBITER], [FENCING, PING]]);
  return parseConfigLines([
    `[cluster]\nname = "sim"\nkeepalive = "250ms"\ndeadtime = "${DEADTIME}ms"`,
    `initdead = "${INITDEAD}ms"`,
    ...Array.from({ length: count }, (_, index) => `[[node]]\nname = "n${index + 1}"`),
    LINK_TOML,
    ...random.chance(0.3) ? [`[defaults]\nmigration_threshold = ${random.pick([1, 3])}`] : [],
    '[[group]]\nname = "site"\nprefer = ["n1"]\nmembers = ["vip", "web"]',
    '[[resource]]\nname = "vip"\nagent = "ocf:sim:vip"',
    '[[resource]]\nname = "web"\nagent = "ocf:sim:web"\nmonitor = "2s"',
    `[[resource.operation]]\nname = "start"\ntimeout = "${START_TIMEOUT}ms"`,
    "[resource.check]",
    random.pick(['http = "http://127.0.0.1/"', 'command = ["/usr/local/bin/check-site"]']),
    `interval = "${random.pick([500, 2000])}ms"\ntimeout = "750ms"`,
    // No fault targets the `mail` resource, so hb may stop it only if its node is lost.
    '[[resource]]\nname = "mail"\nagent = "ocf:sim:mail"\nprefer = ["n1"]',
    ...safeguards,
  ]);
}

const FIRST = asNodeName("n1");

const restart = (random: Random, node: NodeName): Fault => ({
  kind: "kill",
  node,
  for: random.between(100, 700),
});

const backendDown = (random: Random, nodes: readonly NodeName[]): ScheduledFault => ({
  at: 0,
  fault: { kind: "backendDown", nodes, resource: WEB, for: random.between(4, 9) * START_TIMEOUT },
});

/** Returns faults that make the `web` resource's process exit on each of the nodes. */
const processExit = (nodes: readonly NodeName[]): readonly ScheduledFault[] =>
  nodes.map((node) => ({ at: 1, fault: { kind: "die", node, nth: 0, resource: WEB } }));

const powerLoss: Incident = () => [{ at: 0, fault: { kind: "crash", node: FIRST, for: 20_000 } }];

const OUTAGES: readonly Incident[] = [
  (random, nodes) => [backendDown(random, nodes)],
  (random, nodes) => [
    backendDown(random, nodes),
    { at: random.between(1, 40_000), fault: restart(random, random.pick(nodes)) },
  ],
  (random) => [backendDown(random, [FIRST])],
  (random, nodes) => [backendDown(random, [random.pick(nodes)])],
  (random, nodes) => {
    const takes = random.between(3000, START_TIMEOUT - 2000);
    return [
      { at: 0, fault: { kind: "slowStart", nodes, resource: WEB, takes, for: 20_000 } },
      ...processExit(nodes),
    ];
  },
  (random, nodes) => {
    const [status, length] = [random.pick([1, 1, 2, 4, 5, 7]), random.between(3000, 40_000)];
    return [
      { at: 0, fault: { kind: "startsFail", nodes, resource: WEB, status, for: length } },
      ...processExit(nodes),
    ];
  },
  powerLoss,
];

const rollingRestart: Incident = (random, nodes) => {
  const interval = random.pick([0, 5000]);
  return nodes.map((node, index) => ({ at: index * interval, fault: restart(random, node) }));
};

/**
 * An incident in which one node is down for a long time. Meanwhile, the daemon on another node
 * restarts twice. In some runs, the restarts are less than `initdead` apart.
 */
const restartWithoutPeer: Incident = (random, nodes) => {
  const absent = random.pick(nodes);
  const node = random.pick(nodes.filter((name) => name !== absent));
  const kind = random.pick(["leave", "crash"] as const);
  const first = kind === "leave" ? random.pick([1000, PAUSE]) : random.pick([4000, PAUSE]);
  const second = first + random.pick([3000, 15_000]);
  const length = second + random.pick([500, 3000, 15_000]);
  return [
    { at: 0, fault: { kind, node: absent, for: length } },
    { at: first, fault: restart(random, node) },
    { at: second, fault: restart(random, node) },
  ];
};
