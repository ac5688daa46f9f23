/**
 * Simulates cluster membership on several nodes with skewed clocks, unreliable links, suspends and
 * restarts. It looks for moments at which one node could take over while another still runs
 * resources. The classes under test are `Membership` and `Absences`.
 */
import {
  Absences,
  hasQuorum,
  Membership,
  PEER_CLOCK_FRACTION,
} from "../../../../src/engine/membership/mod.ts";
import { Random } from "../../../../src/base/mod.ts";
import {
  asInstant,
  type ClusterConfig,
  earliestInstant,
  type InheritedLease,
  type Instant,
  instantAfter,
  millisBetween,
  type NodeName,
} from "../../../../src/model/mod.ts";
import type { ReceivedDatagram, SenderLifecyclePhase } from "../../../../src/engine/wire/mod.ts";
import { ETH0, keepalive, received } from "./membership_cluster.ts";

export interface SkewedClusterOptions {
  readonly config: ClusterConfig;
  /** The rate of each node's clock. */
  readonly rates: readonly number[];
  readonly leasePart?: number;
  readonly seed: number;
  /** The maximum delay of a datagram. */
  readonly slowest: number;
  readonly loss: number;
}

/** How long the arbiter keeps a vote that is not renewed. */
const TTL = 3000;

const STEP = 10;

interface SimulatedNode {
  membership: Membership;
  generation: number;
  /** The latest generation received from each peer. */
  readonly peerGenerations: Map<NodeName, number>;
  /**
   * While the node's daemon is down, this holds the lease that the next daemon will inherit. Null
   * while the daemon is running.
   */
  pendingRestart: { readonly left: InheritedLease } | null;
  absences: Absences;
  /**
   * The node has the arbiter's vote until this time, measured on its own clock. Its peers may also
   * count that vote toward their quorum.
   */
  lendsUntil: Instant;
  readonly rate: number;
  readonly offset: number;
  seq: number;
  lastKeepaliveAt: Instant;
  nextAt: Instant;
  expected: Instant;
  /**
   * The node is suspended or down until this time. It is the simulation's time, not that of the
   * node's skewed clock.
   */
  sleepsUntil: number;
  /** True if the node has run resources continuously since `SkewedCluster.begin` started them. */
  holds: boolean;
  readonly inbox: (() => void)[];
}

