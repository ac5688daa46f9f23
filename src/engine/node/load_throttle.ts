/**
 * How late this node is with its own work, and how many agents it runs at a time because of that.
 *
 * Lateness is the time between the engine's deadline and its wake. A late node runs half as many agents at
 * a time, down to one. After each deadtime without lateness it runs twice as many again.
 */
import {
  type ClusterConfig,
  type Event,
  type Instant,
  later,
  type Millis,
  NEVER,
  RecentWorst,
  since,
} from "../../model/mod.ts";
import type { SenderPhase } from "../wire/mod.ts";
import type { PaceView } from "./snapshot/snapshot.ts";

type Config = Pick<ClusterConfig, "keepalive" | "deadtime" | "options">;

/** Parts of keepalive: lateness that peers may notice, and lateness that slows this node down. */
const NOTICED = 0.5;
const SLOWING = 0.25;

/** How often lateness is told at most. */
const TOLD_EVERY: Millis = 60_000;

export class LoadThrottle {
  readonly #worst = new RecentWorst();
  /** How often the number of agents is halved now. */
  #halves = 0;
  #changedAt: Instant = NEVER;
  #toldAt: Instant = NEVER;
  #untold: Millis = 0;

  constructor(private readonly processors: number) {}

  /** The node was woken `late` after its deadline. */
  note(late: Millis, { keepalive }: Config, now: Instant): readonly Event[] {
    if (late <= 0) return [];
    this.#worst.note(late, now);
    if (late <= keepalive * SLOWING) return [];
    if (this.#changedAt === NEVER || since(this.#changedAt, now) >= keepalive) {
      this.#halves += 1;
      this.#changedAt = now;
    }
    if (late <= keepalive * NOTICED) return [];
    this.#untold = Math.max(this.#untold, late);
    if (this.#toldAt !== NEVER && now < later(this.#toldAt, TOLD_EVERY)) return [];
    this.#toldAt = now;
    const by = this.#untold;
    this.#untold = 0;
    return [{ kind: "heldUp", by }];
  }

  view(phase: SenderPhase, config: Config, now: Instant): PaceView {
    const agentsAtOnce = this.agentsAtOnce(phase, config, now);
    return { worstLateness: this.#worst.at(now), agentsAtOnce };
  }

  /**
   * How many agents may run at a time: `node_action_limit`, or twice the processors, as in Pacemaker; fewer
   * while the node is late. A node that releases all has no limit.
   */
  agentsAtOnce(phase: SenderPhase, { deadtime, options }: Config, now: Instant): number {
    if (phase === "releasing") return Infinity;
    const most = options.nodeActionLimit > 0 ? options.nodeActionLimit : 2 * this.processors;
    this.#halves = Math.min(this.#halves, Math.ceil(Math.log2(most)));
    while (this.#halves > 0 && since(this.#changedAt, now) >= deadtime) {
      this.#halves -= 1;
      this.#changedAt = later(this.#changedAt, deadtime);
    }
    return Math.max(1, Math.floor(most / 2 ** this.#halves));
  }
}
