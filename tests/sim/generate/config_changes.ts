/**
 * Generates runs in which the configuration changes during faults. A new file reaches the hosts one
 * by one or misses some, and may be reverted or changed again during the rollout.
 */
import { totalVotesOf } from "../../../src/engine/membership/mod.ts";
import {
  type FailureScenarioKind as PromisedFault,
  guaranteesOfWaiting,
} from "../../../src/config/mod.ts";
import { Random } from "../../../src/base/mod.ts";
import { asNodeName, type ClusterConfig, type NodeName } from "../../../src/model/mod.ts";
import { generateGroupsToml, parseConfigLines } from "./config.ts";
import { randomlyEditConfig, withoutNode } from "./config_edits.ts";
import { type Fault, guaranteeRowsOf, type ScheduledFault } from "../faults/fault.ts";
import { hasNode } from "./config_files.ts";
import type { RunSpec } from "./run_spec.ts";

const DEADTIME = 1000;

const ARBITER = '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.0.0.9:2379"]\nttl = "2s"';

/**
 * The cluster layouts: the number of hosts, the number of initial nodes, and the arbiter or fencing
 * tables.
 */
const SHAPES: readonly (readonly [hosts: number, nodes: number, lines: readonly string[]])[] = [
  [3, 3, []],
  [3, 3, []],
  [4, 3, []],
  [4, 4, []],
  [3, 2, []],
  [2, 2, [`${ARBITER}\ntimeout = "400ms"`]],
  [3, 2, [`${ARBITER}\ntimeout = "400ms"`]],
  [5, 3, []],
  [2, 2, [
    '[fencing]\naction = "reboot"\n[[fence]]\nname = "power"\nagent = "fence_first"\ntimeout = "1s"',
    `monitor = "off"\nrandom_delay = "${DEADTIME / 2}ms"`,
  ]],
];

export function generateConfigChangeRun(seed: number): RunSpec {
  const random = new Random(seed);
  const [hosts, nodes, lines] = random.pick(SHAPES);
  const names = Array.from({ length: hosts }, (_, index) => asNodeName(`n${index + 1}`));
  const failback = random.chance(0.3);
  const shape = { nodes: hosts, units: 2, keepalive: 100, deadtime: DEADTIME, failback };
  const base = parseConfigLines([...generateGroupsToml(random, shape, names), ...lines]);
  const files = drawFiles(random, base, names.slice(nodes));
  const longest = (key: "deadtime" | "initdead") => Math.max(...files.map((file) => file[key]));
  const shortest = Math.min(...files.map(({ deadtime }) => deadtime));
  // Disable packet loss if deadtime is shorter than eight keepalive intervals. With such a short
  // deadtime, a lease may last only about three intervals, and two lost heartbeats would make it
  // expire.
  const isTight = files.some(({ keepalive, deadtime }) => keepalive * 8 > deadtime);
  const loss = random.pick([0, 0, 0.02]);
  const spec: RunSpec = {
    load: "changes",
    seed,
    config: { ...base, deadtime: longest("deadtime"), initdead: longest("initdead") },
    files,
    networkConditions: { loss: isTight ? 0 : loss, doubling: 0.02, slowest: random.pick([1, 25]) },
    // Keep simulated stops short, because three consecutive stops must fit into a quarter of the
    // shortest deadtime. They must fit even if a busy host makes each stop four times slower.
    agentProfile: { slowestStart: 50, slowestStop: shortest / 100, startFails: 0 },
    hardware: {
      rates: {},
      slowestWrite: random.pick([0, 20, 200, 400]),
      boot: DEADTIME,
      slowestDevice: 100,
      slowestArbiter: 50,
      arbiterRate: 1,
    },
    starts: {},
    faults: [],
  };
  return { ...spec, faults: new Rollout(random.fork(), spec, files).draw() };
}

function drawFiles(
  random: Random,
  base: ClusterConfig,
  later: readonly NodeName[],
): readonly ClusterConfig[] {
  const first = later.reduce(withoutNode, base);
  const files = [first];
  for (let count = random.pick([1, 1, 2, 3]); count > 0; count -= 1) {
    files.push(randomlyEditConfig(random, random.pick(files), base));
  }
  const isReached = (last: ClusterConfig) => files.every((file) => isStepFrom(file, last));
  if (isReached(files.at(-1) ?? first)) return files;
  return [...files, files.find(isReached) ?? { ...first, nodes: base.nodes }];
}

/**
 * Whether a cluster can change from the configuration `file` to the configuration `last` in one
 * step. The cluster name must stay "sim", and the nodes that are in both must have a majority of
 * the old votes.
 */
function isStepFrom(file: ClusterConfig, last: ClusterConfig): boolean {
  const votes = file.nodes.filter(({ name }) => hasNode(last, name))
    .reduce((sum, node) => sum + node.votes, 0);
  return last.name === "sim" && votes * 2 > totalVotesOf(file);
}

