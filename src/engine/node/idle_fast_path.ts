/**
 * Speeds up `Node.step` on an idle node by skipping the full update of the node's state. In an idle
 * cluster, nearly every step handles a repeated heartbeat, an unchanged monitor result, a ping reply
 * or the heartbeat timer. This fast path only sends the heartbeat if it is due, and takes a third of
 * the time.
 *
 * A node enters the fast path when all nodes are connected and a step has done nothing but send a
 * heartbeat. It leaves the fast path when new information arrives, or when a timeout such as a
 * lease or a peer's deadtime expires.
 */
import {
  earliestInstant,
  type Instant,
  instantAfter,
  type Millis,
  NEVER,
} from "../../model/mod.ts";
import {
  equalsIgnoringHeartbeatCounters,
  type FullHeartbeatMessage,
  isEventHistoryMessageKind,
  type ReceivedDatagram,
} from "../wire/mod.ts";
import type { ComponentDeadlines } from "./deadlines.ts";
import type { Effect } from "./effect.ts";
import type { EngineInput } from "./input.ts";
import type { ConfigActivationStateMachine } from "../reconfiguration/mod.ts";
import type { Executor } from "../executor/mod.ts";
import type { Leadership } from "../coordinator/mod.ts";
import type { Lifecycle } from "./lifecycle.ts";
import type { Membership } from "../membership/mod.ts";
import type { Outbox } from "./messaging/outbox.ts";
import type { Safeguards } from "./safeguards/safeguards.ts";

interface Parts {
  readonly change: ConfigActivationStateMachine;
  readonly executor: Executor;
  readonly leadership: Leadership;
  readonly lifecycle: Lifecycle;
  readonly membership: Membership;
  readonly outbox: Outbox;
  readonly safeguards: Pick<Safeguards, "isRoutineReply">;
}

/**
 * How often an idle node updates all its state in `Node.step`, instead of taking the fast path. If
 * five `keepalive` intervals are longer, that time is used instead.
 */
const FULL_STEP_INTERVAL: Millis = 1000;
const FULL_STEP_HEARTBEATS = 5;
/**
 * The names of the timers that an idle node handles on the fast path of `Node.step`, without
 * updating all its state.
 */
const ROUTINE = ["keepalive", "agents"];
/** The names of the timeouts that are reset whenever a peer's message or a ping reply arrives. */
const PEER_TIMEOUTS = ["membership", "heartbeat requests", "ping nodes", "service checks"];
/** The kinds of engine input that may contain nothing new. */
const MAY_REPEAT: readonly EngineInput["kind"][] = ["wake", "datagram", "agentFinished"];

export class IdleFastPath {
  /**
   * When `Node.step` must next run its full update instead of the fast path. Null if this node is
   * not idle.
   */
  #fullStepAt: Instant | null = null;
  /**
   * The earliest deadline at which `Node.step` must leave the idle fast path and update all of the
   * node's state.
   */
  #due: Instant = NEVER;
  /**
   * The earliest deadline, ignoring heartbeats, agents and peer timeouts. The remaining deadlines
   * cannot change while the node is idle, so this value is recomputed only when the fast path is
   * not taken.
   */
  #others: Instant = NEVER;
  /** True if the heartbeat timer had expired when the current `Node.step` call began. */
  #wasDue = false;
  #hasNews = false;
  /**
   * True if this `Node.step` call has received datagrams, but no complete message that the engine
   * must process. Null until the first datagram arrives.
   */
  #hasNoMessage: boolean | null = null;
  /**
   * The value of `Executor.version`, which counts resource state changes, when the current
   * `Node.step` call began.
   */
  #version = 0;

  constructor(private readonly parts: Parts) {}

  /**
   * Starts tracking whether the current `Node.step` call changes anything. Call it at the start of
   * each step.
   */
  begin(input: EngineInput, now: Instant): void {
    const { executor, outbox } = this.parts;
    this.#wasDue = outbox.isDue(now);
    this.#hasNews = !this.#mayRepeat(input);
    this.#hasNoMessage = input.kind === "sendTransfer" ? true : null;
    this.#version = executor.version;
  }

