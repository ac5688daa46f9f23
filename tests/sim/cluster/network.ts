/**
 * A simulated network that delays, drops, duplicates and reorders datagrams, and can be partitioned
 * in one or both directions.
 */
import type { Random } from "../../../src/base/mod.ts";
import type { LinkName } from "../../../src/model/mod.ts";

export interface NetworkConditions {
  readonly loss: number;
  readonly doubling: number;
  readonly slowest: number;
  /**
   * The probability that a datagram is unusually late. A late datagram is delayed by up to `latest`
   * ms, and a normal datagram by up to `slowest` ms.
   */
  readonly late?: number;
  readonly latest?: number;
}

/**
 * The highest packet loss rate of a healthy network. A higher rate counts as a fault. When the
 * simulator repairs all faults, it lowers the rate to this value.
 */
const USUAL_LOSS = 0.05;

/** Every simulated path is an IPv6 tunnel with the smallest MTU that hb supports. */
const MTU = 1280;
const IPV6_AND_UDP_HEADERS = 48;

export class SimulatedNetwork {
  /** The number of active link failures on each path. */
  readonly #cut = new Map<string, number>();
  /** Paths that have failed permanently. */
  readonly #broken = new Set<string>();
  /** The reduced MTU of each path on which a fault has lowered it. */
  readonly #mtus = new Map<string, number>();

  constructor(private readonly random: Random, private conditions: NetworkConditions) {}

  /**
   * Blocks one direction on one link, or on all links if `link` is null. Returns a function that
   * undoes only this failure.
   */
  cut(from: string, to: string, link: LinkName | null = null): () => void {
    const path = link === null ? `${from}>${to}` : `${from}>${to} ${link}`;
    this.#cut.set(path, (this.#cut.get(path) ?? 0) + 1);
    return () => {
      const left = (this.#cut.get(path) ?? 0) - 1;
      if (left > 0) this.#cut.set(path, left);
      else this.#cut.delete(path);
    };
  }

  /** Silently drops larger packets on this path. Returns a function that removes the limit. */
  limitMtu(from: string, to: string, mtu: number): () => void {
    this.#mtus.set(`${from}>${to}`, mtu);
    return () => this.#mtus.delete(`${from}>${to}`);
  }

  fits(from: string, to: string, datagram: Uint8Array): boolean {
    return datagram.length + IPV6_AND_UDP_HEADERS <= (this.#mtus.get(`${from}>${to}`) ?? MTU);
  }

  break(from: string, to: string): void {
    this.#broken.add(`${from}>${to}`);
  }

  /** Repairs all link failures and MTU limits, except the permanent failures. */
  heal(): void {
    this.#cut.clear();
    this.#mtus.clear();
  }

  /** Reduces the rates of lost and late datagrams to the usual level. */
  restoreUsualConditions(): void {
    const { loss, late = 0 } = this.conditions;
    // Limit late datagrams as well as lost ones. A datagram that arrives after deadtime has the
    // same effect as a lost one.
    this.conditions = {
      ...this.conditions,
      loss: Math.min(loss, USUAL_LOSS),
      late: Math.min(late, USUAL_LOSS),
    };
  }

  /**
   * Returns the delay of each copy of a datagram: none if it is lost, and two if it is duplicated.
   */
  deliveryDelays(from: string, to: string, link: LinkName): readonly number[] {
    if (this.#cut.size + this.#broken.size > 0 && this.#isCut(`${from}>${to}`, link)) return [];
    const { loss, doubling, slowest, late = 0, latest = 0 } = this.conditions;
    const copies = this.random.chance(loss) ? 0 : this.random.chance(doubling) ? 2 : 1;
    return Array.from({ length: copies }, () => {
      const isLate = late > 0 && this.random.chance(late);
      return this.random.next() * (isLate ? latest : slowest);
    });
  }

  #isCut(path: string, link: LinkName): boolean {
    return this.#broken.has(path) || this.#cut.has(path) || this.#cut.has(`${path} ${link}`);
  }
}
