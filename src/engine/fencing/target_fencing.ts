/**
 * Fences one node. Each attempt is a "round": one pass through the node's fencing levels. Failed
 * rounds are retried with exponential back-off.
 */
import { assert, type Random } from "../../base/mod.ts";
import {
  type Event,
  explainWhySbdMayNotResetNode,
  type FencingConfig,
  type Instant,
  instantAfter,
  MAX_SENT_EXPLANATION_LENGTH,
  type Millis,
  NEVER,
  type NodeName,
  type PendingFencing,
  reasonToRefuseFencing,
  truncateWithEllipsis,
  WATCHDOG_MARGIN,
} from "../../model/mod.ts";
import type { DispatchedFenceCallResult, DispatchedFenceCallTracker } from "./fence_call.ts";
import {
  type FenceLevelDeviceAction,
  fenceLevelsOf,
  machineOf,
  withOnlyPowerOffLevels,
} from "./fence_level.ts";
import {
  advanceFenceRoundOnFailure,
  advanceFenceRoundOnRefusal,
  advanceFenceRoundOnSuccess,
  beginFenceRound,
  describeFenceRoundFailure,
  type FenceRound,
  nextFenceStep,
  withFenceTargetGeneration,
  withoutPowerOn,
} from "./fence_round.ts";
import type { ConfirmedFenceResult, FencerInput, NodeToFence } from "./fencer_view.ts";

/**
 * The delay before fencing is retried after the first failed attempt. It doubles with each further
 * failure.
 */
const FIRST_BACKOFF: Millis = 2000;
const MAX_BACKOFF: Millis = 60_000;
/**
 * The pause after a node was fenced successfully, which gives all nodes time to learn of the
 * fencing. If fencing is still requested after the pause, the node is fenced again.
 */
const PAUSE_AFTER_SUCCESS: Millis = 10_000;

/** The inputs for advancing the fencing of one node. */
interface StepContext {
  readonly view: FencerInput;
  readonly calls: DispatchedFenceCallTracker;
  readonly now: Instant;
}

export class NodeFencingProcedure {
  #need: NodeToFence;
  #isWanted = true;
  #round: FenceRound | null = null;
  #nextRoundAt: Instant;
  #backoff: Millis = FIRST_BACKOFF;
  #problem: string | null = null;
  /** The time by which the target's watchdog must have reset it. */
  #resetAt: Instant = NEVER;
  /** The devices that have cut the power in a round that then failed. */
  readonly #switchedOff = new Set<string>();
  readonly #results: ConfirmedFenceResult[] = [];
  readonly #events: Event[] = [];

  constructor(
    private readonly target: NodeName,
    need: NodeToFence,
    fencing: FencingConfig,
    private readonly random: Random,
    now: Instant,
  ) {
    this.#need = need;
    const delay = this.#delay(fencing);
    this.#nextRoundAt = instantAfter(now, delay);
    const { action, because } = need;
    this.#events.push({ kind: "fencing", node: target, action, because, delay });
  }

