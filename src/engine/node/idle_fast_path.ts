/**
 * Skips the full update for a step that changes nothing. In an idle cluster that is nearly every
 * step: a repeated heartbeat, an unchanged monitor result, or this node's own heartbeat timer. Such
 * a step only sends the heartbeat, and takes a third of the time.
 *
 * A node becomes idle after a step that only sent a heartbeat, provided that all nodes are
 * connected. New information ends the fast path. So does any timeout, such as a peer's deadtime or
 * a lease, because each has a deadline.
 */
import { earliest, type Instant, later, type Millis, NEVER } from "../../model/mod.ts";
import {
  equalsIgnoringCounters,
  type Heartbeat,
  isEventTransfer,
  type ReceivedDatagram,
} from "../wire/mod.ts";
import type { Deadlines } from "./deadlines.ts";
import type { Effect } from "./effect.ts";
import type { Input } from "./input.ts";
import type { NodeParts } from "./node_parts.ts";

/**
 * An idle node still runs a full step this often, or with every fifth heartbeat if that is less
 * frequent.
 */
const FULL_STEP_INTERVAL: Millis = 1000;
const FULL_STEP_HEARTBEATS = 5;
/** The components whose deadlines the fast path handles itself. */
const ROUTINE = ["keepalive", "agents"];
/** The components whose deadlines each message from a peer postpones. */
const PEER_TIMEOUTS = ["membership"];
/** The kinds of input that may carry no new information. */
const MAY_REPEAT: readonly Input["kind"][] = ["wake", "datagram", "agentFinished"];

export class IdleFastPath {
  /** When the next full step is due. Null if this node is not idle. */
  #fullStepAt: Instant | null = null;
  /** The earliest deadline that the fast path cannot handle. */
  #due: Instant = NEVER;
  /** The earliest of the deadlines that cannot change while idle, cached at the last full step. */
  #others: Instant = NEVER;
  /** True if the heartbeat timer had expired when this step began. */
  #wasDue = false;
  #hasNews = false;
  /** Null if this step had no datagram. */
  #hasNoMessage: boolean | null = null;
  /** The executor's version when this step began. */
  #version = 0;

  constructor(private readonly parts: NodeParts) {}

  /** Resets the per-step state. Call this at the start of each step. */
  begin(input: Input, now: Instant): void {
    const { executor, outbox } = this.parts;
    this.#wasDue = outbox.isDue(now);
    this.#hasNews = !mayRepeat(input);
    this.#hasNoMessage = input.kind === "sendTransfer" ? true : null;
    this.#version = executor.version;
  }

  /**
   * Notes whether a message carries new information. @param last the sender's previous heartbeat.
   */
  noteMessage(message: ReceivedDatagram, last: Heartbeat | null): void {
    this.#hasNews ||= !isRepetition(message, last);
    const isFragment = message.verified && message.message === null && message.refused === null;
    const isTransfer = message.verified && isEventTransfer(message.message?.kind);
    this.#hasNoMessage = (isFragment || isTransfer) && this.#hasNoMessage !== false;
  }

  /** Notes a datagram that the inbox has discarded. */
  noteDiscarded(): void {
    this.#hasNoMessage ??= true;
  }

  /**
   * True if this step's datagrams were all fragments, event transfers or discarded. A report of 1,000
   * resources has 300 fragments, which a node may relay, or discard until it has verified the sender.
   * A full step for each would delay the heartbeats behind them.
   */
  get hasNoMessage(): boolean {
    return this.#hasNoMessage === true;
  }

  /** True if this step has brought new information. */
  get hasNews(): boolean {
    return this.#hasNews || this.parts.executor.version !== this.#version;
  }

  /**
   * True if this step can take the fast path. The periodic full step waits for a heartbeat, because
   * only a step that sends one can return to idle.
   */
  canSkipFullStep(now: Instant): boolean {
    return !this.hasNews && this.#fullStepAt !== null && now < this.#due &&
      (!this.#wasDue || now < this.#fullStepAt);
  }

  /**
   * Ends a step and returns the next deadline. @param effects null if the step took the fast path.
   */
  end(effects: readonly Effect[] | null, deadlines: Deadlines, now: Instant): Instant {
    if (effects !== null) {
      this.#others = deadlines.except([...ROUTINE, ...PEER_TIMEOUTS]);
      const isQuiet = this.#wasDue && effects.every(isHeartbeatEffect) &&
        this.#isFullyConnected(now);
      const { keepalive } = this.parts.change.active.config;
      const pause = Math.max(FULL_STEP_INTERVAL, FULL_STEP_HEARTBEATS * keepalive);
      this.#fullStepAt = isQuiet ? later(now, pause) : null;
    }
    this.#due = earliest(deadlines.of(PEER_TIMEOUTS), this.#others);
    return earliest(deadlines.of(ROUTINE), this.#due);
  }

  /**
   * True if this node has a DC and a lease, and all nodes are connected. Otherwise any message may
   * unblock a decision.
   */
  #isFullyConnected(now: Instant): boolean {
    const { leadership, lifecycle, membership } = this.parts;
    return lifecycle.phase === "ready" && leadership.coordinator !== null &&
      membership.hasQuorumLease(now) && membership.areAllMutual;
  }
}

const mayRepeat = (input: Input): boolean =>
  input.kind === "batch" ? input.inputs.every(mayRepeat) : MAY_REPEAT.includes(input.kind);

const isHeartbeatEffect = (effect: Effect): boolean =>
  effect.kind === "lease" ||
  (effect.kind === "send" && (effect.messageKind === "beat" || effect.messageKind === "keepalive"));

/** True if a message adds nothing to the sender's last heartbeat. */
const isRepetition = ({ message, first }: ReceivedDatagram, last: Heartbeat | null): boolean =>
  message === null ? !first : equalsIgnoringCounters(message, last);
