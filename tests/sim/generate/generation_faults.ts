/**
 * Generates simulation runs with faults that involve daemon restarts and outdated state. The
 * scenarios are:
 * - `replays`: old datagrams are delivered again, even after the receiving daemon has restarted.
 * - `astray`: single messages are lost or delayed while a partition heals.
 * - `wipes`: saved state is lost.
 * - `reverts`: virtual machines are rolled back to a snapshot.
 * - `twins`: a host is cloned.
 * - `sleeps`: a witness is suspended for about the length of a lease.
 */
import { Random } from "../../../src/base/mod.ts";
import { asNodeName, type ClusterConfig, type NodeName, unitsOf } from "../../../src/model/mod.ts";
import { generateGroupsToml, parseConfigLines } from "./config.ts";
import { type Fault, type NetworkPath, type ScheduledFault, WIPE_SCOPES } from "../faults/fault.ts";
import { DATAGRAM_KINDS } from "../cluster/transport.ts";
import type { RunSpec } from "./run_spec.ts";

export type GenerationFaultLoad = "replays" | "astray" | "wipes" | "reverts" | "twins" | "sleeps";

const DEADTIME = 1000;

const GUARDS: readonly (readonly [nodes: number, lines: readonly string[]])[] = [
  [3, []],
  [3, []],
  [2, []],
  [2, [
    '[arbiter]\nkind = "etcd"\nendpoints = ["http://10.0.0.9:2379"]\nttl = "2s"\ntimeout = "400ms"',
  ]],
  [2, [
    '[fencing]\naction = "reboot"\n[[fence]]\nname = "power"\nagent = "fence_first"\ntimeout = "1s"',
    `monitor = "off"\nrandom_delay = "${DEADTIME / 2}ms"`,
  ]],
  [4, []],
];

/**
 * The three-node cluster configurations. Some fault scenarios use only these, because they need a
 * witness, or a third node that can reach both sides of a partition.
 */
const THREE = GUARDS.slice(0, 2);

export function generateGenerationFaultRun(seed: number, load: GenerationFaultLoad): RunSpec {
  const random = new Random(seed);
  const [count, guards] = random.pick(load === "astray" || load === "sleeps" ? THREE : GUARDS);
  const names = Array.from({ length: count }, (_, index) => asNodeName(`n${index + 1}`));
  const shape = { nodes: count, units: 2, keepalive: 100, deadtime: DEADTIME };
  const failback = random.chance(0.5);
  const runners = load === "sleeps" ? names.slice(0, 2) : names;
  const witness = load === "sleeps" ? ['[[node]]\nname = "n3"\nwitness = true'] : [];
  const groups = generateGroupsToml(random, { ...shape, failback }, runners);
  const config = parseConfigLines([...groups, ...guards, ...witness]);
  const skew = random.pick([0, 0, 0.05]);
  const rate = () =>
    load === "sleeps" ? random.pick([0.95, 1, 1.05]) : 1 + skew * (random.next() * 2 - 1);
  const bursts = new FaultBursts(random.fork(), config);
  let at = DEADTIME * 4;
  const rounds = Array.from({ length: random.pick([2, 4, 8]) }, () => {
    const round = bursts.round(load, at);
    at = Math.max(...round.map((each) => each.at)) + DEADTIME * random.pick([1, 4, 10]);
    return round;
  });
  return {
    load,
    seed,
    config,
    networkConditions: {
      loss: random.pick([0, 0, 0.05, 0.3]),
      doubling: 0.02,
      slowest: random.pick([1, 25]),
    },
    // Keep stops fast. A node that loses quorum must be able to stop a group of three resources
    // before the other nodes take over, even with 5% clock drift.
    agentProfile: { slowestStart: 50, slowestStop: 40, startFails: 0 },
    hardware: {
      rates: Object.fromEntries(names.map((name) => [name, rate()])),
      slowestWrite: random.pick([0, 20]),
      boot: DEADTIME,
      slowestDevice: 100,
      slowestArbiter: 50,
      arbiterRate: 1 + skew * (random.next() * 2 - 1),
    },
    starts: {},
    faults: rounds.flat().sort((one, other) => one.at - other.at),
  };
}

