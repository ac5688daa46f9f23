/**
 * Counts how often the runs reach rare situations. A count of zero shows that a situation was not
 * tested.
 */
import type { ResourceAgentOperation } from "../../../src/engine/executor/mod.ts";
import { digestOfQuorumConfig } from "../../../src/config/mod.ts";
import { compareEpochs, type Event, type NodeName } from "../../../src/model/mod.ts";
import type { ClusterStatusSnapshot, Effect } from "../../../src/engine/node/mod.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import type { DatagramInFlight } from "../cluster/transport.ts";

export const COVERAGE_POINTS = [
  "two coordinators at once",
  "two coordinators with quorum at once",
  "an order refused: of another epoch",
  "an order refused: for another life",
  "an order repeated",
  "an epoch overtaken",
  "the arbiter's vote handed over",
  "a lease ended",
  "a lease ended while stopping",
  "a lease ended while starting",
  "a long sleep noticed",
  "a replayed datagram refused",
  "a farewell brought once more",
  "a report overtaken by a keepalive",
  "a keepalive overtaken",
  "a message in parts",
  "a whole report asked for",
  "a node heard only through another",
  "a node heard that does not hear",
  "a node fenced",
  "several holders found",
  "a start elsewhere while a node is silent",
  "started beside itself while it moves",
  "adopted by the next life",
  "a change proposed",
  "a change joint",
  "a change taken",
  "a change taken back",
  "a change refused",
  "a node left behind by a change",
  "a life begun while joint",
  "a life begun with another file",
] as const;
export type CoveragePoint = typeof COVERAGE_POINTS[number];

export class CoverageCounts {
  readonly #counts = new Map<CoveragePoint, number>(COVERAGE_POINTS.map((point) => [point, 0]));

  add(point: CoveragePoint, times = 1): void {
    this.#counts.set(point, (this.#counts.get(point) ?? 0) + times);
  }

  of(point: CoveragePoint): number {
    return this.#counts.get(point) ?? 0;
  }

  /** Returns one line per situation, the rarest first. */
  lines(): readonly string[] {
    return [...this.#counts].sort(([, one], [, other]) => one - other)
      .map(([point, count]) => `${String(count).padStart(9)}  ${point}`);
  }
}

/**
 * The number of simulation events between two samples of a node's state. Sampling after every event
 * would be too slow, because a sample costs more than an event.
 */
const SAMPLE_PERIOD = 20;

/** Observes one run and adds the situations that it reaches to the coverage counts. */
export class CoverageObserver {
  readonly #runningAgents = new Map<string, number>();
  /**
   * The highest datagram sequence number that has arrived, by sender, receiver and message kind.
   */
  readonly #last = new Map<string, number>();
  readonly #epochs = new Map<NodeName, NonNullable<ClusterStatusSnapshot["epoch"]>>();
  #voteOf: string | null = null;
  #seenReplays = new Map<NodeName, number>();

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly coverage: CoverageCounts,
  ) {
    cluster.transport.onArrival = (addressed) => this.#onArrival(addressed);
    cluster.onEffect = (name, effect) => this.#onEffect(name, effect);
  }

