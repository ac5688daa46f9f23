/** Tracks the liveness of the other node in a two-node Heartbeat 3 cluster. */
import {
  heartbeatMessageFieldValue,
  parseHexField,
  type ReceivedHeartbeatMessage,
} from "../protocol/mod.ts";
import {
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  type NodeName,
} from "../../../model/mod.ts";

/**
 * The peer's liveness:
 * - `unseen`: it has sent no message since this node started.
 * - `alive`: it is sending messages.
 * - `silent`: it was declared dead.
 * - `left`: it shut down cleanly. Further messages of that generation are ignored.
 */
export type Heartbeat3PeerState = "unseen" | "alive" | "silent" | "left";

/**
 * What a message reveals about the peer:
 * - `none`: nothing has changed.
 * - `newLife`: the peer has started a new generation.
 * - `returned`: the peer was declared dead, but had only been unreachable.
 */
export type Heartbeat3PeerLivenessChange = "none" | "newLife" | "returned";

export interface Heartbeat3PeerTimeouts {
  readonly deadtime: Millis;
  readonly initdead: Millis;
}

/**
 * The name of an extra field in `status` messages, by which nodes that run hb recognise each other.
 * Heartbeat ignores the field.
 */
export const PROTOCOL_SWITCH_FIELD_NAME = "hb";

/**
 * The value of the field that hb adds to Heartbeat's `status` messages:
 * - `member`: the node stays in Heartbeat 3 mode.
 * - `leaves`: the node is ready to switch to hb's own protocol.
 */
export type NativeProtocolSwitchIntent = "member" | "leaves";

/**
 * hb caps the deadtime that the peer advertises at this value. The cap must exceed the configured
 * deadtime, because a restarting Heartbeat node adds 30 s to it.
 */
const MAX_DEADTIME: Millis = 3_600_000;

export class Heartbeat3PeerLivenessTracker {
  #state: Heartbeat3PeerState = "unseen";
  #lastMessageAt: Instant;
  #aliveSince: Instant | null = null;
  #generation = 0;
  /** The deadtime that the peer advertises. Heartbeat also honours this value. */
  #advertisedDeadtime: Millis = 0;
  #hb: NativeProtocolSwitchIntent | null = null;
  #isActive = false;
  #isLate = false;

  constructor(readonly name: NodeName, private times: Heartbeat3PeerTimeouts, now: Instant) {
    this.#lastMessageAt = now;
  }

  configure(times: Heartbeat3PeerTimeouts): void {
    this.times = times;
  }

  get state(): Heartbeat3PeerState {
    return this.#state;
  }

  get generation(): number {
    return this.#generation;
  }

  /**
   * The peer's intent in its latest `status` message: to stay in Heartbeat 3 mode, or to switch to
   * hb's own protocol. Null if the peer runs Heartbeat instead of hb, or has sent no status yet.
   */
  get hb(): NativeProtocolSwitchIntent | null {
    return this.#hb;
  }

  /** Whether the peer's status is `active`, which means that it can run resources. */
  get isActive(): boolean {
    return this.#isActive;
  }

  get aliveSince(): Instant | null {
    return this.#aliveSince;
  }

  silentFor(now: Instant): Millis {
    return millisBetween(this.#lastMessageAt, now);
  }

  /** Whether the peer has sent no message for longer than `warntime`. */
  get isLate(): boolean {
    return this.#isLate;
  }

  receive(
    { type, generation, message }: ReceivedHeartbeatMessage,
    now: Instant,
  ): Heartbeat3PeerLivenessChange {
    const isNew = generation > this.#generation;
    if (this.#state === "left" && !isNew) return "none";
    const wasDead = this.#state === "silent";
    if (this.#state !== "alive") this.#aliveSince = now;
    this.#state = "alive";
    this.#lastMessageAt = now;
    this.#isLate = false;
    this.#generation = generation;
    if (isNew) this.#isActive = false;
    if (type === "status") {
      this.#advertisedDeadtime = Math.min(parseHexField(message, "dt") ?? 0, MAX_DEADTIME);
      this.#isActive = heartbeatMessageFieldValue(message, "st") === "active";
      const flag = heartbeatMessageFieldValue(message, PROTOCOL_SWITCH_FIELD_NAME);
      this.#hb = flag === "member" || flag === "leaves" ? flag : null;
    }
    return isNew ? "newLife" : wasDead ? "returned" : "none";
  }

  leave(): void {
    this.#state = "left";
    this.#isActive = false;
  }

  /** Declares the peer dead if its deadtime has expired. Returns true only on that transition. */
  checkDeadtime(now: Instant): boolean {
    if (now < this.deadAt()) return false;
    this.#state = "silent";
    this.#isActive = false;
    this.#aliveSince = null;
    return true;
  }

  /** Marks the peer late if `warntime` has expired. Returns true only on that transition. */
  checkWarntime(warntime: Millis, now: Instant): boolean {
    if (this.#isLate || this.#state !== "alive" || this.silentFor(now) <= warntime) return false;
    return this.#isLate = true;
  }

  deadAt(): Instant {
    switch (this.#state) {
      case "unseen":
        return instantAfter(this.#lastMessageAt, this.times.initdead);
      case "alive":
        return instantAfter(
          this.#lastMessageAt,
          Math.max(this.times.deadtime, this.#advertisedDeadtime),
        );
      case "silent":
      case "left":
        return instantAfter(this.#lastMessageAt, Infinity);
    }
  }
}
