/** Simulates the timing and the result of each call to a fence device. */
import type { FenceAgentOperation, FenceAgentResult } from "../../../src/engine/fencing/mod.ts";
import type { Random } from "../../../src/base/mod.ts";
import type { FenceDeviceName, Millis, NodeName } from "../../../src/model/mod.ts";

/**
 * The ways in which a fence device can respond:
 * - `works`: it acts and reports success.
 * - `fails`: it reports an error without acting.
 * - `dead`: it neither acts nor responds.
 * - `late`: it acts around the timeout, and the call times out.
 * - `mute`: it acts promptly, but its response is lost.
 * - `cannotPowerOn`: it works, but the server stays off.
 */
export const FENCE_BEHAVIOURS = ["works", "fails", "dead", "late", "mute"] as const;
/** A generated run expects its nodes to return, so only a scenario has a dead server. */
export const SCRIPTED_BEHAVIOURS = [...FENCE_BEHAVIOURS, "cannotPowerOn"] as const;
export type FenceBehaviour = typeof SCRIPTED_BEHAVIOURS[number];

/** The timing and result of one fence call. `actsAfter` is null if the device never acts. */
export interface FenceCall {
  readonly actsAfter: Millis | null;
  readonly endsAfter: Millis;
  /**
   * The fence agent's result, if it is known in advance. Null if the simulated device determines
   * the result later, for example by reading the power state.
   */
  readonly answer: FenceAgentResult | null;
}

export class SimulatedFenceDevices {
  readonly behaviours = new Map<FenceDeviceName, FenceBehaviour>();
  /** The devices that a node cannot reach, as keys such as `ipmi<n1`. */
  readonly unreachable = new Set<string>();

  constructor(
    private readonly random: Random,
    /** The maximum duration of a successful call to a fence device. */
    private readonly slowest: Millis,
  ) {}

  repair(): void {
    this.behaviours.clear();
    this.unreachable.clear();
  }

  /** Returns a random duration for a successful call to a fence device. */
  duration(): Millis {
    return this.slowest * this.random.next();
  }

  planCall({ device: { name }, timeout }: FenceAgentOperation, by: NodeName): FenceCall {
    const behaviour = this.unreachable.has(`${name}<${by}`)
      ? "dead"
      : this.behaviours.get(name) ?? "works";
    const soon = this.duration();
    const timedOut = { endsAfter: timeout, answer: failed(`no answer after ${timeout} ms`) };
    switch (behaviour) {
      case "works":
      case "cannotPowerOn":
        return { actsAfter: soon / 2, endsAfter: soon, answer: null };
      case "fails":
        return { actsAfter: null, endsAfter: soon, answer: failed("the device refuses") };
      case "dead":
        return { actsAfter: null, ...timedOut };
      case "late":
        return { actsAfter: timeout * (0.5 + this.random.next()), ...timedOut };
      case "mute":
        return { actsAfter: soon, ...timedOut };
    }
  }
}

const failed = (why: string): FenceAgentResult => ({ kind: "failed", why });
