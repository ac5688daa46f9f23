/** What a plan is made from: the picture of the cluster, and what the last plans leave to the next. */
import {
  type ClusterNodeState,
  type ClusterState,
  type NodeName,
  type ResourceId,
  type Unit,
  type UnitName,
  unitsOf,
} from "../../../../model/mod.ts";
import type { Obstacle } from "../../input.ts";
import type { Action } from "../../transition_plan.ts";

export interface ScheduleInput extends ClusterState {
  /** The groups, clones and lone resources of the configuration. */
  readonly units: readonly Unit[];
  /** Where the last plan was bringing units. */
  readonly targets: readonly Target[];
  readonly history: PlanHistory;
  /** Starts and promotions that the next plan would undo: they are not begun. */
  readonly shortLived: readonly Obstacle[];
}

/** Nodes on which a unit, or one instance of it, is to be, even if another node looks better. */
export interface Target {
  readonly unit: UnitName;
  /** The unit itself; where instances have names of their own, the members of one instance. */
  readonly resources: readonly (UnitName | ResourceId)[];
  readonly nodes: ReadonlySet<NodeName>;
  /** Those of the nodes on which it is to be promoted. */
  readonly promoted: ReadonlySet<NodeName>;
}

/** A state in two numbers. */
export interface StateSummary {
  /** Two different states hardly ever have the same. */
  readonly hash: number;
  /** How many resources run; a promoted one counts twice. */
  readonly services: number;
}

export interface NodeSummary extends StateSummary, Pick<ClusterNodeState, "resources"> {
  /** The node's external conditions when it last accepted orders; null: it has not yet. */
  readonly conditions: string | null;
}

/** The effects of hb's own actions since the last external change; see `rules/cycles.ts`. */
export interface PlanHistory {
  /** The current state is the last. */
  readonly states: readonly StateSummary[];
  /** The last reported state of each node. */
  readonly nodes: ReadonlyMap<NodeName, NodeSummary>;
  /** Actions that were planned within this history and may still be running. */
  readonly pending: readonly Action[];
  /** How often the plan was retried after a cycle. */
  readonly retries: number;
}

export const NO_HISTORY: PlanHistory = { states: [], nodes: new Map(), pending: [], retries: 0 };

/** The unit of each resource. */
export const unitsByMember = ({ units }: ScheduleInput): ReadonlyMap<string, Unit> =>
  new Map(units.flatMap((unit) => unit.members.map(({ id }) => [id as string, unit] as const)));

/** For a plan that follows no other. */
export const firstInput = (picture: ClusterState): ScheduleInput => ({
  ...picture,
  units: unitsOf(picture.config),
  targets: [],
  history: NO_HISTORY,
  shortLived: [],
});
