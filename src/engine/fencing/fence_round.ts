/** One pass through a node's fencing levels: the next device to call, and the results so far. */
import type { FenceAction, FenceDeviceName, FencingConfig, NodeName } from "../../model/mod.ts";
import { type FenceLevel, type FenceLevelDeviceAction, fenceLevelsOf } from "./fence_level.ts";

export interface FenceRound {
  readonly action: FenceAction;
  /**
   * The generation of the daemon on the node that is being fenced. Null until the first fence
   * device is called.
   */
  readonly generation: number | null;
  readonly levels: readonly FenceLevel[];
  readonly level: number;
  /**
   * The index of the current step within the fencing level. The steps that fence the node come
   * first, followed by the steps that power it on again.
   */
  readonly step: number;
  /** The number of failed calls to the current device. */
  readonly tries: number;
  /**
   * True if the fence action has succeeded, but a `status` call must still confirm that the node is
   * off.
   */
  readonly verifying: boolean;
  /**
   * True once all required devices of one fencing level have succeeded. The fence action then
   * counts as done.
   */
  readonly passed: boolean;
  readonly devices: readonly FenceDeviceName[];
  readonly by: readonly NodeName[];
  /** The last problem with each device. */
  readonly problems: ReadonlyMap<string, string>;
}

export const beginFenceRound = (
  fencing: FencingConfig,
  target: NodeName,
  action: FenceAction,
): FenceRound => ({
  ...{ action, generation: null, levels: fenceLevelsOf(fencing, target, action), level: 0 },
  ...{ step: 0, tries: 0, verifying: false, passed: false },
  ...{ devices: [], by: [], problems: new Map<string, string>() },
});

/** The next device and action in this pass through the fencing levels. Null if the pass is over. */
export function nextFenceStep({ levels, level, step }: FenceRound): FenceLevelDeviceAction | null {
  const { proving, after } = levels[level] ?? NO_LEVEL;
  return [...proving, ...after][step] ?? null;
}

const NO_LEVEL: FenceLevel = { proving: [], after: [] };

/**
 * Records which run (generation) of the node's daemon is being fenced. The value from the attempt's
 * first device call is kept.
 */
export const withFenceTargetGeneration = (round: FenceRound, generation: number): FenceRound => ({
  ...round,
  generation: round.generation ?? generation,
});

/**
 * Updates the fencing progress after a fence action or a `status` check has succeeded. `by` is the
 * node that ran the fence agent, or null if no agent was run.
 */
export function advanceFenceRoundOnSuccess(round: FenceRound, by: NodeName | null): FenceRound {
  const current = nextFenceStep(round);
  if (current === null) return round;
  if (current.verify && !round.verifying) {
    return { ...round, verifying: true, by: join(round.by, by) };
  }
  const step = round.step + 1;
  return {
    ...round,
    step,
    tries: 0,
    verifying: false,
    passed: round.passed || step === round.levels[round.level]?.proving.length,
    devices: round.passed ? round.devices : [...round.devices, current.device.name],
    by: round.passed ? round.by : join(round.by, by),
  };
}

/** Leaves the current device off, because it may hold a suspended machine. */
export function withoutPowerOn(round: FenceRound): FenceRound {
  const current = nextFenceStep(round)?.device;
  const levels = round.levels.map(({ proving, after }) => (
    { proving, after: after.filter(({ device }) => device !== current) }
  ));
  return { ...round, levels };
}

const join = (nodes: readonly NodeName[], more: NodeName | null): readonly NodeName[] =>
  more === null || nodes.includes(more) ? nodes : [...nodes, more];

/**
 * Updates the fencing progress after a device call failed or had an unknown result. The call is
 * repeated until the device has no retries left. Fencing then moves on to the next level.
 */
export function advanceFenceRoundOnFailure(
  round: FenceRound,
  by: NodeName | null,
  why: string,
): FenceRound {
  const current = nextFenceStep(round);
  if (current === null) return round;
  const noted = note(round, by, why);
  if (round.tries >= current.device.retries) return abandonDevice(noted);
  return { ...noted, tries: round.tries + 1, verifying: false };
}

/**
 * Abandons the current fence device after its call was refused. The call is not retried, because a
 * retry would not help.
 */
export const advanceFenceRoundOnRefusal = (round: FenceRound, why: string): FenceRound =>
  abandonDevice(note(round, null, why));

function note(round: FenceRound, by: NodeName | null, why: string): FenceRound {
  const device = nextFenceStep(round)?.device.name ?? "";
  const label = by === null ? device : `${device} on ${by}`;
  return { ...round, problems: new Map([...round.problems, [label, why]]) };
}

function abandonDevice(round: FenceRound): FenceRound {
  if (round.passed) return { ...round, step: round.step + 1, tries: 0, verifying: false };
  // A `manual` device waits for an administrator, so later levels are not tried.
  const level = nextFenceStep(round)?.device.agent.kind === "manual"
    ? round.levels.length
    : round.level + 1;
  return { ...round, level, step: 0, tries: 0, verifying: false, devices: [], by: [] };
}

/** Describes the round's failures for the log. Null if there are none. */
export function describeFenceRoundFailure({ problems, levels, action }: FenceRound): string | null {
  if (levels.length === 0) {
    return action === "on"
      ? "no fence device can power on the node"
      : "no fence device is configured for the node";
  }
  const failures = [...problems].map(([label, why]) => `${label}: ${why}`);
  return failures.length === 0 ? null : failures.join("; ");
}
