/** Judges one case. */
import { computePlan, type ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { onFailOf, type ResourceId, stripInstanceSuffix } from "../../../../src/model/mod.ts";
import { executeUntilIdle } from "../../../unit/engine/scheduler/execute_plans.ts";
import { ACCEPTED_IN_PLANS } from "../behaviour/accepted.ts";
import { type Comparison, differencesOf } from "./differences.ts";
import { type Action, isInterruption, type Plan } from "./plan.ts";

export interface Finding {
  readonly heading: string;
  readonly verdict: "explained" | "listed" | "failed";
  readonly detail: string;
}

const ids = (actions: Iterable<Action>): string => [...actions].map(({ id }) => id).join(", ");
const interruptions = (plan: Plan): string => ids(plan.values().filter(isInterruption));

export const differenceFindings = (comparison: Comparison): readonly Finding[] =>
  differencesOf(comparison).map((detail) => {
    const intended = ACCEPTED_IN_PLANS.find(({ matches }) => matches(detail, comparison));
    return intended === undefined
      ? { heading: "Unexplained difference", verdict: "failed", detail }
      : { heading: intended.reason, verdict: "explained", detail };
  });

export function upgradeFindings({ old, now }: Comparison): readonly Finding[] {
  const detail = old.size === 0 ? interruptions(now) : "";
  const heading = "An upgrade interrupts a settled cluster";
  return detail === "" ? [] : [{ heading, verdict: "failed", detail }];
}

/** For a cluster that this checkout has settled. A release cannot be changed, so this is no failure. */
export function downgradeFindings({ old }: Comparison): readonly Finding[] {
  const detail = interruptions(old);
  const heading = "A downgrade interrupts a settled cluster";
  return detail === "" ? [] : [{ heading, verdict: "listed", detail }];
}

const mapValues = <Value>(
  record: Readonly<Record<string, Value>>,
  map: (value: Value, key: string) => Value,
) => Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]));

/** With `on_fail = "demote"`, a node reports the instance as healthy after the demotion. */
const withRecoveredDemotions = (state: ScheduleInput): ScheduleInput => ({
  ...state,
  nodes: state.nodes.map((node) => ({
    ...node,
    resources: node.resources && mapValues(node.resources, (report, id) => {
      const { instruction, lastFailure } = report;
      const config = state.config.resources.find((one) => one.id === stripInstanceSuffix(id));
      return report.state === "failed" && instruction !== null && lastFailure !== null &&
          onFailOf(config, lastFailure) === "demote"
        ? { ...report, state: "started" as const }
        : report;
    }),
  })),
});

/**
 * Adapts a state to `executeUntilIdle`, in which every current definition is called "new", and no
 * DC ends an announcement or gives a move its destination.
 */
function executable(state: ScheduleInput): ScheduleInput {
  const destinationOf = (name: string) =>
    computePlan(state).placements.find(({ unit }) => unit === name)?.node ?? null;
  return {
    ...state,
    announce: [],
    moves: mapValues(state.moves, ({ to }, name) => ({ to: to ?? destinationOf(name) })),
    definitions: mapValues(state.definitions, () => "new"),
    nodes: state.nodes.map((node) => ({
      ...node,
      resources: node.resources &&
        mapValues(
          node.resources,
          (report, id) =>
            report.definition === state.definitions[stripInstanceSuffix(id) as ResourceId]
              ? { ...report, definition: "new" }
              : report,
        ),
    })),
  };
}

/** Executes the daemon's plans as a whole, and one action at a time. Each plan is verified. */
export function executionFindings(state: ScheduleInput): readonly Finding[] {
  const hooks = { beforePlan: withRecoveredDemotions, planned: () => {} };
  try {
    for (const picks of [[], [2, 1]]) executeUntilIdle(executable(state), picks, hooks);
    return [];
  } catch (error) {
    const detail = (error as Error).message.replaceAll(/\s+/g, " ").slice(0, 300);
    return [{ heading: "A plan is invalid or does not settle", verdict: "failed", detail }];
  }
}
