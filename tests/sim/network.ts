/** Datagrams between hosts: delayed, lost, doubled, overtaken, cut off in one direction or both. */
import type { Random } from "../../src/base/mod.ts";
import type { LinkName } from "../../src/model/mod.ts";

export interface Weather {
  readonly loss: number;
  readonly doubling: number;
  readonly slowest: number;
  /** How often one is held up somewhere on its way, and for how long at most. */
  readonly late?: number;
  readonly latest?: number;
}

/** More is trouble, which is over when all is mended. */
const USUAL_LOSS = 0.05;

/** Every simulated path is an IPv6 tunnel with the smallest MTU that hb supports. */
const MTU = 1280;
const IPV6_AND_UDP_HEADERS = 48;

export class Network {
  /** Each way that is cut, and by how many cuts. */
  readonly #cut = new Map<string, number>();
  /** Ways that nothing mends. */
  readonly #broken = new Set<string>();
  /** Paths with an MTU below `MTU`. */
  readonly #mtus = new Map<string, number>();

  constructor(private readonly random: Random, private weather: Weather) {}

  /** On one link, or (null) on all. Returns what mends this cut, and no other. */
  cut(from: string, to: string, link: LinkName | null = null): () => void {
    const way = link === null ? `${from}>${to}` : `${from}>${to} ${link}`;
    this.#cut.set(way, (this.#cut.get(way) ?? 0) + 1);
    return () => {
      const left = (this.#cut.get(way) ?? 0) - 1;
      if (left > 0) this.#cut.set(way, left);
      else this.#cut.delete(way);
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

  /** All but what is broken. */
  heal(): void {
    this.#cut.clear();
    this.#mtus.clear();
  }

  /** Bad weather ends; what is usual goes on. */
  clearUp(): void {
    const { loss, late = 0 } = this.weather;
    // A datagram that arrives after deadtime is as good as lost.
    this.weather = {
      ...this.weather,
      loss: Math.min(loss, USUAL_LOSS),
      late: Math.min(late, USUAL_LOSS),
    };
  }

  /** When copies of one datagram arrive, as delays; none where it is lost. */
  carry(from: string, to: string, link: LinkName): readonly number[] {
    if (this.#cut.size + this.#broken.size > 0 && this.#isCut(`${from}>${to}`, link)) return [];
    const { loss, doubling, slowest, late = 0, latest = 0 } = this.weather;
    const copies = this.random.chance(loss) ? 0 : this.random.chance(doubling) ? 2 : 1;
    return Array.from({ length: copies }, () => {
      const isLate = late > 0 && this.random.chance(late);
      return this.random.next() * (isLate ? latest : slowest);
    });
  }

  #isCut(way: string, link: LinkName): boolean {
    return this.#broken.has(way) || this.#cut.has(way) || this.#cut.has(`${way} ${link}`);
  }
}