export class SkewedCluster {
  readonly names: readonly NodeName[];
  readonly #config: ClusterConfig;
  readonly #shape: SkewedClusterOptions;
  readonly #random: Random;
  readonly #nodes = new Map<NodeName, SimulatedNode>();
  readonly #cut = new Set<string>();
  readonly #underWay: {
    readonly at: number;
    readonly to: SimulatedNode;
    readonly run: () => void;
  }[] = [];
  #vote: { readonly to: NodeName; readonly endsAt: number } | null = null;
  time = 0;

  constructor(shape: SkewedClusterOptions) {
    const { config, rates, seed, leasePart } = shape;
    this.#shape = shape;
    this.#config = config;
    this.#random = new Random(seed);
    this.names = config.nodes.map(({ name }) => name);
    for (const [index, name] of this.names.entries()) {
      const offset = 1_000_000 * index;
      const now = asInstant(offset);
      const membership = new Membership(config, name, 1, now, null, leasePart);
      this.#nodes.set(name, {
        membership,
        generation: 1,
        peerGenerations: new Map(),
        pendingRestart: null,
        absences: new Absences(membership),
        lendsUntil: now,
        rate: rates[index] ?? 1,
        offset,
        seq: 0,
        lastKeepaliveAt: now,
        nextAt: instantAfter(now, this.#random.between(1, config.keepalive)),
        expected: now,
        sleepsUntil: 0,
        holds: false,
        inbox: [],
      });
    }
  }

  /**
   * Starts resources on every node that has a lease. A node keeps running them until it loses its
   * lease.
   */
  begin(): void {
    for (const one of this.#nodes.values()) {
      one.holds = one.membership.hasQuorumLease(this.#now(one));
    }
  }

  cut(from: NodeName, to: NodeName): void {
    this.#cut.add(`${from}>${to}`);
  }

  heal(): void {
    this.#cut.clear();
  }

  sleep(name: NodeName, millis: number): void {
    this.#of(name).sleepsUntil = this.time + millis;
  }

  /**
   * Kills the node's daemon and restarts it after `downFor` ms. The resources keep running if the
   * daemon is back before the node's lease expires.
   */
  kill(name: NodeName, downFor: number): void {
    const one = this.#of(name);
    one.pendingRestart ??= { left: one.membership.inheritableLease };
    this.sleep(name, downFor);
  }

  /** Shuts the daemon down cleanly, and restarts it after `downFor`. */
  leave(name: NodeName, downFor: number): void {
    const one = this.#of(name);
    if (this.#sleeps(one)) return;
    this.#sendHeartbeat(name, one, this.#now(one), "left");
    one.holds = false;
    this.kill(name, downFor);
  }

  /**
   * Gives the arbiter's vote to the node `to`, unless another node has it. If `to` already has the
   * vote, it is renewed.
   */
  lend(to: NodeName): void {
    const outbox = this.#of(to);
    if (this.#config.arbiter === null || this.#sleeps(outbox)) return;
    if (this.#vote !== null && this.#vote.to !== to && this.time < this.#vote.endsAt) return;
    this.#vote = { to, endsAt: this.time + TTL };
    const until = instantAfter(this.#now(outbox), TTL * 0.75);
    outbox.membership.setArbiter(until);
    outbox.lendsUntil = until;
  }

  /**
   * Lists the takeovers that would cause a split brain now. The entry `n1 from n2` means that n1
   * may take over although n2 still runs resources.
   */
  takeovers(
    judge: (one: Absences, name: NodeName, of: Membership) => boolean,
  ): readonly string[] {
    return this.names.flatMap((name) => {
      const one = this.#of(name);
      const now = this.#now(one);
      if (this.#sleeps(one) || !hasQuorum(one.membership.votes(this.#members(one), now))) return [];
      return this.names.filter((other) => {
        const peer = this.#of(other);
        return other !== name && peer.holds && !this.#sleeps(peer) &&
          judge(one.absences, other, one.membership);
      }).map((other) => `${name} from ${other}`);
    });
  }

  /** Runs the simulation for `millis` milliseconds, and calls `afterEach` after each tick. */
  run(millis: number, afterEach: () => void = () => {}): void {
    for (let left = millis; left > 0; left -= STEP) {
      this.time += STEP;
      const due = this.#underWay.filter(({ at }) => at <= this.time);
      for (const each of due) this.#underWay.splice(this.#underWay.indexOf(each), 1);
      for (const { to, run } of due) if (to.pendingRestart === null) to.inbox.push(run);
      for (const name of this.names) this.#turn(name);
      afterEach();
    }
  }

  /**
   * Runs a node for one tick of the simulation. Like the real engine, the node first checks whether
   * it was paused, and only then reads its messages.
   */
  #turn(name: NodeName): void {
    const one = this.#of(name);
    if (this.#sleeps(one)) return;
    const now = this.#now(one);
    if (one.pendingRestart !== null) this.#restart(name, one, one.pendingRestart.left, now);
    this.#noticeSleep(one, now);
    this.#settle(one, now);
    for (const deliver of one.inbox.splice(0)) deliver();
    this.#settle(one, now);
    if (now >= one.nextAt) this.#sendHeartbeat(name, one, now);
    one.expected = earliestInstant(one.nextAt, one.membership.deadline());
  }

  #restart(name: NodeName, one: SimulatedNode, left: InheritedLease, now: Instant): void {
    one.generation += 1;
    const { leasePart } = this.#shape;
    one.membership = new Membership(this.#config, name, one.generation, now, left, leasePart);
    one.absences = new Absences(one.membership);
    one.pendingRestart = null;
    one.inbox.length = 0;
    one.peerGenerations.clear();
    one.seq = 0;
    one.lastKeepaliveAt = now;
    one.nextAt = now;
    one.expected = now;
  }

  #noticeSleep(one: SimulatedNode, now: Instant): void {
    const overslept = millisBetween(one.expected, now);
    if (overslept <= this.#config.keepalive / 2) return;
    one.membership.discountPause(overslept, now);
    if (millisBetween(one.lastKeepaliveAt, now) <= one.membership.lease) return;
    one.membership.resetAfterPause(now);
    one.absences = new Absences(one.membership);
    one.holds = false;
  }

  #settle(one: SimulatedNode, now: Instant): void {
    one.membership.tick(now);
    const members = this.#members(one);
    if (hasQuorum(one.membership.votes(members, now))) one.absences.settle(members, true, now);
    else one.absences.clear();
    if (!one.membership.hasQuorumLease(now)) one.holds = false;
  }

  /**
   * Returns the peers that this node would count as cluster members if it were the DC. Each of them
   * exchanges heartbeats with this node in both directions, and has granted this node a lease.
   */
  #members({ membership, ...one }: SimulatedNode): readonly NodeName[] {
    const now = this.#now(one);
    return membership.names.filter((name) =>
      membership.isMutual(name) && membership.hasLeaseFrom(name, now)
    );
  }

  #sendHeartbeat(
    from: NodeName,
    one: SimulatedNode,
    now: Instant,
    phase: SenderLifecyclePhase = "ready",
  ): void {
    one.seq += 1;
    one.nextAt = instantAfter(now, this.#config.keepalive);
    one.lastKeepaliveAt = now;
    one.membership.noteSent(one.seq, now);
    const { membership, generation, seq } = one;
    const message = {
      ...keepalive(membership.echoes(now), phase, membership.listening(now)),
      lent: membership.hasArbiter(now)
        ? Math.max(0, millisBetween(now, one.lendsUntil)) * PEER_CLOCK_FRACTION
        : null,
    };
    const datagram = received({ from, generation, seq, message }, now);
    for (const to of this.names) {
      if (to === from || this.#cut.has(`${from}>${to}`)) continue;
      if (this.#random.chance(this.#shape.loss)) continue;
      this.#send(to, datagram);
      if (this.#random.chance(0.1)) this.#send(to, { ...datagram, first: false });
    }
  }

  #send(to: NodeName, received: ReceivedDatagram): void {
    const one = this.#of(to);
    const { from, generation } = received;
    const run = () => {
      if (generation < (one.peerGenerations.get(from) ?? 0)) return;
      one.peerGenerations.set(from, generation);
      one.membership.receive(received, ETH0, this.#now(one));
    };
    const delay = this.#random.between(1, this.#shape.slowest);
    this.#underWay.push({ at: this.time + delay, to: one, run });
  }

  #sleeps({ sleepsUntil }: SimulatedNode): boolean {
    return this.time < sleepsUntil;
  }

  #now({ rate, offset }: Pick<SimulatedNode, "rate" | "offset">): Instant {
    return asInstant(this.time * rate + offset);
  }

  #of(name: NodeName): SimulatedNode {
    return this.#nodes.get(name) as SimulatedNode;
  }
}
