/**
 * Limits the number of concurrent agents when the host is so loaded that the engine's timers fire
 * late.
 *
 * Each late wake-up halves the limit, down to one agent. The limit doubles again after each
 * `deadtime` without a late wake-up.
 */
import {
  type ClusterConfig,
  type Event,
  type Instant,
  instantAfter,
  type Millis,
  millisBetween,
  NEVER,
  RollingMaxDuration,
} from "../../model/mod.ts";
import type { SenderLifecyclePhase } from "../wire/mod.ts";
import type { LoadThrottleView } from "./snapshot/snapshot.ts";

type Config = Pick<ClusterConfig, "keepalive" | "deadtime" | "options">;

/**
 * Thresholds for the delay of the engine's timers, as fractions of `keepalive`. A delay above the
 * first threshold logs a warning. A delay above the second halves the number of agents that may run
 * concurrently.
 */
const WARN_FRACTION = 0.5;
const THROTTLE_FRACTION = 0.25;

/** The minimum interval between warnings that the engine woke late. */
const WARNING_INTERVAL: Millis = 60_000;

export class LoadThrottle {
  readonly #worst = new RollingMaxDuration();
  /** The number of times that the agent limit is currently halved. */
  #halves = 0;
  #changedAt: Instant = NEVER;
  #warnedAt: Instant = NEVER;
  #worstUnreported: Millis = 0;

  constructor(private readonly processors: number) {}

  /** Records that the engine woke `late` milliseconds after its deadline. */
  note(late: Millis, { keepalive }: Config, now: Instant): readonly Event[] {
    if (late <= 0) return [];
    this.#worst.note(late, now);
    if (late <= keepalive * THROTTLE_FRACTION) return [];
    if (this.#changedAt === NEVER || millisBetween(this.#changedAt, now) >= keepalive) {
      this.#halves += 1;
      this.#changedAt = now;
    }
    if (late <= keepalive * WARN_FRACTION) return [];
    this.#worstUnreported = Math.max(this.#worstUnreported, late);
    if (this.#warnedAt !== NEVER && now < instantAfter(this.#warnedAt, WARNING_INTERVAL)) return [];
    this.#warnedAt = now;
    const by = this.#worstUnreported;
    this.#worstUnreported = 0;
    return [{ kind: "heldUp", by }];
  }

  view(phase: SenderLifecyclePhase, config: Config, now: Instant): LoadThrottleView {
    const agentsAtOnce = this.agentsAtOnce(phase, config, now);
    return { worstLateness: this.#worst.at(now), agentsAtOnce };
  }

  /**
   * Returns how many agents may run concurrently.
   *
   * The normal limit is `node_action_limit`, or by default two per processor, as in Pacemaker. The
   * limit is reduced while the host is so busy that timers fire late. There is no limit while the
   * node stops all its resources without a DC, for example after losing quorum.
   */
  agentsAtOnce(phase: SenderLifecyclePhase, { deadtime, options }: Config, now: Instant): number {
    if (phase === "releasing") return Infinity;
    const limit = options.nodeActionLimit > 0 ? options.nodeActionLimit : 2 * this.processors;
    this.#halves = Math.min(this.#halves, Math.ceil(Math.log2(limit)));
    while (this.#halves > 0 && millisBetween(this.#changedAt, now) >= deadtime) {
      this.#halves -= 1;
      this.#changedAt = instantAfter(this.#changedAt, deadtime);
    }
    return Math.max(1, Math.floor(limit / 2 ** this.#halves));
  }
}
