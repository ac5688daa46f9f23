/**
 * Keeps a flood of foreign datagrams from drowning the peers'.
 *
 * A process reads some ten thousand datagrams a second; a network carries a hundred times as many. Of what
 * comes too fast the kernel keeps a part at random, and a living peer would fall silent. So during a flood
 * the kernel lets through only hosts that have sent a peer's datagram before.
 */
import { type Instant, type Millis, since } from "../../model/mod.ts";

/** So many foreign datagrams within a `PERIOD` are a flood. No misconfigured neighbour sends as many. */
const FLOOD = 1000;
const PERIOD: Millis = 1000;

/** How often it is looked whether the flood is over. */
export const FLOOD_LASTS: Millis = 5000;

/** Addresses that are kept. Only who has the cluster's key is among them. */
const MAX_SENDERS = 200;

export class FloodGuard {
  readonly #senders: Set<string>;
  #foreign = 0;
  #countedFrom: Instant | null = null;

  /** @param configured addresses of peers that are known beforehand. */
  constructor(configured: Iterable<string>) {
    this.#senders = new Set(configured);
  }

  /** The hosts that are let through during a flood. */
  get senders(): readonly string[] {
    return [...this.#senders];
  }

  /** Takes note of a datagram. True: with it a flood has begun, and peers are known to be let through. */
  note(sender: string, isPeers: boolean, now: Instant): boolean {
    if (isPeers) {
      this.#senders.add(sender);
      const [oldest] = this.#senders;
      if (this.#senders.size > MAX_SENDERS && oldest !== undefined) this.#senders.delete(oldest);
      return false;
    }
    if (this.#countedFrom === null || since(this.#countedFrom, now) >= PERIOD) {
      this.#countedFrom = now;
      this.#foreign = 0;
    }
    this.#foreign += 1;
    return this.#foreign >= FLOOD && this.#senders.size > 0;
  }

  /** @param dropped what the kernel threw away within `FLOOD_LASTS`. */
  isOver(dropped: number): boolean {
    this.#countedFrom = null;
    return dropped < FLOOD * FLOOD_LASTS / PERIOD;
  }
}