  /** Updates the coverage counts when an agent starts (`begins` is true) or exits. */
  onAgent(name: NodeName, { action, resource }: ResourceAgentOperation, begins: boolean): void {
    const isOutrun = action === "start" && begins && resource.overlap === true &&
      [...this.cluster.hosts].some(([other, { running }]) =>
        other !== name && running.has(resource.id)
      );
    if (isOutrun) this.coverage.add("started beside itself while it moves");
    const key = `${action} ${name}`;
    this.#runningAgents.set(
      key,
      Math.max(0, (this.#runningAgents.get(key) ?? 0) + (begins ? 1 : -1)),
    );
  }

  afterStep(name: NodeName): void {
    if (this.cluster.events % SAMPLE_PERIOD !== 0) return;
    const { coverage, cluster } = this;
    const leads = [...cluster.daemons].filter(([, { node }]) => node.lastPlan !== null);
    if (leads.length > 1) {
      coverage.add("two coordinators at once");
      const held = leads.filter(([, { node }]) => node.snapshot(cluster.now).quorum.held);
      if (held.length > 1) coverage.add("two coordinators with quorum at once");
    }
    const holder = cluster.external.arbiter.holder;
    if (holder !== null && holder !== this.#voteOf) {
      if (this.#voteOf !== null) coverage.add("the arbiter's vote handed over");
      this.#voteOf = holder;
    }
    this.#sampleQuorumConfig(name);
    const seen = cluster.daemons.get(name)?.node.snapshot(cluster.now);
    if (seen !== undefined) this.#sampleSnapshot(name, seen);
  }

  #sampleQuorumConfig(name: NodeName): void {
    const { cluster, coverage } = this;
    const own = cluster.host(name).disk.config;
    if (cluster.files.length < 2 || own === null || own.next !== null) return;
    const isBehind = [...cluster.hosts.values()].some(({ disk: { config: other } }) =>
      other !== null && other.number > own.number && other.next === null
    );
    if (isBehind) coverage.add("a node left behind by a change");
  }

  #sampleSnapshot(name: NodeName, { epoch, nodes, counters }: ClusterStatusSnapshot): void {
    const { coverage, cluster } = this;
    const before = this.#epochs.get(name);
    if (epoch !== null) {
      if (before !== undefined && before.node !== epoch.node && compareEpochs(epoch, before) > 0) {
        const old = cluster.daemons.get(before.node)?.node.lastPlan ?? null;
        if (old !== null) coverage.add("an epoch overtaken");
      }
      this.#epochs.set(name, epoch);
    }
    const unheard = nodes.filter(({ name: other, because, generation }) =>
      (because === "silent" || because === "unseen") && generation !== null &&
      cluster.daemons.has(other)
    );
    if (unheard.length > 0 && nodes.some(({ because }) => because === "heard")) {
      coverage.add("a node heard only through another");
    }
    if (nodes.some(({ hearsUs }) => hearsUs === false)) {
      coverage.add("a node heard that does not hear");
    }
    const replays = counters["junk.replayed"] ?? 0;
    coverage.add(
      "a replayed datagram refused",
      Math.max(0, replays - (this.#seenReplays.get(name) ?? 0)),
    );
    this.#seenReplays.set(name, replays);
  }

  #onArrival({ from, to, kind, nth, bytes }: DatagramInFlight): void {
    const { coverage, cluster } = this;
    const way = `${from}>${to}`;
    const latest = (of: string) => this.#last.get(`${way} ${of}`) ?? 0;
    if (kind === "report" && latest("keepalive") > nth) {
      coverage.add("a report overtaken by a keepalive");
    }
    if (kind === "keepalive" && latest("keepalive") > nth) coverage.add("a keepalive overtaken");
    if (kind === "farewell" && latest("farewell") >= nth) {
      coverage.add("a farewell brought once more");
    }
    if (kind === "want") coverage.add("a whole report asked for");
    if (kind === "rest") coverage.add("a message in parts");
    if (kind === "instruct") {
      if (latest("instruct") > 0) coverage.add("an order repeated");
      const seen = cluster.daemons.get(to)?.node.snapshot(cluster.now);
      const order = parseOrderHeader(bytes);
      if (seen !== undefined && order !== null) {
        if (order.generation !== seen.generation) {
          coverage.add("an order refused: for another life");
        } else if (seen.epoch === null || compareEpochs(order.epoch, seen.epoch) !== 0) {
          coverage.add("an order refused: of another epoch");
        }
      }
    }
    this.#last.set(`${way} ${kind}`, Math.max(latest(kind), nth));
  }

  #onEffect(name: NodeName, effect: Effect): void {
    const { coverage, cluster } = this;
    if (effect.kind === "runAgent" && effect.operation.action === "start") {
      const silent = cluster.names.some((other) => other !== name && !cluster.daemons.has(other));
      if (silent) coverage.add("a start elsewhere while a node is silent");
    }
    if (effect.kind !== "report") return;
    const isRunning = (action: string) => (this.#runningAgents.get(`${action} ${name}`) ?? 0) > 0;
    switch (effect.event.kind) {
      case "releasing":
        coverage.add("a lease ended");
        if (isRunning("stop")) coverage.add("a lease ended while stopping");
        if (isRunning("start")) coverage.add("a lease ended while starting");
        return;
      case "paused":
        return coverage.add("a long sleep noticed");
      case "fenced":
        return coverage.add("a node fenced");
      case "severalHolders":
        return coverage.add("several holders found");
      case "adopted":
        return coverage.add("adopted by the next life");
      case "started":
        return this.#onStart(name);
      default: {
        const point = CHANGES[effect.event.kind];
        if (point !== undefined) coverage.add(point);
      }
    }
  }

  /**
   * Counts two rare situations when a daemon starts:
   * - A change of the quorum configuration is in progress (Raft's joint consensus).
   * - The quorum configuration in cluster.toml differs from the one in the daemon's saved state.
   */
  #onStart(name: NodeName): void {
    const { disk: { config: kept }, file } = this.cluster.host(name);
    if (kept === null || file === null || kept.number === 0) return;
    if (kept.next !== null) this.coverage.add("a life begun while joint");
    if (digestOfQuorumConfig(kept.active) !== digestOfQuorumConfig(file)) {
      this.coverage.add("a life begun with another file");
    }
  }
}

const CHANGES: Partial<Record<Event["kind"], CoveragePoint>> = {
  configProposed: "a change proposed",
  configJoint: "a change joint",
  reconfigured: "a change taken",
  configWithdrawn: "a change taken back",
  configRefused: "a change refused",
};

type Order = {
  readonly epoch: NonNullable<ClusterStatusSnapshot["epoch"]>;
  readonly generation: number;
};

const ascii = new TextDecoder("latin1");

/**
 * Parses a datagram in which the DC dispatches a resource action to a node. Returns the DC's epoch
 * and that node's generation. Returns null if these fields are in another fragment of the message.
 */
export function parseOrderHeader(bytes: Uint8Array): Order | null {
  const head = ascii.decode(bytes);
  // The patterns allow further fields, which a later version of hb may append.
  const epoch = /"epoch":\{"counter":(\d+),"node":"([^"]+)","generation":(\d+)/.exec(head);
  const target = /"to":\{"node":"[^"]+","generation":(\d+)/.exec(head);
  if (epoch === null || target === null) return null;
  const [, counter, node, generation] = epoch;
  return {
    epoch: { counter: Number(counter), node: node as NodeName, generation: Number(generation) },
    generation: Number(target[1]),
  };
}
