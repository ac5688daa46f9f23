/** The state that outlives the daemon: when to write it, and whether the disk takes it. */
import type { Executor } from "../agent/mod.ts";
import {
  type Event,
  type FenceAttempt,
  type Instant,
  later,
  type LeaseLeft,
  type Millis,
  NEVER,
  type NodeName,
  type ResourceId,
  type Settings,
} from "../model/mod.ts";
import type { AttributeValues } from "./attributes.ts";
import type { Effect } from "./effect.ts";
import type { SavedState } from "./saved_state.ts";
import type { Wishes } from "./wishes.ts";

/** The pause before a failed write is repeated. */
const RETRY: Millis = 5000;

export class Persistence {
  #saved: SavedState | null = null;
  #executorVersion = -1;
  /** Needs no timer, because `save` runs with every heartbeat. */
  #retryAt: Instant = NEVER;
  /** The lease as last written; undefined: none was written yet. */
  #lease: LeaseLeft | null | undefined;
  /** Why the state could not be saved last; null: it was saved. */
  problem: string | null = null;
  /** Writes end in the order in which they began. */
  writesBegun = 0;
  writesEnded = 0;
  /** The settings of the writes in progress, oldest first. */
  readonly #writing: Settings[] = [];
  /** The last write that has ended. */
  written: { readonly settings: Settings; readonly problem: string | null } | null = null;

  constructor(private readonly boot: string, private generation: number) {}

  /** This node begins a new life. */
  begin(generation: number): void {
    this.generation = generation;
  }

  /** Returns the effect that saves the state, if it has changed or a failed write is due again. */
  save(
    epoch: number,
    { settings, carriedOut }: Wishes,
    executor: Executor,
    attributes: AttributeValues,
    fencing: readonly FenceAttempt[],
    unacknowledged: readonly ResourceId[],
    revision: SavedState["revision"],
    unfenced: readonly string[],
    now: Instant,
  ): readonly Effect[] {
    const saved = this.#saved;
    const same = saved?.epoch === epoch && saved.settings === settings &&
      saved.cleaned === carriedOut && saved.attributes === attributes &&
      saved.fencing === fencing && saved.unacknowledged === unacknowledged &&
      saved.revision === revision && saved.unfenced === unfenced &&
      saved.generation === this.generation &&
      this.#executorVersion === executor.savedVersion;
    if (same && now < this.#retryAt) return [];
    this.#retryAt = NEVER;
    const { boot, generation } = this;
    this.#executorVersion = executor.savedVersion;
    this.#saved = {
      boot,
      generation,
      epoch,
      settings,
      cleaned: carriedOut,
      resources: executor.saved(),
      attributes,
      fencing,
      unacknowledged,
      revision,
      unfenced,
    };
    this.#writing.push(settings);
    this.writesBegun += 1;
    return [{ kind: "persist", state: this.#saved }];
  }

  /** The effect that writes the lease for the next life, if it is shorter now, or longer by a keepalive. */
  saveLease(left: LeaseLeft | null, keepalive: Millis): readonly Effect[] {
    const before = this.#lease;
    if (before !== undefined && isMuchTheSame(before, left, keepalive)) return [];
    this.#lease = left;
    return [{ kind: "lease", left }];
  }

  note(problem: string | null, now: Instant): readonly Event[] {
    this.writesEnded += 1;
    this.#retryAt = problem === null ? NEVER : later(now, RETRY);
    this.written = { settings: this.#writing.shift() ?? {}, problem };
    const before = this.problem;
    this.problem = problem;
    if (problem !== null && before === null) return [{ kind: "stateNotSaved", problem }];
    return problem === null && before !== null ? [{ kind: "stateSaved" }] : [];
  }
}

/** The written lease ends no later than the present one, and at most a keepalive earlier. */
function isMuchTheSame(
  before: LeaseLeft | null,
  now: LeaseLeft | null,
  keepalive: Millis,
): boolean {
  if (before === null || now === null) return before === now;
  const fits = (old: Instant | null | undefined, until: Instant | null | undefined) =>
    old === until || ((old ?? -Infinity) <= (until ?? -Infinity) &&
      (until ?? -Infinity) < (old ?? -Infinity) + keepalive);
  const names = Object.keys({ ...before.peers, ...now.peers }) as NodeName[];
  return before.generation === now.generation && fits(before.arbiter, now.arbiter) &&
    fits(before.lent, now.lent) && before.proxyFor?.join() === now.proxyFor?.join() &&
    names.every((name) => fits(before.peers[name], now.peers[name]));
}
