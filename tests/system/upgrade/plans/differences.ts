/** Finds the differences between two plans for one state. */
import type { ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import type { Plan } from "./plan.ts";

export interface Comparison {
  readonly state: ScheduleInput;
  readonly old: Plan;
  readonly now: Plan;
}

/** A kind of difference from the last release that has a reason. */
export interface IntendedDifference {
  readonly reason: string;
  readonly matches: (difference: string, comparison: Comparison) => boolean;
}

const only = (plan: Plan, other: Plan): readonly string[] =>
  [...plan.keys()].filter((id) => !other.has(id));

/** An order that only the new plan has can delay an action, but cannot harm it. */
const lostOrders = ({ old, now }: Comparison): readonly string[] =>
  [...old.values()].flatMap((then) =>
    [...then.after].filter((id) => now.has(id) && now.get(then.id)?.after.has(id) === false)
      .map((id) => `${id} before ${then.id}`)
  );

export const differencesOf = (comparison: Comparison): readonly string[] => [
  ...only(comparison.old, comparison.now).map((id) => `dropped: ${id}`),
  ...only(comparison.now, comparison.old).map((id) => `added: ${id}`),
  ...lostOrders(comparison).map((order) => `lost order: ${order}`),
];
