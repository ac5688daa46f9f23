/** The planner's input: the cluster state, plus the data carried over from earlier plans. */
import {
  type ClusterNodeState,
  type ClusterState,
  type NodeName,
  type ResourceId,
  type Unit,
  type UnitName,
  unitsOf,
} from "../../../../model/mod.ts";
import type { ActionObstacle } from "../../input.ts";
import type { PlannedAction } from "../../transition_plan.ts";

export interface ScheduleInput extends ClusterState {
  /** The groups, clones and ungrouped resources of the configuration. */
  readonly units: readonly Unit[];
  /** The nodes to which the previous plan was moving units. */
  readonly targets: readonly UnitTarget[];
  readonly history: PlanHistory;
  /** Starts and promotions that are withheld because the next plan would undo them. */
  readonly shortLived: readonly ActionObstacle[];
}

/**
 * The nodes on which a unit, or one of its instances, should run even if another node scores
 * higher.
 */
export interface UnitTarget {
  readonly unit: UnitName;
  /** The unit's name or, for a unique clone, the members of one instance. */
  readonly resources: readonly (UnitName | ResourceId)[];
  readonly nodes: ReadonlySet<NodeName>;
  /** The subset of `nodes` on which the unit should be promoted. */
  readonly promoted: ReadonlySet<NodeName>;
}

/** A fingerprint of the resource state, for cycle detection. */
export interface StateSummary {
  /** A hash of the state. Collisions are very unlikely. */
  readonly hash: number;
  /** The number of running resources. A promoted instance counts twice. */
  readonly services: number;
}

export interface NodeSummary extends StateSummary, Pick<ClusterNodeState, "resources"> {
  /**
   * The node's external conditions when it last accepted actions. Null if it has not accepted any
   * yet.
   */
  readonly conditions: string | null;
}

/** The effects of hb's own actions since the last external change; see `rules/cycles.ts`. */
export interface PlanHistory {
  /** The visited states, ending with the current one. */
  readonly states: readonly StateSummary[];
  /** The last reported state of each node. */
  readonly nodes: ReadonlyMap<NodeName, NodeSummary>;
  /** Actions that were planned within this history and may still be running. */
  readonly pending: readonly PlannedAction[];
  /** The number of times that the plan was retried after a cycle. */
  readonly retries: number;
}

export const EMPTY_PLAN_HISTORY: PlanHistory = {
  states: [],
  nodes: new Map(),
  pending: [],
  retries: 0,
};

/** Maps each resource id to its unit. */
export const unitsByMember = ({ units }: ScheduleInput): ReadonlyMap<string, Unit> =>
  new Map(units.flatMap((unit) => unit.members.map(({ id }) => [id as string, unit] as const)));

/** The input for a plan that has no predecessor. */
export const initialScheduleInput = (clusterState: ClusterState): ScheduleInput => ({
  ...clusterState,
  units: unitsOf(clusterState.config),
  targets: [],
  history: EMPTY_PLAN_HISTORY,
  shortLived: [],
});
