/**
 * Simulates nodes that compete for the arbiter's vote, with drifting clocks and an unreliable
 * network to etcd. After every event, it checks that at most one node has the vote.
 */
import {
  ArbiterLease,
  type ArbiterRequest,
  type ArbiterResponse,
} from "../../../../src/engine/arbiter/mod.ts";
import { Random } from "../../../../src/base/mod.ts";
import {
  type ArbiterConfig,
  asInstant,
  asNodeName,
  type Instant,
  type Millis,
} from "../../../../src/model/mod.ts";
import { SimulatedStore, type StoreFault } from "./simulated_store.ts";

export const TTL: Millis = 4000;
export const CONFIG: ArbiterConfig = {
  kind: "etcd",
  endpoints: ["http://192.0.2.1:2379"],
  key: "/hb/test",
  ttl: TTL,
  timeout: TTL / 4,
  username: null,
  passwordFile: null,
  caFile: null,
  certFile: null,
  keyFile: null,
};

/** The maximum error of a clock's rate. */
const DRIFT = 0.001;

/**
 * A deliberate bug that the simulation must detect. With `countsFromAnswer`, a node wrongly
 * measures its lease from the arbiter's response instead of from its own request.
 */
export type PlantedArbiterBug = StoreFault | "countsFromAnswer";

/** The rates of the injected faults. All zeros means no faults. */
export interface FaultRates {
  /** How many messages out of every thousand are lost (`lost`) or delayed (`late`). */
  readonly lost: number;
  readonly late: number;
  /** The maximum delay of a late message. */
  readonly lateBy: Millis;
  /**
   * How often the simulated etcd expires a lease too early, per thousand seconds. The remaining
   * fields use the same unit.
   */
  readonly endsEarly: number;
  readonly pauses: number;
  readonly restarts: number;
  readonly changesMind: number;
}

export const NO_FAULTS: FaultRates = {
  lost: 0,
  late: 0,
  lateBy: 0,
  endsEarly: 0,
  pauses: 0,
  restarts: 0,
  changesMind: 0,
};

interface Contestant {
  readonly name: string;
  readonly rate: number;
  readonly offset: Millis;
  lease: ArbiterLease;
  generation: number;
  wanted: boolean;
  pausedUntil: Millis;
  answeredHeldAt: Instant | null;
  /**
   * The simulated time at which the node last had the arbiter's vote. Null if the node has since
   * released the vote.
   */
  countedAt: Millis | null;
  holds: boolean;
}

interface Later {
  readonly at: Millis;
  readonly happens: () => void;
}

export class ArbiterSimulation {
  time: Millis = 0;
  /** The violations of mutual exclusion found so far. */
  readonly violations: string[] = [];
  readonly nodes: readonly Contestant[];
  readonly #random: Random;
  readonly #store: SimulatedStore;
  readonly #storeRate: number;
  #queue: Later[] = [];

  constructor(
    count: number,
    seed: number,
    public trouble: FaultRates,
    private readonly fault: PlantedArbiterBug | null = null,
  ) {
    this.#random = new Random(seed);
    this.#store = new SimulatedStore(fault === "countsFromAnswer" ? null : fault);
    this.#storeRate = this.#drawRate();
    this.nodes = Array.from({ length: count }, (_, index) => this.#admit(`n${index + 1}`));
  }

  #admit(name: string): Contestant {
    const node = {
      name,
      rate: this.#drawRate(),
      offset: this.#random.between(0, 1_000_000),
      generation: 0,
      wanted: false,
      pausedUntil: 0,
      answeredHeldAt: null,
      countedAt: null,
      holds: false,
    };
    const at = (node.offset + node.rate * this.time) as Instant;
    return { ...node, lease: new ArbiterLease(CONFIG, asNodeName(name), null, at) };
  }

  #drawRate(): number {
    return 1 + (this.#random.next() * 2 - 1) * DRIFT;
  }

  clockOf({ rate, offset }: Contestant): Instant {
    return asInstant(offset + rate * this.time);
  }

  want(node: Contestant, wanted: boolean): void {
    node.wanted = wanted;
    if (!wanted) node.countedAt = null;
    node.lease.want(wanted, this.clockOf(node));
    this.#after(node);
  }

  /** Crashes the node. Its requests that are in transit still reach the store. */
  crash(node: Contestant): void {
    node.generation += 1;
    node.pausedUntil = Infinity;
    this.#checkExclusion(node);
  }

  restart(node: Contestant): void {
    node.generation += 1;
    node.pausedUntil = 0;
    node.lease = new ArbiterLease(CONFIG, asNodeName(node.name), null, this.clockOf(node));
    node.answeredHeldAt = null;
    node.countedAt = null;
    this.want(node, node.wanted);
  }

  endLeaseTooEarly(): void {
    this.#store.endLeaseTooEarly();
  }

  run(length: Millis, until: () => boolean = () => false): void {
    const end = this.time + length;
    while (this.time < end && !until()) {
      this.time += 10;
      if (this.time % 100 === 0) this.#disturb();
      this.#settleDue();
      for (const node of this.nodes) this.#turn(node);
      for (const node of this.nodes) this.#checkExclusion(node);
    }
  }

