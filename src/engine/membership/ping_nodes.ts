/** Tracks which ping nodes reply to this node. */
import {
  earliestInstant,
  type Event,
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  NEVER,
  type PingConfig,
  type PingNodeName,
} from "../../model/mod.ts";

interface PingState {
  /** Null until the first reply or timeout. */
  readonly reached: boolean | null;
  /**
   * When the ping node last replied or, if it never has, when pinging began. Its timeout
   * (`deadping`) is measured from this time.
   */
  readonly lastReplyAt: Instant;
  /**
   * The time since which the ping node has replied without a long interruption. Null if it has not
   * replied yet.
   */
  readonly answersSince: Instant | null;
}

/**
 * An unreachable ping node must reply for this fraction of its timeout (`deadping`) before it
 * counts as reachable again. A gap of the same length between replies restarts the wait. This
 * dampens flapping, but tolerates a single lost reply.
 */
const RECOVERY_FRACTION = 0.5;

/** While a reply is overdue, this node pings at this fraction of `deadping`, in case of loss. */
const REPEAT_FRACTION = 1 / 60;
const MIN_REPEAT: Millis = 50;

export class PingNodeReachabilityTracker {
  readonly #states = new Map<PingNodeName, PingState>();
  #config: readonly PingConfig[] = [];
  #repeatedAt = -Infinity as Instant;
  #isPingDue = false;
  #known: Readonly<Record<PingNodeName, boolean>> | null = null;

  constructor(config: readonly PingConfig[], now: Instant) {
    this.configure(config, now);
  }

  /** Applies a new configuration. Ping nodes that remain in it keep their state. */
  configure(config: readonly PingConfig[], now: Instant): void {
    this.#config = config;
    this.#known = null;
    const names = config.map(({ name }) => name);
    for (const name of this.#states.keys()) if (!names.includes(name)) this.#states.delete(name);
    for (const name of names) {
      if (!this.#states.has(name)) this.#states.set(name, unknownSince(now));
    }
  }

  /** Records a reply from an address of `ping`. The next `tick` reports any change of state. */
  answered(ping: PingNodeName, now: Instant): void {
    const state = this.#states.get(ping);
    const config = this.#config.find(({ name }) => name === ping);
    if (state === undefined || config === undefined) return;
    const isContinuous = state.answersSince !== null &&
      millisBetween(state.lastReplyAt, now) < recoveryTimeOf(config);
    const answersSince = isContinuous ? state.answersSince : now;
    this.#states.set(ping, { ...state, lastReplyAt: now, answersSince });
  }

  /** Updates each ping node's state from its replies and timeouts. */
  tick(now: Instant): readonly Event[] {
    if (now >= this.#repeatAt) [this.#repeatedAt, this.#isPingDue] = [now, true];
    return this.#config.flatMap((config): readonly Event[] => {
      const { name: ping } = config;
      const state = this.#states.get(ping) ?? unknownSince(now);
      const reached = reachedNow(state, config, now);
      if (reached === null || reached === state.reached) return [];
      this.#states.set(ping, { ...state, reached });
      this.#known = null;
      // Emit no event if the ping node's very first result is "reachable".
      if (state.reached === null && reached) return [];
      return [{ kind: "ping", ping, reached, silent: millisBetween(state.lastReplyAt, now) }];
    });
  }

  /** The time at which `tick` must be called if no reply arrives. */
  deadline(): Instant {
    const moments = this.#config.map(({ name, deadping }) => {
      const state = this.#states.get(name);
      return state === undefined || state.reached === false
        ? NEVER
        : instantAfter(state.lastReplyAt, deadping);
    });
    return earliestInstant(...moments, this.#repeatAt);
  }

  get #repeatAt(): Instant {
    return earliestInstant(...this.#config.map(({ name, interval, deadping }) => {
      const state = this.#states.get(name);
      if (state?.reached !== true) return NEVER;
      const next = this.#repeatedAt + Math.max(MIN_REPEAT, deadping * REPEAT_FRACTION);
      return Math.max(state.lastReplyAt + 1.25 * interval, next) as Instant;
    }));
  }

  /** Returns true if an extra ping is due, and counts it as sent. */
  takePing(): boolean {
    const isDue = this.#isPingDue;
    this.#isPingDue = false;
    return isDue;
  }

  /** Excludes a pause of this process from the ping timeouts. */
  discountPause(length: Millis, now: Instant): void {
    for (const [ping, state] of this.#states) {
      const lastReplyAt = Math.min(now, state.lastReplyAt + length) as Instant;
      this.#states.set(ping, { ...state, lastReplyAt });
    }
  }

  /**
   * The reachability of each ping node that has a result, for this node's report. Returns the same
   * object until a result changes.
   */
  get states(): Readonly<Record<PingNodeName, boolean>> {
    return this.#known ??= Object.fromEntries(
      [...this.#states].flatMap(([ping, { reached }]) => reached === null ? [] : [[ping, reached]]),
    );
  }
}

function reachedNow(
  { reached, lastReplyAt, answersSince }: PingState,
  config: PingConfig,
  now: Instant,
): boolean | null {
  if (now >= instantAfter(lastReplyAt, config.deadping)) return false;
  switch (reached) {
    case null:
      return answersSince === null ? null : true;
    case true:
      return true;
    case false:
      return answersSince !== null &&
        millisBetween(answersSince, lastReplyAt) >= recoveryTimeOf(config);
  }
}

const recoveryTimeOf = ({ deadping }: PingConfig): Millis => deadping * RECOVERY_FRACTION;

const unknownSince = (now: Instant): PingState => ({
  reached: null,
  lastReplyAt: now,
  answersSince: null,
});
