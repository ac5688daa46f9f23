/** The fencing of one node: its rounds, and the rests between them. */
import { assert, type Random } from "../../base/mod.ts";
import {
  clip,
  type Event,
  type FencePending,
  fenceRefusal,
  type FencingConfig,
  type Instant,
  later,
  MAX_REASON,
  type Millis,
  NEVER,
  type NodeName,
  sbdProblem,
} from "../../model/mod.ts";
import type { CallResult, FenceCalls } from "./fence_call.ts";
import { type FenceStep, levelsOf, withPowerLevels } from "./fence_level.ts";
import {
  beginRound,
  failed,
  type FenceRound,
  problemOf,
  refused,
  stepOf,
  succeeded,
  withGeneration,
} from "./fence_round.ts";
import type { FenceResult, FencerNeed, FencerView } from "./fencer_view.ts";

/** The rest after a failed round. It doubles with each further one. */
const FIRST_REST: Millis = 2000;
const MAX_REST: Millis = 60_000;
/** The rest after a success, until all nodes know of it. A need that remains then is a new one. */
const REST_AFTER_SUCCESS: Millis = 10_000;

/** What a step goes by. */
interface Scene {
  readonly view: FencerView;
  readonly calls: FenceCalls;
  readonly now: Instant;
}

export class TargetFencing {
  #need: FencerNeed;
  #isWanted = true;
  #round: FenceRound | null = null;
  #restsUntil: Instant;
  #rest: Millis = FIRST_REST;
  #problem: string | null = null;
  /** When the target's watchdog has reset it. */
  #resetAt: Instant = NEVER;
  readonly #results: FenceResult[] = [];
  readonly #events: Event[] = [];

  constructor(
    private readonly target: NodeName,
    need: FencerNeed,
    fencing: FencingConfig,
    private readonly random: Random,
    now: Instant,
  ) {
    this.#need = need;
    const delay = this.#delay(fencing);
    this.#restsUntil = later(now, delay);
    const { action, because } = need;
    this.#events.push({ kind: "fencing", node: target, action, because, delay });
  }