  holders(): readonly string[] {
    return this.nodes.filter(({ holds }) => holds).map(({ name }) => name);
  }

  #disturb(): void {
    const perTick = (perThousandSeconds: number) => this.#random.chance(perThousandSeconds / 1e4);
    if (perTick(this.trouble.endsEarly)) this.#store.endLeaseTooEarly();
    for (const node of this.nodes) {
      if (perTick(this.trouble.pauses)) {
        node.pausedUntil = this.time + this.#random.between(10, 3 * TTL);
      }
      if (perTick(this.trouble.restarts)) this.restart(node);
      if (perTick(this.trouble.changesMind) && node.pausedUntil <= this.time) {
        this.want(node, !node.wanted);
      }
    }
  }

  #settleDue(): void {
    const due = this.#queue.filter(({ at }) => at <= this.time).sort((a, b) => a.at - b.at);
    this.#queue = this.#queue.filter(({ at }) => at > this.time);
    for (const { happens } of due) happens();
  }

  #turn(node: Contestant): void {
    if (node.pausedUntil > this.time) return;
    if (node.pausedUntil !== 0) {
      node.pausedUntil = 0;
      if (this.#random.chance(0.5)) node.lease.resetAfterPause(this.clockOf(node));
    }
    if (this.clockOf(node) >= node.lease.deadline()) node.lease.tick(this.clockOf(node));
    this.#after(node);
  }

  #after(node: Contestant): void {
    for (const request of node.lease.drain()) this.#send(node, request);
  }

  /**
   * Simulates a request to the arbiter in three stages, each with its own delay. First etcd updates
   * the lease, then it updates the key that records the vote, and then the response arrives.
   */
  #send(node: Contestant, request: ArbiterRequest): void {
    const { generation } = node;
    const answer = (answer: ArbiterResponse) => this.#answer(node, generation, request.id, answer);
    // Always schedule a timeout for the request, as the daemon does. The node ignores the timeout
    // if the response arrives first. Sometimes the timeout fires late.
    const givenUpAt = this.time + CONFIG.timeout * this.#random.pick([1, 1, 1.9]);
    this.#queue.push({
      at: givenUpAt,
      happens: () => answer({ kind: "failed", why: "no answer in time" }),
    });
    if (this.#random.chance(this.trouble.lost / 1000)) return;
    this.#in(() => {
      const isDeposed = this.#random.chance(this.trouble.endsEarly / 1000);
      const granted = this.#store.beginWith(request, this.#storeClock, isDeposed);
      this.#in(() => {
        const response = this.#store.endWith(request, granted, this.#storeClock);
        if (!this.#random.chance(this.trouble.lost / 1000)) this.#in(() => answer(response));
      });
    });
  }

  #answer(node: Contestant, generation: number, id: number, answer: ArbiterResponse): void {
    if (node.generation !== generation) return;
    // A paused process receives the response when it resumes.
    if (node.pausedUntil > this.time) {
      this.#queue.push({
        at: node.pausedUntil,
        happens: () => this.#answer(node, generation, id, answer),
      });
      return;
    }
    node.lease.answered(id, answer, this.clockOf(node));
    if (answer.kind === "held") node.answeredHeldAt = this.clockOf(node);
    this.#checkExclusion(node);
    this.#after(node);
  }

  #in(happens: () => void): void {
    const isLate = this.#random.chance(this.trouble.late / 1000);
    const delay = isLate
      ? this.#random.between(1, this.trouble.lateBy)
      : this.#random.between(1, 5);
    this.#queue.push({ at: this.time + delay, happens });
  }

  get #storeClock(): Millis {
    return this.time * this.#storeRate;
  }

  /**
   * Checks that the arbiter's vote never passes from one node to another too quickly. The gap must
   * be at least a quarter of the vote's `ttl`, so that the first node can stop its resources. No
   * gap is required if the first node released the vote voluntarily.
   */
  #checkExclusion(node: Contestant): void {
    const holds = this.#counts(node);
    if (holds && !node.holds) {
      for (const other of this.nodes) {
        if (other === node || other.countedAt === null) continue;
        const ago = this.time - other.countedAt;
        if (ago < TTL / 4 * (1 - 4 * DRIFT) - 20) {
          this.violations.push(`${this.time}: ${node.name} has it ${ago}ms after ${other.name}`);
        }
        if (ago === 0) this.violations.push(`${this.time}: ${node.name} and ${other.name} have it`);
      }
    }
    node.holds = holds;
    if (holds) node.countedAt = this.time;
  }

  #counts(node: Contestant): boolean {
    if (node.pausedUntil === Infinity) return false;
    const now = this.clockOf(node);
    if (this.fault !== "countsFromAnswer") return node.lease.holds(now);
    const { answeredHeldAt } = node;
    return node.wanted && answeredHeldAt !== null && now < answeredHeldAt + TTL * 3 / 4;
  }
}
