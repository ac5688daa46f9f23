/** The other node of a Heartbeat 3 cluster, and whether it is alive. */
import { hexOf, type ReceivedMessage, valueOf } from "../protocol/mod.ts";
import { type Instant, later, type Millis, type NodeName, since } from "../../../model/mod.ts";

/**
 * `unseen`: not heard since this node started. `left`: it has said good-bye, and further messages
 * of that life are ignored.
 */
export type PartnerState = "unseen" | "alive" | "silent" | "left";

/**
 * What a message says about the partner's life. `newLife`: it has been restarted. `returned`: it
 * was taken for dead, and was only cut off.
 */
export type Sign = "none" | "newLife" | "returned";

export interface PartnerTimes {
  readonly deadtime: Millis;
  readonly initdead: Millis;
}

/** The field of `status` by which hb's own nodes recognise each other. Heartbeat ignores it. */
export const HB_FIELD = "hb";

/** `leaves`: the node is ready to change to hb's own protocol. */
export type HbWord = "member" | "leaves";

/** More than any node announces. Heartbeat adds 30 s while it restarts. */
const MAX_DEADTIME: Millis = 3_600_000;

export class Partner {
  #state: PartnerState = "unseen";
  #heardAt: Instant;
  #aliveSince: Instant | null = null;
  #generation = 0;
  /** The deadtime that the partner announces. Heartbeat uses it, too. */
  #announced: Millis = 0;
  #hb: HbWord | null = null;
  #isActive = false;
  #isLate = false;

  constructor(readonly name: NodeName, private times: PartnerTimes, now: Instant) {
    this.#heardAt = now;
  }

  configure(times: PartnerTimes): void {
    this.times = times;
  }

  get state(): PartnerState {
    return this.#state;
  }

  get generation(): number {
    return this.#generation;
  }

  /** Null: the partner runs Heartbeat itself, or has sent no status yet. */
  get hb(): HbWord | null {
    return this.#hb;
  }

  /** The partner is ready for resources. */
  get isActive(): boolean {
    return this.#isActive;
  }

  get aliveSince(): Instant | null {
    return this.#aliveSince;
  }

  silentFor(now: Instant): Millis {
    return since(this.#heardAt, now);
  }

  /** Silent for longer than `warntime`. */
  get isLate(): boolean {
    return this.#isLate;
  }

  hear({ type, generation, message }: ReceivedMessage, now: Instant): Sign {
    const isNew = generation > this.#generation;
    if (this.#state === "left" && !isNew) return "none";
    const wasDead = this.#state === "silent";
    if (this.#state !== "alive") this.#aliveSince = now;
    this.#state = "alive";
    this.#heardAt = now;
    this.#isLate = false;
    this.#generation = generation;
    if (isNew) this.#isActive = false;
    if (type === "status") {
      this.#announced = Math.min(hexOf(message, "dt") ?? 0, MAX_DEADTIME);
      this.#isActive = valueOf(message, "st") === "active";
      const word = valueOf(message, HB_FIELD);
      this.#hb = word === "member" || word === "leaves" ? word : null;
    }
    return isNew ? "newLife" : wasDead ? "returned" : "none";
  }

  leave(): void {
    this.#state = "left";
    this.#isActive = false;
  }

  /** @returns true once, when the partner has been silent for its deadtime. */
  turnsSilent(now: Instant): boolean {
    if (now < this.deadAt()) return false;
    this.#state = "silent";
    this.#isActive = false;
    this.#aliveSince = null;
    return true;
  }

  /** @returns true once, when the partner has been silent for `warntime`. */
  turnsLate(warntime: Millis, now: Instant): boolean {
    if (this.#isLate || this.#state !== "alive" || this.silentFor(now) <= warntime) return false;
    return this.#isLate = true;
  }

  deadAt(): Instant {
    switch (this.#state) {
      case "unseen":
        return later(this.#heardAt, this.times.initdead);
      case "alive":
        return later(this.#heardAt, Math.max(this.times.deadtime, this.#announced));
      case "silent":
      case "left":
        return later(this.#heardAt, Infinity);
    }
  }
}
