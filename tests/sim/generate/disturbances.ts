/**
 * Generates the load `disturbances`: one service suffers hiccups, one at a time, which hb must ride
 * out. Consecutive seeds cover every combination of a service and a cluster layout.
 */
import { Random } from "../../../src/base/mod.ts";
import {
  asNodeName,
  asResourceId,
  asUnitName,
  type ClusterConfig,
  type Millis,
  type NodeName,
} from "../../../src/model/mod.ts";
import {
  BACKEND_RESTART,
  ERROR_RATE,
  FAILED_RELOAD,
  limitsOf,
  LINK_LOSS,
  STANDBY_LOSS,
} from "../checks/tolerance.ts";
import { IDEAL_HARDWARE } from "../cluster/cluster.ts";
import type { Fault, ScheduledFault } from "../faults/fault.ts";
import { parseConfigLines } from "./config.ts";
import { isolationFault } from "./focused.ts";
import { FENCING, PING } from "./outages.ts";
import type { RunSpec } from "./run_spec.ts";
import { LINK_TOML } from "./shape.ts";

/** The quiet time after each disturbance. It covers the reboot of a fenced node. */
export const CALM: Millis = 20_000;
const EPISODES = 5;
const APP = asResourceId("app");

/** Pairs of `keepalive` and `deadtime`. */
const TIMERS = [[200, 2800], [200, 2800], [250, 2000], [500, 3000], [1000, 5000]] as const;

const THIRD = '[[node]]\nname = "n3"';
const WITNESS = `${THIRD}\nwitness = true`;
/** The tables that each layout adds to two nodes. */
const LAYOUTS = [[], [PING], [FENCING], [FENCING, PING], [WITNESS], [THIRD], [THIRD, FENCING]];
const SERVICES = ["stateless", "single", "storage", "replicated"] as const;
type Service = typeof SERVICES[number];

interface Scene {
  readonly random: Random;
  readonly config: ClusterConfig;
  readonly nodes: readonly NodeName[];
  readonly standbys: readonly NodeName[];
}

type Disturbance = Extract<Fault, { for: Millis }>;

export function generateDisturbanceRun(seed: number): RunSpec {
  const random = new Random(seed);
  const service = SERVICES[seed % SERVICES.length] as Service;
  const layout = LAYOUTS[Math.floor(seed / SERVICES.length) % LAYOUTS.length] ?? [];
  const [keepalive, deadtime] = random.pick(TIMERS);
  const active = asNodeName(random.pick(["n1", "n2"]));
  const config = parseConfigLines([
    `[cluster]\nname = "sim"\nkeepalive = "${keepalive}ms"\ndeadtime = "${deadtime}ms"`,
    'initdead = "10s"\n[[node]]\nname = "n1"\n[[node]]\nname = "n2"',
    ...layout,
    LINK_TOML,
    ...serviceTables(service),
  ]);
  const nodes = config.nodes.map(({ name }) => name);
  const scene = { random, config, nodes, standbys: nodes.filter((name) => name !== active) };
  // A preference for the active node would hide a failure to restart the service where it ran.
  const unit = asUnitName(service === "replicated" ? "replicas" : "site");
  const move: Fault = { kind: "ask", node: active, request: { kind: "move", unit, to: active } };
  return {
    load: "disturbances",
    seed,
    config,
    networkConditions: { loss: 0, doubling: 0.02, slowest: random.pick([1, 5]) },
    agentProfile: {
      slowestStart: 100,
      slowestStop: random.pick([20, 100]),
      startFails: 0,
      scores: [10],
    },
    hardware: {
      ...IDEAL_HARDWARE,
      boot: 5000,
      slowestDevice: 500,
      slowestWrite: random.pick([0, 20]),
    },
    starts: Object.fromEntries(nodes.map((name) => [name, random.between(1, deadtime)])),
    faults: [{ at: CALM, fault: move }, ...schedule(scene, 1.5 * CALM)],
  };
}