  /** Different delays, so that one of two nodes that would fence each other is the first. */
  #delay(fencing: FencingConfig): Millis {
    const { action, delay, byOperator } = this.#need;
    if (byOperator || action === "on") return 0;
    const first = levelsOf(fencing, this.target, action)[0]?.proving[0]?.device;
    if (first === undefined) return delay;
    const own = first.delay[this.target] ?? 0;
    const drawn = first.randomDelay > 0 ? this.random.between(0, first.randomDelay) : 0;
    return delay + own + drawn;
  }

  /**
   * @param need null: the target need not be fenced any more, and calls under way are awaited. An
   * operator's need ends the delay, and its problems are told anew.
   */
  want(need: FencerNeed | null, now: Instant): void {
    this.#isWanted = need !== null;
    if (need === null) return;
    if (need.byOperator && !this.#need.byOperator) {
      this.#problem = null;
      if (this.#round === null) this.#restsUntil = now;
    }
    this.#need = need;
  }

  /** Nothing of this fencing is left to do. */
  isOver(calls: FenceCalls): boolean {
    return !this.#isWanted && calls.of(this.target) === null && !this.#goesOn;
  }

  get progress(): FencePending {
    const { node, action, because } = this.#need;
    return { node, action, because, problem: this.#problem };
  }

  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** Whether the target is off and is still to be switched on again. */
  get #goesOn(): boolean {
    return this.#round?.passed === true && stepOf(this.#round) !== null;
  }

  deadline(calls: FenceCalls): Instant {
    if (calls.of(this.target) !== null) return NEVER;
    if (this.#round !== null) return this.#resetAt;
    return this.#isWanted ? this.#restsUntil : NEVER;
  }

  drain(): { readonly results: readonly FenceResult[]; readonly events: readonly Event[] } {
    return { results: this.#results.splice(0), events: this.#events.splice(0) };
  }

  /** Takes the result of a call for this target. */
  take({ call, problem }: CallResult): void {
    if (this.#round === null) return;
    this.#move(
      problem === null ? succeeded(this.#round, call.by) : failed(this.#round, call.by, problem),
    );
  }

  #move(round: FenceRound): void {
    const before = this.#round;
    this.#round = round;
    if (before?.passed === true || !round.passed) return;
    this.#problem = null;
    const { target } = this;
    const { generation, devices, by, levels, level } = round;
    const isStorageOnly = levels[level]?.proving.every(({ device }) => device.unfencing);
    const action = isStorageOnly ? "off" : round.action;
    assert(generation !== null, "a node is fenced in the life that was known at the first call");
    assert(devices.length === levels[level]?.proving.length, "each device of a level confirms it");
    this.#results.push(
      action === "on"
        ? { kind: "switchedOn", target, devices, by }
        : { kind: "fenced", target, generation, action, devices, by },
    );
    this.#events.push({ kind: "fenced", node: target, action, devices, by });
  }

  /** Goes on until a call is under way, or there is something to wait for. */
  advance(scene: Scene): void {
    const { view, calls, now } = scene;
    while (calls.of(this.target) === null && this.#mayGoOn()) {
      if (this.#round === null) {
        if (now < this.#restsUntil) return;
        const fencing = this.#need.needsPowerOff
          ? withPowerLevels(view.fencing, this.target)
          : view.fencing;
        this.#round = beginRound(fencing, this.target, this.#need.action);
      }
      this.#resetAt = NEVER;
      const step = stepOf(this.#round);
      if (step === null) this.#endRound(this.#round, view.fencing, now);
      else if (!this.#take(this.#round, step, scene)) return;
    }
  }

  /** A round without a need stops, unless the target is to be switched on again. */
  #mayGoOn(): boolean {
    if (this.#goesOn) return true;
    const round = this.#round;
    const isOver = round !== null && stepOf(round) === null;
    if (round !== null && !isOver && round.action !== this.#need.action) this.#round = null;
    return this.#isWanted;
  }

  #endRound(round: FenceRound, fencing: FencingConfig, now: Instant): void {
    this.#round = null;
    if (round.passed) {
      this.#rest = FIRST_REST;
      this.#restsUntil = later(now, REST_AFTER_SUCCESS);
      return;
    }
    const again = this.#rest + this.#delay(fencing);
    this.#restsUntil = later(now, again);
    this.#rest = Math.min(this.#rest * 2, MAX_REST);
    const why = problemOf(round) ?? "";
    if (why === this.#problem) return;
    this.#problem = why;
    this.#events.push({ kind: "fencingFailed", node: this.target, why, again });
  }

  /** Begins a step. @returns false: something must happen before. */
  #take(round: FenceRound, step: FenceStep, scene: Scene): boolean {
    const refusal = fenceRefusal(scene.view.fencing, step.device.name, this.target);
    if (refusal !== null) {
      this.#move(refused(round, refusal));
      return true;
    }
    const problem = sbdProblem(step.device, this.target, scene.view.sbdOf(this.target));
    if (problem !== null && step.action !== "on") {
      this.#move(refused(round, `SBD not ready on ${this.target}: ${problem}`));
      return true;
    }
    switch (step.device.agent.kind) {
      case "manual":
        this.#move(refused(round, "waiting for manual confirmation"));
        return true;
      case "watchdog":
        return this.#awaitReset(round, scene);
      case "fence":
      case "stonith":
      case "command":
        return this.#call(round, step, scene);
    }
  }

  #awaitReset(round: FenceRound, { view, now }: Scene): boolean {
    const { silentFor, watchdogOf, generationOf } = view;
    const begun = withGeneration(round, generationOf(this.target));
    const reset = selfReset(silentFor(this.target), watchdogOf(this.target));
    switch (reset.kind) {
      case "done":
        this.#move(succeeded(begun, null));
        return true;
      case "never":
        this.#move(refused(begun, reset.why));
        return true;
      case "waits":
        this.#round = begun;
        this.#resetAt = later(now, reset.rest);
        return false;
    }
  }

  #call(round: FenceRound, { device, action }: FenceStep, scene: Scene): boolean {
    const { view, calls, now } = scene;
    const nodes = this.#executors(device, scene);
    const by = nodes[round.tries % nodes.length];
    if (by === undefined) {
      this.#move(refused(round, "no online node may use the device"));
      return true;
    }
    if (calls.isBusy(device.name)) return false;
    const begun = withGeneration(round, view.generationOf(this.target));
    this.#round = begun;
    calls.give(
      by,
      {
        target: this.target,
        targetGeneration: begun.generation ?? 0,
        device: device.name,
        action: begun.verifying ? "status" : action,
        because: clip(this.#need.because, MAX_REASON),
      },
      device.timeout,
      now,
    );
    return true;
  }

  /** The nodes that may call the device, in turn: last those on which it has failed. */
  #executors(device: FenceStep["device"], { view: { usable }, calls }: Scene): readonly NodeName[] {
    const may = usable.filter((node) => device.from.includes(node));
    const others = may.filter((node) => node !== this.target);
    if (others.length === 0 && this.#need.byOperator && usable.length === 1) return may;
    const fails = (node: NodeName): number => Number(calls.isFailing(device.name, node));
    return others.toSorted((one, other) => fails(one) - fails(other));
  }
}

type SelfReset =
  | { readonly kind: "done" }
  | { readonly kind: "waits"; readonly rest: Millis }
  | { readonly kind: "never"; readonly why: string };

/** For clocks that differ, and for devices that count whole seconds. */
const MARGIN = 1.25;

/**
 * Whether the target's own watchdog has reset it.
 * @param silent for how long the target should have released its resources; null: it need not.
 * @param after how long after that its watchdog resets it; null: it does not.
 */
function selfReset(silent: Millis | null, after: Millis | null): SelfReset {
  if (after === null) {
    return { kind: "never", why: "the node's last report showed no watchdog that would reset it" };
  }
  if (silent === null) {
    return {
      kind: "never",
      why: "watchdog fencing works only if the node is unreachable from all peers",
    };
  }
  const rest = Math.ceil(after * MARGIN - silent);
  return rest <= 0 ? { kind: "done" } : { kind: "waits", rest };
}
