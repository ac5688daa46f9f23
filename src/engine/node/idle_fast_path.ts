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
import { type Heartbeat, isEventTransfer, type Received, saysTheSame } from "../wire/mod.ts";
import type { Deadlines } from "./deadlines.ts";
import type { Effect } from "./effect.ts";
import type { Input } from "./input.ts";
import type { NodeParts } from "./node_parts.ts";

/**
 * An idle node still runs a full step this often, or with every fifth heartbeat if that is less
 * frequent.
 */
const LOOK_EVERY: Millis = 1000;
const LOOK_BEATS = 5;
/** The components whose deadlines the fast path handles itself. */
const ROUTINE = ["keepalive", "agents"];
/** The components whose deadlines each message from a peer postpones. */
const SILENCE = ["membership"];
/** The kinds of input that may carry no new information. */
const MAY_REPEAT: readonly Input["kind"][] = ["wake", "datagram", "agentFinished"];

export class IdleFastPath {
  /** When the next full step is due. Null if this node is not idle. */
  #lookAt: Instant | null = null;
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
  hear(message: Received, last: Heartbeat | null): void {
    this.#hasNews ||= !isRepetition(message, last);
    const isPart = message.proven && message.message === null && message.refused === null;
    const isTransfer = message.proven && isEventTransfer(message.message?.kind);
    this.#hasNoMessage = (isPart || isTransfer) && this.#hasNoMessage !== false;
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
  lasts(now: Instant): boolean {
    return !this.hasNews && this.#lookAt !== null && now < this.#due &&
      (!this.#wasDue || now < this.#lookAt);
  }

  /**
   * Ends a step and returns the next deadline. @param effects null if the step took the fast path.
   */
  end(effects: readonly Effect[] | null, deadlines: Deadlines, now: Instant): Instant {
    if (effects !== null) {
      this.#others = deadlines.besides([...ROUTINE, ...SILENCE]);
      const isQuiet = this.#wasDue && effects.every(isBeat) && this.#isWhole(now);
      const { keepalive } = this.parts.change.inForce.config;
      const pause = Math.max(LOOK_EVERY, LOOK_BEATS * keepalive);
      this.#lookAt = isQuiet ? later(now, pause) : null;
    }
    this.#due = earliest(deadlines.of(SILENCE), this.#others);
    return earliest(deadlines.of(ROUTINE), this.#due);
  }

  /**
   * True if this node has a DC and a lease, and all nodes are connected. Otherwise any message may
   * unblock a decision.
   */
  #isWhole(now: Instant): boolean {
    const { leadership, lifecycle, membership } = this.parts;
    return lifecycle.phase === "ready" && leadership.coordinator !== null &&
      membership.hasQuorumLease(now) && membership.areAllMutual;
  }
}

const mayRepeat = (input: Input): boolean =>
  input.kind === "batch" ? input.inputs.every(mayRepeat) : MAY_REPEAT.includes(input.kind);

const isBeat = (effect: Effect): boolean =>
  effect.kind === "lease" ||
  (effect.kind === "send" && (effect.says === "beat" || effect.says === "keepalive"));

/** True if a message adds nothing to the sender's last heartbeat. */
const isRepetition = ({ message, first }: Received, last: Heartbeat | null): boolean =>
  message === null ? !first : saysTheSame(message, last);
