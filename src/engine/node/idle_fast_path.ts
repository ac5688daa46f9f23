/**
 * Steps in which nothing is new. In a cluster at rest nearly all are: a peer says what it has said before,
 * a monitor finds what it found last time, this node's own keepalive is due. Nothing is to be decided then,
 * so only the keepalive leaves. That takes a third of the time.
 *
 * A node is at rest after a keepalive with which it had nothing else to do, while all nodes hear each other.
 * Silence, leases and all else that time alone changes have deadlines, and end the rest.
 */
import { earliest, type Instant, later, type Millis, NEVER } from "../../model/mod.ts";
import { type Heartbeat, isEventTransfer, type Received, saysTheSame } from "../wire/mod.ts";
import type { Deadlines } from "./deadlines.ts";
import type { Effect } from "./effect.ts";
import type { Input } from "./input.ts";
import type { NodeParts } from "./node_parts.ts";

/** All is looked at this often though nothing is new, or with every fifth keepalive where that is later. */
const LOOK_EVERY: Millis = 1000;
const LOOK_BEATS = 5;
/** Parts of the engine that have something to do at rest, too. */
const ROUTINE = ["keepalive", "agents"];
/** Each word of a peer puts it off. */
const SILENCE = ["membership"];
/** Inputs that may tell nothing new. */
const MAY_REPEAT: readonly Input["kind"][] = ["wake", "datagram", "agentFinished"];

export class IdleFastPath {
  /** When all is to be looked at again; null: this node is not at rest. */
  #lookAt: Instant | null = null;
  /** When a part of the engine is to be woken that does nothing at rest. */
  #due: Instant = NEVER;
  /** The same of the parts for which nothing changes at rest. */
  #others: Instant = NEVER;
  /** A keepalive was due by its time when this step began. */
  #wasDue = false;
  #hasNews = false;
  /** Null if this step had no datagram. */
  #hasNoMessage: boolean | null = null;
  /** The executor's version when this step began. */
  #version = 0;

  constructor(private readonly parts: NodeParts) {}

  /** A step begins. */
  begin(input: Input, now: Instant): void {
    const { executor, outbox } = this.parts;
    this.#wasDue = outbox.isDue(now);
    this.#hasNews = !mayRepeat(input);
    this.#hasNoMessage = input.kind === "sendTransfer" ? true : null;
    this.#version = executor.version;
  }

  /** @param last the sender's last keepalive before this message. */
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

  /** Whether this step has told something new. */
  get hasNews(): boolean {
    return this.#hasNews || this.parts.executor.version !== this.#version;
  }

  /** All is looked at again with a keepalive, not between two: only then the next rest may begin. */
  lasts(now: Instant): boolean {
    return !this.hasNews && this.#lookAt !== null && now < this.#due &&
      (!this.#wasDue || now < this.#lookAt);
  }

  /** The step is over. @param effects null: it was one at rest. @returns when the next one is due. */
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

  /** All nodes take part and hear each other. Else the next word of one may be what others wait for. */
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

/** Whether a message says nothing that the sender's last keepalive has not said. */
const isRepetition = ({ message, first }: Received, last: Heartbeat | null): boolean =>
  message === null ? !first : saysTheSame(message, last);