class Rollout {
  readonly #names: readonly NodeName[];
  readonly #isAllowed: (fault: Fault) => boolean;

  constructor(
    private readonly random: Random,
    { config }: RunSpec,
    private readonly files: readonly ClusterConfig[],
  ) {
    this.#names = config.nodes.map(({ name }) => name);
    const careful = random.chance(0.85);
    const kept = new Set<PromisedFault | "unpromised">(
      guaranteesOfWaiting(config).map(({ fault }) => fault).filter((fault) =>
        files.every((file) =>
          guaranteesOfWaiting(file).find((one) => one.fault === fault)?.atMostOne
        )
      ),
    );
    const deadtime = Math.min(...files.map((file) => file.deadtime));
    this.#isAllowed = (fault) =>
      !careful || guaranteeRowsOf(fault, deadtime).every((one) => kept.has(one));
  }

  draw(): readonly ScheduledFault[] {
    const { random, files } = this;
    const scheduled: ScheduledFault[] = [];
    let at = DEADTIME * 4;
    for (let nth = 1; nth < files.length; nth += 1) {
      const spacing = DEADTIME * random.pick([0, 0.3, 1, 3]);
      scheduled.push(...this.#roll(nth, at, spacing));
      if (random.chance(0.3)) scheduled.push(...this.#roll(nth - 1, at + spacing / 2, spacing));
      const read = Math.max(at, ...scheduled.map((each) => each.at));
      for (let count = random.pick([1, 1, 2, 3]); count > 0; count -= 1) {
        // Inject half of the faults just after the last node has read the new cluster.toml. This is
        // the riskiest time, because some nodes have not yet entered joint consensus (as in Raft).
        const when = random.chance(0.5)
          ? read + 300 * random.next()
          : at + (spacing + DEADTIME) * (1.2 * random.next() - 0.2);
        const fault = this.#randomFault();
        if (this.#isAllowed(fault)) scheduled.push({ at: when, fault });
      }
      at += spacing * 2 + DEADTIME * random.pick([0, 1, 4, 8]);
    }
    return scheduled.toSorted((one, other) => one.at - other.at);
  }

  /**
   * Returns the administrator's actions that distribute version `nth` of cluster.toml. If that
   * version removes a node, the administrator stops hb on that node and does not copy the file to
   * it.
   */
  #roll(nth: number, at: number, spacing: number): readonly ScheduledFault[] {
    const { random, files } = this;
    const file = files[nth];
    // Use `hb apply` on one node, or else edit the file on each host.
    if (file !== undefined && random.chance(0.3)) {
      return [{ at, fault: { kind: "apply", node: random.pick(this.#names), file: nth } }];
    }
    const reached = random.chance(0.6) ? 1 : 0.6;
    return this.#names.flatMap((node): readonly ScheduledFault[] => {
      const when = at + spacing * random.next();
      if (file === undefined || !random.chance(reached)) return [];
      if (hasNode(file, node)) return [{ at: when, fault: { kind: "reload", node, file: nth } }];
      // The administrator sometimes stops the removed node late.
      const late = random.pick([0, 0, 3, 6]) * DEADTIME;
      return [{ at: when + late, fault: { kind: "leave", node, for: this.#span(20) } }];
    });
  }

  #randomFault(): Fault {
    const { random } = this;
    const node = random.pick(this.#names);
    const short = random.between(1, DEADTIME / 8);
    switch (random.between(0, 9)) {
      case 0:
      case 1:
        return { kind: "crash", node, for: this.#span(4) };
      case 2:
      case 3:
        return this.#cut(node, false);
      case 4:
        return this.#cut(node, true);
      case 5:
        return { kind: "kill", node, for: short };
      case 6:
        return { kind: "wipe", node, what: random.pick(["run", "disk"]), for: short };
      case 7:
        return { kind: "leave", node, for: this.#span(2) };
      case 8:
        return random.chance(0.5)
          ? { kind: "arbiterCut", node, for: this.#span(4) }
          : { kind: "disk", node, for: this.#span(4) };
      default:
        return { kind: "busy", node, stall: random.between(5, 20), for: this.#span(2) };
    }
  }

  #span(maxDeadtimes: number): number {
    return Math.round(DEADTIME * (0.3 + this.random.next() * maxDeadtimes));
  }

  /** Isolates a node. With `oneWay`, the node still receives, but cannot send. */
  #cut(one: NodeName, oneWay: boolean): Fault {
    const ways = this.#names.filter((name) => name !== one).flatMap((name) => [
      { from: one, to: name },
      ...oneWay ? [] : [{ from: name, to: one }],
    ]);
    return { kind: "cut", ways, for: this.#span(8) };
  }
}