  /**
   * The delay before the first attempt to fence the node. If two nodes try to fence each other, the
   * one that waits less survives.
   */
  #delay(fencing: FencingConfig): Millis {
    const { action, delay, byOperator } = this.#need;
    if (byOperator || action === "on") return 0;
    const first = fenceLevelsOf(fencing, this.target, action)[0]?.proving[0]?.device;
    if (first === undefined) return delay;
    const own = first.delay[this.target] ?? 0;
    const drawn = first.randomDelay > 0 ? this.random.between(0, first.randomDelay) : 0;
    return delay + own + drawn;
  }

  /**
   * Requests fencing of the node, or withdraws the request if `need` is null. Device calls that are
   * already running still finish. A new request from an administrator skips the fencing delay. It
   * also clears the last error, so that the same error is logged again if it recurs.
   */
  want(need: NodeToFence | null, now: Instant): void {
    this.#isWanted = need !== null;
    if (need === null) return;
    if (need.byOperator && !this.#need.byOperator) {
      this.#problem = null;
      if (this.#round === null) this.#nextRoundAt = now;
    }
    this.#need = need;
  }

  /**
   * True if the node no longer needs fencing, no fence device call is running, and the node need
   * not be powered on again.
   */
  isOver(calls: DispatchedFenceCallTracker): boolean {
    return !this.#isWanted && calls.of(this.target) === null && !this.#needsPowerOn;
  }

  get progress(): PendingFencing {
    const { node, action, because } = this.#need;
    return { node, action, because, problem: this.#problem };
  }

  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** True if a reboot has powered the node off, but has not yet powered it on again. */
  get #needsPowerOn(): boolean {
    return this.#round?.passed === true && nextFenceStep(this.#round) !== null;
  }

  deadline(calls: DispatchedFenceCallTracker): Instant {
    if (calls.of(this.target) !== null) return NEVER;
    if (this.#round !== null) return this.#resetAt;
    return this.#isWanted ? this.#nextRoundAt : NEVER;
  }

  drain(): {
    readonly results: readonly ConfirmedFenceResult[];
    readonly events: readonly Event[];
  } {
    return { results: this.#results.splice(0), events: this.#events.splice(0) };
  }

  /** Continues the current fencing attempt with the result of a fence device call. */
  take({ call, problem, wasOff }: DispatchedFenceCallResult): void {
    if (this.#round === null) return;
    const { device, action } = call.order;
    if (wasOff && !this.#switchedOff.has(device)) this.#round = withoutPowerOn(this.#round);
    else if (action === "off" && problem === null) this.#switchedOff.add(device);
    this.#setRound(
      problem === null
        ? advanceFenceRoundOnSuccess(this.#round, call.by)
        : advanceFenceRoundOnFailure(this.#round, call.by, problem),
    );
  }

  #setRound(round: FenceRound): void {
    const before = this.#round;
    this.#round = round;
    if (before?.passed === true || !round.passed) return;
    this.#problem = null;
    this.#switchedOff.clear();
    const { target } = this;
    const { generation, devices, by, levels, level } = round;
    const isStorageOnly = levels[level]?.proving.every(({ device }) => device.unfencing);
    const action = isStorageOnly ? "off" : round.action;
    assert(generation !== null, "the target's generation is known from the first call");
    assert(devices.length === levels[level]?.proving.length, "each device of a level confirms it");
    this.#results.push(
      action === "on"
        ? { kind: "switchedOn", target, devices, by }
        : { kind: "fenced", target, generation, action, devices, by },
    );
    this.#events.push({ kind: "fenced", node: target, action, devices, by });
  }

  /**
   * Continues fencing the node, one device after another. It returns when it must wait for a
   * device's result, a timer or a busy device.
   */
  advance(context: StepContext): void {
    const { view, calls, now } = context;
    while (calls.of(this.target) === null && this.#mayContinue()) {
      if (this.#round === null) {
        if (now < this.#nextRoundAt) return;
        const fencing = this.#need.needsPowerOff
          ? withOnlyPowerOffLevels(view.fencing, this.target)
          : view.fencing;
        this.#round = beginFenceRound(fencing, this.target, this.#need.action);
      }
      this.#resetAt = NEVER;
      const step = nextFenceStep(this.#round);
      if (step === null) this.#endRound(this.#round, view.fencing, now);
      else if (!this.#beginStep(this.#round, step, context)) return;
    }
  }

  /**
   * Whether to continue calling fence devices. They are called only while fencing is needed, or to
   * power the target on again and complete a reboot.
   */
  #mayContinue(): boolean {
    if (this.#needsPowerOn) return true;
    const round = this.#round;
    const isOver = round !== null && nextFenceStep(round) === null;
    if (round !== null && !isOver && round.action !== this.#need.action) this.#round = null;
    return this.#isWanted;
  }

  #endRound(round: FenceRound, fencing: FencingConfig, now: Instant): void {
    this.#round = null;
    if (round.passed) {
      this.#backoff = FIRST_BACKOFF;
      this.#nextRoundAt = instantAfter(now, PAUSE_AFTER_SUCCESS);
      return;
    }
    const again = this.#backoff + this.#delay(fencing);
    this.#nextRoundAt = instantAfter(now, again);
    this.#backoff = Math.min(this.#backoff * 2, MAX_BACKOFF);
    const why = describeFenceRoundFailure(round) ?? "";
    if (why === this.#problem) return;
    this.#problem = why;
    this.#events.push({ kind: "fencingFailed", node: this.target, why, again });
  }

  /**
   * Starts one step of a fencing level, such as powering the node off through one device. Returns
   * false if the step must wait for a busy device or for the node's watchdog.
   */
  #beginStep(round: FenceRound, step: FenceLevelDeviceAction, context: StepContext): boolean {
    const machine = machineOf(step.device, this.target);
    const misreports = step.action !== "on" && context.view.devicesOf(this.target)
      .some(({ device, wrongMachine }) => device === step.device.name && wrongMachine === machine);
    const refusal = misreports
      ? `it reported ${machine} as off while ${this.target} was running`
      : reasonToRefuseFencing(context.view.fencing, step.device.name, this.target);
    if (refusal !== null) {
      this.#setRound(advanceFenceRoundOnRefusal(round, refusal));
      return true;
    }
    const problem = explainWhySbdMayNotResetNode(
      step.device,
      this.target,
      context.view.sbdOf(this.target),
    );
    if (problem !== null && step.action !== "on") {
      this.#setRound(
        advanceFenceRoundOnRefusal(round, `SBD not ready on ${this.target}: ${problem}`),
      );
      return true;
    }
    switch (step.device.agent.kind) {
      case "manual":
        this.#setRound(advanceFenceRoundOnRefusal(round, "waiting for manual confirmation"));
        return true;
      case "watchdog":
        return this.#awaitReset(round, context);
      case "fence":
      case "stonith":
      case "command":
        return this.#call(round, step, context);
    }
  }

  #awaitReset(round: FenceRound, { view, now }: StepContext): boolean {
    const { unreachableFor, watchdogOf, generationOf } = view;
    const begun = withFenceTargetGeneration(round, generationOf(this.target));
    const reset = selfReset(unreachableFor(this.target), watchdogOf(this.target));
    switch (reset.kind) {
      case "done":
        this.#setRound(advanceFenceRoundOnSuccess(begun, null));
        return true;
      case "never":
        this.#setRound(advanceFenceRoundOnRefusal(begun, reset.why));
        return true;
      case "waits":
        this.#round = begun;
        this.#resetAt = instantAfter(now, reset.remaining);
        return false;
    }
  }

  #call(
    round: FenceRound,
    { device, action }: FenceLevelDeviceAction,
    context: StepContext,
  ): boolean {
    const { view, calls, now } = context;
    const nodes = this.#executors(device, context);
    const by = nodes[round.tries % nodes.length];
    if (by === undefined) {
      this.#setRound(advanceFenceRoundOnRefusal(round, "no online node may use the device"));
      return true;
    }
    if (calls.isBusy(device.name)) return false;
    const begun = withFenceTargetGeneration(round, view.generationOf(this.target));
    this.#round = begun;
    calls.give(
      by,
      {
        target: this.target,
        targetGeneration: begun.generation ?? 0,
        device: device.name,
        action: begun.verifying ? "status" : action,
        ...action === "on" && round.action === "reboot" && { endsReboot: true },
        because: truncateWithEllipsis(this.#need.because, MAX_SENT_EXPLANATION_LENGTH),
      },
      device.timeout,
      now,
    );
    return true;
  }

  /**
   * The nodes that may call the fence device, in order of preference. Nodes on which the device's
   * monitor failed come last.
   */
  #executors(
    device: FenceLevelDeviceAction["device"],
    { view: { usable }, calls }: StepContext,
  ): readonly NodeName[] {
    const may = usable.filter((node) => device.from.includes(node));
    const others = may.filter((node) => node !== this.target);
    if (others.length === 0 && this.#need.byOperator && usable.length === 1) return may;
    const fails = (node: NodeName): number => Number(calls.isFailing(device.name, node));
    return others.toSorted((one, other) => fails(one) - fails(other));
  }
}

type SelfReset =
  | { readonly kind: "done" }
  | { readonly kind: "waits"; readonly remaining: Millis }
  | { readonly kind: "never"; readonly why: string };

/**
 * Decides whether the node to be fenced has certainly been reset by its own watchdog by now.
 * @param unreachableFor how long the node has been unreachable, or null if it is reachable.
 * @param after how long the watchdog takes to reset the node once it is unreachable. Null if no
 * watchdog would reset it.
 */
function selfReset(unreachableFor: Millis | null, after: Millis | null): SelfReset {
  if (after === null) {
    return { kind: "never", why: "the node's last report showed no watchdog that would reset it" };
  }
  if (unreachableFor === null) {
    return {
      kind: "never",
      why: "watchdog fencing works only if the node is unreachable from all peers",
    };
  }
  const remaining = Math.ceil(after * WATCHDOG_MARGIN - unreachableFor);
  return remaining <= 0 ? { kind: "done" } : { kind: "waits", remaining };
}
