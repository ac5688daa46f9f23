/** One pass through the levels of a target: the next step, and the results so far. */
import type { FenceAction, FenceDeviceName, FencingConfig, NodeName } from "../../model/mod.ts";
import { type FenceLevel, type FenceStep, levelsOf } from "./fence_level.ts";

export interface FenceRound {
  readonly action: FenceAction;
  /** The life of the target that is to end; null: no device was called yet. */
  readonly generation: number | null;
  readonly levels: readonly FenceLevel[];
  readonly level: number;
  /** Counts through the proving steps of the level, then through those after. */
  readonly step: number;
  /** Failed calls in this step. */
  readonly tries: number;
  /** The device has done its action, and is now asked whether the target is off. */
  readonly verifying: boolean;
  /** All proving steps of one level have succeeded. */
  readonly passed: boolean;
  readonly devices: readonly FenceDeviceName[];
  readonly by: readonly NodeName[];
  /** The last problem with each device. */
  readonly problems: ReadonlyMap<string, string>;
}

export const beginRound = (
  fencing: FencingConfig,
  target: NodeName,
  action: FenceAction,
): FenceRound => ({
  ...{ action, generation: null, levels: levelsOf(fencing, target, action), level: 0 },
  ...{ step: 0, tries: 0, verifying: false, passed: false },
  ...{ devices: [], by: [], problems: new Map<string, string>() },
});

/** The next step; null: the round is over. */
export function stepOf({ levels, level, step }: FenceRound): FenceStep | null {
  const { proving, after } = levels[level] ?? NO_LEVEL;
  return [...proving, ...after][step] ?? null;
}

const NO_LEVEL: FenceLevel = { proving: [], after: [] };

/** Notes the target's life at the first call of the round. */
export const withGeneration = (round: FenceRound, generation: number): FenceRound => ({
  ...round,
  generation: round.generation ?? generation,
});

/** The call has succeeded, or its check. @param by null: no agent was called. */
export function succeeded(round: FenceRound, by: NodeName | null): FenceRound {
  const now = stepOf(round);
  if (now === null) return round;
  if (now.verify && !round.verifying) return { ...round, verifying: true, by: join(round.by, by) };
  const step = round.step + 1;
  return {
    ...round,
    step,
    tries: 0,
    verifying: false,
    passed: round.passed || step === round.levels[round.level]?.proving.length,
    devices: round.passed ? round.devices : [...round.devices, now.device.name],
    by: round.passed ? round.by : join(round.by, by),
  };
}

const join = (nodes: readonly NodeName[], more: NodeName | null): readonly NodeName[] =>
  more === null || nodes.includes(more) ? nodes : [...nodes, more];

/**
 * The call has failed, or its result is unknown. The whole step is repeated, as often as its device
 * has retries. Then comes the next level.
 */
export function failed(round: FenceRound, by: NodeName | null, why: string): FenceRound {
  const now = stepOf(round);
  if (now === null) return round;
  const noted = note(round, by, why);
  if (round.tries >= now.device.retries) return givenUp(noted);
  return { ...noted, tries: round.tries + 1, verifying: false };
}

/** Another try would not help. */
export const refused = (round: FenceRound, why: string): FenceRound =>
  givenUp(note(round, null, why));

function note(round: FenceRound, by: NodeName | null, why: string): FenceRound {
  const device = stepOf(round)?.device.name ?? "";
  const who = by === null ? device : `${device} on ${by}`;
  return { ...round, problems: new Map([...round.problems, [who, why]]) };
}

function givenUp(round: FenceRound): FenceRound {
  if (round.passed) return { ...round, step: round.step + 1, tries: 0, verifying: false };
  // An operator is to act now. The levels after that are not tried.
  const level = stepOf(round)?.device.agent.kind === "manual"
    ? round.levels.length
    : round.level + 1;
  return { ...round, level, step: 0, tries: 0, verifying: false, devices: [], by: [] };
}

/** The problems as a clause; null: none. */
export function problemOf({ problems, levels, action }: FenceRound): string | null {
  if (levels.length === 0) {
    return action === "on"
      ? "no fence device can power on the node"
      : "no fence device is configured for the node";
  }
  const said = [...problems].map(([who, why]) => `${who}: ${why}`);
  return said.length === 0 ? null : said.join("; ");
}