function serviceTables(service: Service): readonly string[] {
  const members = service === "replicated" ? [] : service === "storage" ? ["fs", APP] : [APP];
  return [
    `[[group]]\nname = "site"\nmembers = ${JSON.stringify(["vip", ...members])}`,
    '[[resource]]\nname = "vip"\nagent = "hb:vip"',
    `params = { address = "10.0.0.100/24"${service === "stateless" ? ', drain = "60s"' : ""} }`,
    ...service === "storage" ? ['[[resource]]\nname = "fs"\nagent = "ocf:sim:Filesystem"'] : [],
    `[[resource]]\nname = "${APP}"\nagent = "ocf:sim:${APP}"`,
    'check = { http = "http://127.0.0.1/", interval = "500ms", timeout = "750ms" }',
    ...service === "stateless" ? ["stateless = true"] : [],
    ...service !== "replicated" ? [] : [
      `[[clone]]\nname = "replicas"\nof = "${APP}"\npromotable = true`,
      '[[colocation]]\nresource = "site"\nwith = "replicas:promoted"',
      '[[order]]\nfirst = "replicas:promote"\nthen = "site:start"',
    ],
  ];
}

/** The faults that may move the service come last. */
function schedule(scene: Scene, begin: Millis): readonly ScheduledFault[] {
  const { random, config: { deadtime } } = scene;
  const hiccups = Array.from({ length: EPISODES }, () => random.pick(HICCUPS)(scene));
  const long = random.pick([outage, pause])(scene, random.between(deadtime, 5 * deadtime));
  const address = asResourceId("vip");
  const rush = { kind: "rush", nodes: scene.nodes, resource: APP, address, for: 40_000 } as const;
  let next = begin;
  return [...hiccups, long, rush].map((fault) => {
    const at = next + random.between(0, 1000);
    next = at + fault.for + CALM;
    return { at, fault };
  });
}

const HICCUPS: readonly ((scene: Scene) => Disturbance)[] = [
  ({ nodes }) => ({ kind: "lossy", nodes, rate: LINK_LOSS, pings: false, for: 40_000 }),
  ({ random, standbys }) => (
    { kind: "lossy", nodes: [random.pick(standbys)], rate: STANDBY_LOSS, pings: true, for: 40_000 }
  ),
  (scene) => outage(scene, justBelow(scene, "none")),
  (scene) => outage(scene, justBelow(scene, "restart")),
  (scene) => pause(scene, justBelow(scene, "none")),
  (scene) => pause(scene, justBelow(scene, "restart")),
  overload,
  ({ random, nodes }) => (
    { kind: "checkGlitch", nodes: [random.pick(nodes)], resource: APP, for: 1000 }
  ),
  ({ random, nodes }) => ({
    kind: "backendFlaky",
    nodes: random.chance(0.5) ? nodes : [random.pick(nodes)],
    resource: APP,
    rate: ERROR_RATE,
    for: 40_000,
  }),
  ({ random, nodes }) => ({
    kind: random.pick(["backendDown", "backendSlow"] as const),
    nodes,
    resource: APP,
    for: random.between(1500, BACKEND_RESTART),
  }),
  ({ random, nodes }) => ({
    kind: "portClosed",
    nodes: random.chance(0.5) ? nodes : [random.pick(nodes)],
    resource: APP,
    for: random.between(1500, FAILED_RELOAD),
  }),
];

const justBelow = ({ random, config }: Scene, reaction: "none" | "restart"): Millis =>
  limitsOf(config)[reaction] - random.pick([1, random.between(1, config.deadtime / 4)]);

function outage({ random, nodes }: Scene, length: Millis): Disturbance {
  return random.chance(0.7)
    ? { kind: "lossy", nodes, rate: 1, pings: random.chance(0.7), for: length }
    : isolationFault(random.pick(nodes), nodes, false, length) as Disturbance;
}

function pause({ random, nodes }: Scene, length: Millis): Disturbance {
  const node = random.pick(nodes);
  return random.pick<Disturbance>([
    { kind: "stop", node, for: length },
    { kind: "freeze", node, clock: "goes on", for: length },
    { kind: "freeze", node, clock: "stands", for: length },
  ]);
}

function overload(scene: Scene): Disturbance {
  const { random, standbys, config: { keepalive, deadtime } } = scene;
  return {
    kind: "backlog",
    node: random.pick(standbys),
    lag: random.pick([justBelow(scene, "none"), random.between(0.75 * deadtime, 2 * deadtime)]),
    bursts: random.chance(0.5),
    stall: random.pick([0, random.between(1.5 * keepalive, 2 * keepalive)]),
    for: 15_000,
  };
}
