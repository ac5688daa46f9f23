/** The simulated cluster's arbiter: one store for each key, and the faults that hide it from nodes. */
import type { ArbiterAnswer, ArbiterRequest } from "../../src/engine/arbiter/mod.ts";
import type { Instant, NodeName } from "../../src/model/mod.ts";
import { SimulatedStore } from "../unit/engine/arbiter/simulated_store.ts";

export class ArbiterStore {
  readonly unreachedBy = new Set<NodeName>();
  /** Whatever is mended. */
  readonly neverReachedBy = new Set<NodeName>();
  isUp = true;
  readonly #votes = new Map<string, SimulatedStore>();

  /** `rate`: the store's milliseconds in one of the simulation. */
  constructor(private readonly rate: number = 1) {}

  mend(): void {
    this.isUp = true;
    this.unreachedBy.clear();
  }

  /** Who has the vote of the first key that is held; null: nobody. */
  get holder(): string | null {
    return [...this.#votes.values()].find(({ holder }) => holder !== null)?.holder ?? null;
  }

  reachedBy(name: NodeName): boolean {
    return this.isUp && !this.unreachedBy.has(name) && !this.neverReachedBy.has(name);
  }

  /** Ends the lease before its time, as a store that was set back would. */
  forget(): void {
    for (const vote of this.#votes.values()) vote.endLeaseTooEarly();
  }

  /** At the moment at which the store takes the request. */
  answer(key: string, request: ArbiterRequest, now: Instant): ArbiterAnswer {
    const vote = this.#votes.get(key) ?? new SimulatedStore(null);
    this.#votes.set(key, vote);
    const storeTime = now * this.rate;
    return vote.endWith(request, vote.beginWith(request, storeTime, false), storeTime);
  }
}
