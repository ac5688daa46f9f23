/**
 * Detects a flood of datagrams from outside the cluster, and tracks the addresses of the peers.
 *
 * A process can read about ten thousand datagrams per second, but a network can deliver a hundred
 * times as many. The kernel drops the excess at random, including heartbeats, so a live peer would
 * be declared dead. During a flood, a socket filter therefore accepts only the configured peers and
 * hosts that have sent a valid datagram before.
 */
import { type Instant, type Millis, millisBetween } from "../../model/mod.ts";

/**
 * This many datagrams from outside the cluster within `PERIOD` count as a flood. A host that is
 * merely misconfigured sends fewer.
 */
const FLOOD = 1000;
const PERIOD: Millis = 1000;

/** The interval for checking whether a flood has ended. */
export const FLOOD_CHECK_INTERVAL: Millis = 5000;

/**
 * The maximum number of remembered senders. An address is learned only from a datagram signed with
 * the cluster's key.
 */
const MAX_SENDERS = 200;

export class FloodGuard {
  readonly #senders: Set<string>;
  #foreign = 0;
  #countedFrom: Instant | null = null;

  /** @param configured the peers' addresses from the configuration. */
  constructor(configured: Iterable<string>) {
    this.#senders = new Set(configured);
  }

  /** The hosts whose datagrams the socket filter still accepts during a flood of datagrams. */
  get senders(): readonly string[] {
    return [...this.#senders];
  }

  /**
   * Counts a datagram. Returns true if the flood threshold is reached and at least one peer's
   * address is known.
   */
  note(sender: string, isFromPeer: boolean, now: Instant): boolean {
    if (isFromPeer) {
      this.#senders.add(sender);
      const [oldest] = this.#senders;
      if (this.#senders.size > MAX_SENDERS && oldest !== undefined) this.#senders.delete(oldest);
      return false;
    }
    if (this.#countedFrom === null || millisBetween(this.#countedFrom, now) >= PERIOD) {
      this.#countedFrom = now;
      this.#foreign = 0;
    }
    this.#foreign += 1;
    return this.#foreign >= FLOOD && this.#senders.size > 0;
  }

  /**
   * Returns true if the flood has ended.
   * @param dropped the number of datagrams that the kernel discarded in the last
   * `FLOOD_CHECK_INTERVAL`.
   */
  isOver(dropped: number): boolean {
    this.#countedFrom = null;
    return dropped < FLOOD * FLOOD_CHECK_INTERVAL / PERIOD;
  }
}
