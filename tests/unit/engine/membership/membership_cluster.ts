/** Simulates the `Membership` of several nodes, with separate clocks and links that can fail. */
import { asInstant, asLinkName, type Instant, type NodeName } from "../../../../src/model/mod.ts";
import { Membership } from "../../../../src/engine/membership/mod.ts";
import type {
  FullHeartbeatMessage,
  ReceivedDatagram,
  SenderLifecyclePhase,
} from "../../../../src/engine/wire/mod.ts";
import { clusterConfig, nodes } from "../../../support/cluster_config.ts";

export const KEEPALIVE = 200;
export const DEADTIME = 2000;
export const LEASE = 1500;
export const ETH0 = asLinkName("bcast:eth0");

/**
 * Builds a heartbeat that has the acknowledgements `hears`. Fields that the membership code ignores
 * get default values.
 */
export const keepalive = (
  echoes: FullHeartbeatMessage["hears"],
  phase: SenderLifecyclePhase = "ready",
  listening = 0,
): FullHeartbeatMessage => ({
  kind: "keepalive",
  phase,
  epoch: null,
  coordinator: null,
  highest: 0,
  leads: null,
  configDigest: "d",
  report: 0,
  hears: echoes,
  listening,
  succeeds: null,
  isolated: false,
  lent: null,
  terms: null,
  keys: null,
  release: { version: "0.1.0", lowest: 1, highest: 1 },
});

/**
 * Builds a received datagram that is not relayed and not a replay. `at` is the sender's timestamp.
 */
export const received = (
  fields: Pick<ReceivedDatagram, "from" | "generation" | "seq" | "message">,
  at: number | null,
): ReceivedDatagram => ({
  ...fields,
  at: at === null ? null : Math.round(at),
  ...DIRECT_AND_VERIFIED,
});

const DIRECT_AND_VERIFIED = {
  verified: true,
  hops: 0,
  first: true,
  refused: null,
  isFromClonedHost: false,
  lacks: [],
} satisfies Partial<ReceivedDatagram>;

interface SimulatedNode {
  readonly membership: Membership;
  /** The offset of this node's clock from real time. */
  readonly offset: number;
  seq: number;
}

/**
 * A simulated cluster in which all nodes send their heartbeats at the same real time. On a working
 * link, each arrives after `delay`.
 */
export class MembershipCluster {
  readonly names: readonly NodeName[];
  readonly #nodes = new Map<NodeName, SimulatedNode>();
  readonly #cut = new Set<string>();
  readonly #underWay: { readonly at: number; readonly run: () => void }[] = [];
  time = 0;

  constructor(count: number, private readonly delay = 1) {
    this.names = nodes(count);
    const config = clusterConfig({ nodes: count });
    for (const [index, name] of this.names.entries()) {
      const offset = 1_000_000 * index;
      const membership = new Membership(config, name, 1, asInstant(offset), null);
      this.#nodes.set(name, { membership, offset, seq: 0 });
    }
  }

  of(name: NodeName): Membership {
    return this.#nodeOf(name).membership;
  }

  /** The current time on the node's clock. */
  now(name: NodeName): Instant {
    return asInstant(this.time + this.#nodeOf(name).offset);
  }

  cut(from: NodeName, to: NodeName): void {
    this.#cut.add(`${from}>${to}`);
  }

  heal(): void {
    this.#cut.clear();
  }

  hasQuorumLease(name: NodeName): boolean {
    return this.of(name).hasQuorumLease(this.now(name));
  }

  /** Advances real time in steps of one millisecond. */
  run(millis: number, afterEach: () => void = () => {}): void {
    for (let left = millis; left > 0; left -= 1) {
      if (this.time % KEEPALIVE === 0) { for (const name of this.names) this.#sendHeartbeat(name); }
      this.time += 1;
      const due = this.#underWay.filter(({ at }) => at <= this.time);
      this.#underWay.splice(0, due.length);
      for (const { run } of due) run();
      for (const name of this.names) this.of(name).tick(this.now(name));
      afterEach();
    }
  }

  #sendHeartbeat(from: NodeName): void {
    const node = this.#nodeOf(from);
    const seq = node.seq += 1;
    node.membership.noteSent(seq, this.now(from));
    const now = this.now(from);
    const { membership } = node;
    const message = keepalive(membership.echoes(now), "ready", membership.listening(now));
    for (const to of this.names) {
      if (to === from || this.#cut.has(`${from}>${to}`)) continue;
      const run = () => {
        const datagram = received({ from, generation: 1, seq, message }, now);
        this.of(to).receive(datagram, ETH0, this.now(to));
      };
      this.#underWay.push({ at: this.time + this.delay, run });
    }
  }

  #nodeOf(name: NodeName): SimulatedNode {
    return this.#nodes.get(name) as SimulatedNode;
  }
}