  #mayRepeat(input: EngineInput): boolean {
    if (input.kind === "batch") return input.inputs.every((each) => this.#mayRepeat(each));
    if (input.kind === "pingAnswered") return this.parts.safeguards.isRoutineReply(input.ping);
    return MAY_REPEAT.includes(input.kind);
  }

  /**
   * Records whether a received message contains new information, or only repeats an earlier one.
   * @param last the sender's previous heartbeat.
   */
  noteMessage(message: ReceivedDatagram, last: FullHeartbeatMessage | null): void {
    this.#hasNews ||= !isRepetition(message, last);
    const isFragment = message.verified && message.message === null && message.refused === null;
    const isTransfer = message.verified && isEventHistoryMessageKind(message.message?.kind);
    this.#hasNoMessage = (isFragment || isTransfer) && this.#hasNoMessage !== false;
  }

  /**
   * Records that a received datagram was discarded. Such a datagram needs no update of the node's
   * state.
   */
  noteDiscarded(): void {
    this.#hasNoMessage ??= true;
  }

  /**
   * True if the input of this `Node.step` call needs no update of the node's state. Such inputs are
   * fragments of an incomplete message, transfers of the event history, and discarded datagrams.
   *
   * Skipping the update matters because a report of 1,000 resources has 300 fragments. An update
   * for each fragment would delay the heartbeats that are queued behind them.
   */
  get hasNoMessage(): boolean {
    return this.#hasNoMessage === true;
  }

  /**
   * True if the current `Node.step` call has brought new information, such as a changed heartbeat
   * or resource state.
   */
  get hasNews(): boolean {
    return this.#hasNews || this.parts.executor.version !== this.#version;
  }

  /**
   * True if this `Node.step` call can take the fast path, which skips updating the node's state.
   *
   * An idle node still runs the full update periodically. That update waits until a heartbeat is
   * due, because the node counts as idle only after an update that sent a heartbeat.
   */
  canSkipFullStep(now: Instant): boolean {
    return !this.hasNews && this.#fullStepAt !== null && now < this.#due &&
      (!this.#wasDue || now < this.#fullStepAt);
  }

  /**
   * Call this at the end of `Node.step`. It records whether the node is idle, and returns the time
   * of the next deadline.
   *
   * @param effects the output of the step, such as datagrams to send. Null if the step took the
   * idle fast path.
   */
  end(effects: readonly Effect[] | null, deadlines: ComponentDeadlines, now: Instant): Instant {
    if (effects !== null) {
      this.#others = deadlines.except([...ROUTINE, ...PEER_TIMEOUTS]);
      const isQuiet = this.#wasDue && effects.every(isHeartbeatEffect) &&
        this.#isFullyConnected(now);
      const { keepalive } = this.parts.change.active.config;
      const pause = Math.max(FULL_STEP_INTERVAL, FULL_STEP_HEARTBEATS * keepalive);
      this.#fullStepAt = isQuiet ? instantAfter(now, pause) : null;
    }
    this.#due = earliestInstant(deadlines.of(PEER_TIMEOUTS), this.#others);
    return earliestInstant(deadlines.of(ROUTINE), this.#due);
  }

  /**
   * True if this node has a DC and a lease, and all nodes are connected. `Node.step` may take the
   * idle fast path only then. In other states a decision may be pending, and even a repeated
   * message could trigger it.
   */
  #isFullyConnected(now: Instant): boolean {
    const { leadership, lifecycle, membership } = this.parts;
    return lifecycle.phase === "ready" && leadership.coordinator !== null &&
      membership.hasQuorumLease(now) && membership.areAllMutual;
  }
}

const isHeartbeatEffect = (effect: Effect): boolean =>
  effect.kind === "lease" ||
  (effect.kind === "send" && (effect.messageKind === "beat" || effect.messageKind === "keepalive"));

/** True if the datagram carries no information beyond the sender's previous heartbeat. */
const isRepetition = (
  { message, first }: ReceivedDatagram,
  last: FullHeartbeatMessage | null,
): boolean => message === null ? !first : equalsIgnoringHeartbeatCounters(message, last);
