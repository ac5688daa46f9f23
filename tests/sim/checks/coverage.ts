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
  "two concurrent DCs",
  "two concurrent DCs with quorum",
  "dispatched action rejected: wrong epoch",
  "dispatched action rejected: wrong generation",
  "action dispatch repeated",
  "epoch superseded",
  "arbiter vote moved to another node",
  "lease expired",
  "lease expired during a stop",
  "lease expired during a start",
  "daemon pause detected",
  "replayed datagram rejected",
  "final heartbeat delivered again",
  "report delivered after a later heartbeat",
  "heartbeats reordered",
  "message fragmented",
  "full report requested",
  "node reachable only through a peer",
  "peer sends heartbeats but receives none",
  "node fenced",
  "split brain detected",
  "resource started while another node's daemon is down",
  "overlapping start during a move",
  "resource adopted by a restarted daemon",
  "configuration change proposed",
  "configuration change in joint consensus",
  "configuration change applied",
  "configuration change withdrawn",
  "configuration change refused",
  "node missed a configuration change",
  "daemon started during joint consensus",
  "daemon started with a different quorum configuration in its file",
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
    if (isOutrun) this.coverage.add("overlapping start during a move");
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
      coverage.add("two concurrent DCs");
      const held = leads.filter(([, { node }]) => node.snapshot(cluster.now).quorum.held);
      if (held.length > 1) coverage.add("two concurrent DCs with quorum");
    }
    const holder = cluster.external.arbiter.holder;
    if (holder !== null && holder !== this.#voteOf) {
      if (this.#voteOf !== null) coverage.add("arbiter vote moved to another node");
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
    if (isBehind) coverage.add("node missed a configuration change");
  }

  #sampleSnapshot(name: NodeName, { epoch, nodes, counters }: ClusterStatusSnapshot): void {
    const { coverage, cluster } = this;
    const before = this.#epochs.get(name);
    if (epoch !== null) {
      if (before !== undefined && before.node !== epoch.node && compareEpochs(epoch, before) > 0) {
        const old = cluster.daemons.get(before.node)?.node.lastPlan ?? null;
        if (old !== null) coverage.add("epoch superseded");
      }
      this.#epochs.set(name, epoch);
    }
    const unheard = nodes.filter(({ name: other, because, generation }) =>
      (because === "silent" || because === "unseen") && generation !== null &&
      cluster.daemons.has(other)
    );
    if (unheard.length > 0 && nodes.some(({ because }) => because === "heard")) {
      coverage.add("node reachable only through a peer");
    }
    if (nodes.some(({ hearsUs }) => hearsUs === false)) {
      coverage.add("peer sends heartbeats but receives none");
    }
    const replays = counters["junk.replayed"] ?? 0;
    coverage.add(
      "replayed datagram rejected",
      Math.max(0, replays - (this.#seenReplays.get(name) ?? 0)),
    );
    this.#seenReplays.set(name, replays);
  }

  #onArrival({ from, to, kind, nth, bytes }: DatagramInFlight): void {
    const { coverage, cluster } = this;
    const way = `${from}>${to}`;
    const latest = (of: string) => this.#last.get(`${way} ${of}`) ?? 0;
    if (kind === "report" && latest("keepalive") > nth) {
      coverage.add("report delivered after a later heartbeat");
    }
    if (kind === "keepalive" && latest("keepalive") > nth) coverage.add("heartbeats reordered");
    if (kind === "farewell" && latest("farewell") >= nth) {
      coverage.add("final heartbeat delivered again");
    }
    if (kind === "want") coverage.add("full report requested");
    if (kind === "rest") coverage.add("message fragmented");
    if (kind === "instruct") {
      if (latest("instruct") > 0) coverage.add("action dispatch repeated");
      const seen = cluster.daemons.get(to)?.node.snapshot(cluster.now);
      const order = parseOrderHeader(bytes);
      if (seen !== undefined && order !== null) {
        if (order.generation !== seen.generation) {
          coverage.add("dispatched action rejected: wrong generation");
        } else if (seen.epoch === null || compareEpochs(order.epoch, seen.epoch) !== 0) {
          coverage.add("dispatched action rejected: wrong epoch");
        }
      }
    }
    this.#last.set(`${way} ${kind}`, Math.max(latest(kind), nth));
  }

  #onEffect(name: NodeName, effect: Effect): void {
    const { coverage, cluster } = this;
    if (effect.kind === "runAgent" && effect.operation.action === "start") {
      const silent = cluster.names.some((other) => other !== name && !cluster.daemons.has(other));
      if (silent) coverage.add("resource started while another node's daemon is down");
    }
    if (effect.kind !== "report") return;
    const isRunning = (action: string) => (this.#runningAgents.get(`${action} ${name}`) ?? 0) > 0;
    switch (effect.event.kind) {
      case "releasing":
        coverage.add("lease expired");
        if (isRunning("stop")) coverage.add("lease expired during a stop");
        if (isRunning("start")) coverage.add("lease expired during a start");
        return;
      case "paused":
        return coverage.add("daemon pause detected");
      case "fenced":
        return coverage.add("node fenced");
      case "severalHolders":
        return coverage.add("split brain detected");
      case "adopted":
        return coverage.add("resource adopted by a restarted daemon");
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
    if (kept.next !== null) this.coverage.add("daemon started during joint consensus");
    if (digestOfQuorumConfig(kept.active) !== digestOfQuorumConfig(file)) {
      this.coverage.add("daemon started with a different quorum configuration in its file");
    }
  }
}

const CHANGES: Partial<Record<Event["kind"], CoveragePoint>> = {
  configProposed: "configuration change proposed",
  configJoint: "configuration change in joint consensus",
  reconfigured: "configuration change applied",
  configWithdrawn: "configuration change withdrawn",
  configRefused: "configuration change refused",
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
