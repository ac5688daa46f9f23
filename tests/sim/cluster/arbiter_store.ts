/**
 * The simulated arbiter: one simulated etcd store for each vote key, and the faults that make the
 * arbiter unreachable.
 */
import type { ArbiterRequest, ArbiterResponse } from "../../../src/engine/arbiter/mod.ts";
import type { Instant, NodeName } from "../../../src/model/mod.ts";
import { SimulatedStore } from "../../unit/engine/arbiter/simulated_store.ts";

export class ArbiterStore {
  readonly unreachableFrom = new Set<NodeName>();
  /** Nodes that cannot reach the arbiter even after `repair`. */
  readonly permanentlyUnreachableFrom = new Set<NodeName>();
  isUp = true;
  readonly #votes = new Map<string, SimulatedStore>();

  /** @param rate the speed of the store's clock relative to simulation time. */
  constructor(private readonly rate: number = 1) {}

  repair(): void {
    this.isUp = true;
    this.unreachableFrom.clear();
  }

  /**
   * The node that has the arbiter's vote, or null if no node has it. If the vote is stored under
   * several etcd keys, this is the owner of the first key that has an owner.
   */
  get holder(): string | null {
    return [...this.#votes.values()].find(({ holder }) => holder !== null)?.holder ?? null;
  }

  isReachableFrom(name: NodeName): boolean {
    return this.isUp && !this.unreachableFrom.has(name) &&
      !this.permanentlyUnreachableFrom.has(name);
  }

  /** Expires all etcd leases early, as restoring etcd from a backup would. */
  expireLeases(): void {
    for (const vote of this.#votes.values()) vote.endLeaseTooEarly();
  }

  /** Executes a node's request to the arbiter. `now` is the time at which the request arrives. */
  answer(key: string, request: ArbiterRequest, now: Instant): ArbiterResponse {
    const vote = this.#votes.get(key) ?? new SimulatedStore(null);
    this.#votes.set(key, vote);
    const storeTime = now * this.rate;
    return vote.endWith(request, vote.beginWith(request, storeTime, false), storeTime);
  }
}