/** Generates bursts of related faults. */
class FaultBursts {
  readonly #names: readonly NodeName[];

  constructor(private readonly random: Random, private readonly config: ClusterConfig) {
    this.#names = config.nodes.map(({ name }) => name);
  }

  round(load: GenerationFaultLoad, at: number): readonly ScheduledFault[] {
    switch (load) {
      case "replays":
        return this.random.chance(0.5)
          ? this.#replayFinalHeartbeat(at)
          : this.#replayAnyMessages(at);
      case "astray":
        return this.#loseMessagesDuringHeal(at);
      case "wipes":
        return this.#wipeState(at);
      case "reverts":
        return this.#rollBack(at);
      case "twins":
        return this.#cloneHost(at);
      case "sleeps":
        return this.#suspendWitness(at);
    }
  }

  get #node(): NodeName {
    return this.random.pick(this.#names);
  }

  #other(than: NodeName): NodeName {
    return this.random.pick(this.#names.filter((name) => name !== than));
  }

  #within(part: number): number {
    return Math.round(DEADTIME * part * this.random.next());
  }

  /**
   * Returns the faults for this scenario:
   * - Node A shuts down and starts again.
   * - Node B restarts while it is partitioned from A.
   * - B receives a replay of the heartbeat that announced A's shutdown.
   */
  #replayFinalHeartbeat(at: number): readonly ScheduledFault[] {
    const gone = this.#node;
    const recipient = this.#other(gone);
    const back = at + DEADTIME * 4;
    const length = this.#within(3);
    return [
      { at, fault: { kind: "leave", node: gone, for: DEADTIME + this.#within(1) } },
      { at: back, fault: this.#randomCommand(gone) },
      { at: back + DEADTIME, fault: this.#partition(gone, recipient, length) },
      { at: back + DEADTIME + this.#within(0.3), fault: this.#restart(recipient) },
      ...this.#replays(recipient, back + DEADTIME, 2, ["farewell"]),
    ];
  }

  /** Replays messages of any kind around a restart or a partition. */
  #replayAnyMessages(at: number): readonly ScheduledFault[] {
    const node = this.#node;
    const others = this.random.chance(0.5) ? [{ at, fault: this.#randomCommand(this.#node) }] : [];
    const next = at + this.#within(0.5);
    return [
      ...others,
      { at: next, fault: this.random.chance(0.7) ? this.#restart(node) : this.#cutOff(node) },
      ...this.#replays(this.random.chance(0.7) ? node : this.#node, next, 2.5, DATAGRAM_KINDS),
    ];
  }

  /**
   * Returns the faults for a partition that heals unevenly. Node A is isolated, then reconnects to
   * node B, and only later to node C. While A reconnects, single messages are lost or delayed,
   * usually those from B to C.
   */
  #loseMessagesDuringHeal(at: number): readonly ScheduledFault[] {
    const { random } = this;
    const back = this.#node;
    const still = this.#other(back);
    const between = random.pick(this.#names.filter((name) => name !== back && name !== still));
    const off = DEADTIME * 2 + this.#within(3);
    const healedAt = at + off + this.#within(0.05);
    const way = random.chance(0.8) ? { from: between, to: still } : null;
    return [
      { at, fault: this.#cutOff(back, off) },
      { at, fault: this.#partition(back, still, off + DEADTIME * random.pick([3, 6])) },
      ...Array.from({ length: random.between(1, 3) }, () => ({
        at: healedAt - this.#within(0.05),
        fault: this.#datagramFault(way),
      })),
      {
        at: healedAt + this.#within(0.2),
        fault: this.#randomCommand(random.chance(0.8) ? between : this.#node),
      },
      ...random.chance(0.3) ? [{ at: healedAt, fault: this.#restart(between) }] : [],
    ];
  }

  #wipeState(at: number): readonly ScheduledFault[] {
    const node = this.#node;
    const short = this.random.between(1, DEADTIME / 4);
    const next = at + this.#within(0.5);
    return [
      { at, fault: this.random.chance(0.5) ? this.#cutOff(this.#node) : this.#randomCommand(node) },
      { at: next, fault: { kind: "wipe", node, what: this.random.pick(WIPE_SCOPES), for: short } },
      ...this.random.chance(0.4) ? [{ at: next + short, fault: this.#cutOff(this.#node) }] : [],
    ];
  }

  /** Rolls a host back to a snapshot, which may predate a takeover by the other nodes. */
  #rollBack(at: number): readonly ScheduledFault[] {
    const length = this.random.pick([0.5, 3, 10, 60]) * DEADTIME;
    return [{ at, fault: { kind: "revert", node: this.#node, for: Math.round(length) } }];
  }

  #cloneHost(at: number): readonly ScheduledFault[] {
    const length = this.random.pick([1, 5, 20]) * DEADTIME;
    return [{ at, fault: { kind: "twin", node: this.#node, for: length } }];
  }

  /**
   * Returns the faults for this scenario:
   * - Two nodes are partitioned from each other, but both still reach the witness.
   * - The witness is suspended for a while.
   * - When it resumes, it reaches only one of the two nodes.
   */
  #suspendWitness(at: number): readonly ScheduledFault[] {
    const { random } = this;
    const witness = this.config.nodes.find((node) => node.witness)?.name ?? this.#node;
    const one = this.#other(witness);
    const two = random.pick(this.#names.filter((name) => name !== witness && name !== one));
    const sleeps = at + this.#within(3);
    const length = Math.round(DEADTIME * (0.65 + 0.45 * random.next()));
    const fault: Fault = random.chance(0.5)
      ? { kind: "freeze", node: witness, clock: "goes on", for: length }
      : { kind: "stop", node: witness, for: length };
    const ways = this.#bothWays(one, witness);
    return [
      { at, fault: { kind: "cut", ways: this.#bothWays(one, two), for: DEADTIME * 9 } },
      { at: sleeps, fault },
      { at: sleeps + this.#within(0.3), fault: { kind: "cut", ways, for: DEADTIME * 5 } },
    ];
  }

  #restart(node: NodeName): Fault {
    return this.random.chance(0.7)
      ? { kind: "kill", node, for: this.random.between(1, DEADTIME / 4) }
      : { kind: "crash", node, for: DEADTIME };
  }

  #randomCommand(node: NodeName): Fault {
    const { name: unit } = this.random.pick(unitsOf(this.config));
    return this.random.pick<Fault>([
      { kind: "ask", node, request: { kind: "move", unit, to: this.#node } },
      { kind: "ask", node, request: { kind: "move", unit, to: node } },
      { kind: "ask", node, request: { kind: "standby", node, on: true } },
      { kind: "ask", node, request: { kind: "standby", node, on: false } },
      { kind: "leave", node, for: DEADTIME * 2 },
    ]);
  }

  #replays(
    node: NodeName,
    from: number,
    span: number,
    kinds: typeof DATAGRAM_KINDS | readonly ["farewell"],
  ): readonly ScheduledFault[] {
    return Array.from({ length: this.random.between(3, 20) }, () => ({
      at: from + this.#within(span),
      fault: {
        kind: "replay",
        node,
        what: this.random.pick<typeof DATAGRAM_KINDS[number]>(kinds),
        nth: this.random.between(0, 59),
      },
    }));
  }

  #datagramFault(way: NetworkPath | null): Fault {
    const { random } = this;
    const from = this.#node;
    return {
      kind: "mail",
      way: way ?? { from, to: this.#other(from) },
      what: random.pick(["keepalive", "keepalive", "keepalive", "keepalive", "report", "instruct"]),
      count: random.between(1, 4),
      by: random.chance(0.5) ? null : this.#within(2),
      for: DEADTIME * 2,
    };
  }

  #partition(one: NodeName, other: NodeName, length = DEADTIME + this.#within(5)): Fault {
    const ways = this.#bothWays(one, other);
    return { kind: "cut", ways: this.random.chance(0.3) ? ways.slice(1) : ways, for: length };
  }

  #cutOff(one: NodeName, length = DEADTIME + this.#within(3)): Fault {
    const others = this.#names.filter((name) => name !== one);
    const ways = others.flatMap((other) => this.#bothWays(one, other));
    return { kind: "cut", ways, for: length };
  }

  #bothWays(one: NodeName, other: NodeName): readonly NetworkPath[] {
    return [{ from: one, to: other }, { from: other, to: one }];
  }
}
