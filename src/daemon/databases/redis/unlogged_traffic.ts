/**
 * Measures the *unlogged* traffic: pings and `PUBLISH` advance the replication stream, but not the
 * append-only file. A stamp counts them only up to its last sample, so the file of a node that took
 * a later sample can seem ahead by that much.
 */
import { type Instant, type Millis, millisBetween } from "../../../model/mod.ts";
import type { RedisInfo } from "./redis_info.ts";

/** Several samples, and less than the 10 s between two pings. */
const WINDOW: Millis = 5000;

export class UnloggedTraffic {
  #last: RedisInfo | undefined;
  #recent: readonly { readonly at: Instant; readonly bytes: number }[] = [];

  /** Returns the unlogged bytes of the latest samples. */
  note(info: RedisInfo, at: Instant): number {
    const last = this.#last;
    this.#last = info;
    this.#recent = last?.run === info.run && last.history === info.history
      ? [
        ...this.#recent.filter((one) => millisBetween(one.at, at) < WINDOW),
        { at, bytes: Math.max(0, info.position - last.position - growthOf(last, info)) },
      ]
      : [];
    return this.#recent.reduce((sum, { bytes }) => sum + bytes, 0);
  }
}

/** Zero across a rewrite, which hides how much was logged. */
const growthOf = ({ log: before }: RedisInfo, { log: after }: RedisInfo): number =>
  before.state === "complete" && after.state === "complete"
    ? Math.max(0, after.size - before.size)
    : 0;
