/** Finds out whether a replica reaches each position of its source within a time limit. */
import {
  type BinlogPosition,
  type Instant,
  instantAfter,
  type Millis,
  reaches,
  type ReplicaState,
} from "../../../model/mod.ts";

export class Pace {
  #state: ReplicaState = "undecided";
  #goal: { readonly position?: BinlogPosition; readonly due: Instant } | null = null;

  constructor(private readonly limit: Millis) {}

  /** The two nodes sample at different times, so the replica is compared with an earlier position. */
  update(
    source: BinlogPosition | undefined,
    replica: BinlogPosition | undefined,
    now: Instant,
  ): ReplicaState {
    const next = { position: source, due: instantAfter(now, this.limit) };
    const { position, due } = this.#goal ??= next;
    const hasReached = reaches(replica, position);
    if (hasReached || now >= due) {
      this.#state = hasReached ? "following" : "away";
      this.#goal = next;
    }
    return this.#state;
  }
}
