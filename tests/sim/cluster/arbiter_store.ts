/** The simulated arbiter: one store for each key, and the faults that make it unreachable. */
import type { ArbiterAnswer, ArbiterRequest } from "../../../src/engine/arbiter/mod.ts";
import type { Instant, NodeName } from "../../../src/model/mod.ts";
import { SimulatedStore } from "../../unit/engine/arbiter/simulated_store.ts";

export class ArbiterStore {
  readonly unreachableFrom = new Set<NodeName>();
  /** Nodes that cannot reach the store even after `repair`. */
  readonly permanentlyUnreachableFrom = new Set<NodeName>();
  isUp = true;
  readonly #votes = new Map<string, SimulatedStore>();

  /** @param rate the speed of the store's clock relative to simulation time. */
  constructor(private readonly rate: number = 1) {}

  repair(): void {
    this.isUp = true;
    this.unreachableFrom.clear();
  }

  /** The node that holds the vote of the first held key. Null if no key is held. */
  get holder(): string | null {
    return [...this.#votes.values()].find(({ holder }) => holder !== null)?.holder ?? null;
  }

  isReachableFrom(name: NodeName): boolean {
    return this.isUp && !this.unreachableFrom.has(name) &&
      !this.permanentlyUnreachableFrom.has(name);
  }

  /** Expires all leases early, as a rollback of the store would. */
  expireLeases(): void {
    for (const vote of this.#votes.values()) vote.endLeaseTooEarly();
  }

  /** Executes a request. `now` is the time at which it arrives at the store. */
  answer(key: string, request: ArbiterRequest, now: Instant): ArbiterAnswer {
    const vote = this.#votes.get(key) ?? new SimulatedStore(null);
    this.#votes.set(key, vote);
    const storeTime = now * this.rate;
    return vote.endWith(request, vote.beginWith(request, storeTime, false), storeTime);
  }
}
