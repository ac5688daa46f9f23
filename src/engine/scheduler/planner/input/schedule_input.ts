/** The planner's input: the cluster state, plus the data carried over from earlier plans. */
import {
  type ClusterNodeState,
  type ClusterState,
  type NodeName,
  type Unit,
  unitsOf,
} from "../../../../model/mod.ts";
import type { PlannedAction, UnitTargets } from "../../transition_plan.ts";

export interface ScheduleInput extends ClusterState {
  /** The groups, clones and ungrouped resources of the configuration. */
  readonly units: readonly Unit[];
  /** The copies that the unfinished plans have chosen. */
  readonly targets: readonly UnitTargets[];
  readonly history: PlanLoopDetectionState;
}

/**
 * A fingerprint of the state of all resources, used to detect that plans have led back to an
 * earlier state.
 */
export interface AllResourceStatesFingerprint {
  /** A hash of the state. Collisions are very unlikely. */
  readonly hash: number;
  /** The same without the node attributes, which agents also change in probes and monitors. */
  readonly resourceHash: number;
  /** The number of running resources. A promoted instance counts twice. */
  readonly services: number;
}

export interface NodeStateFingerprint
  extends AllResourceStatesFingerprint, Pick<ClusterNodeState, "resources"> {
  /**
   * The node's membership, configuration, ping and unfencing state, joined into one string to
   * detect changes. It is updated only while the DC can send actions to the node, and is null
   * before the first update.
   */
  readonly conditions: string | null;
}

/**
 * The cluster states that hb's own actions have produced since the last external change.
 * `rules/cycles.ts` uses them to detect plans that go in a loop.
 */
export interface PlanLoopDetectionState {
  /**
   * One fingerprint for each successive state of the resources, from the oldest to the current one.
   * The list starts over after any change that hb did not cause itself.
   */
  readonly states: readonly AllResourceStatesFingerprint[];
  /** The last reported state of each node. */
  readonly nodes: ReadonlyMap<NodeName, NodeStateFingerprint>;
  /**
   * Actions that may still be running. Includes only those planned since the last change that hb
   * did not cause itself.
   */
  readonly pending: readonly PlannedAction[];
  /**
   * Planning pauses when successive plans form a loop. This is the number of retries after such
   * pauses.
   */
  readonly retries: number;
}

export const EMPTY_PLAN_LOOP_DETECTION_STATE: PlanLoopDetectionState = {
  states: [],
  nodes: new Map(),
  pending: [],
  retries: 0,
};

/**
 * Maps each resource id to the enclosing group or clone. A standalone resource maps to its own
 * `Unit`.
 */
export const unitsByResourceId = ({ units }: ScheduleInput): ReadonlyMap<string, Unit> =>
  new Map(units.flatMap((unit) => unit.members.map(({ id }) => [id as string, unit] as const)));

/** The input for a plan that has no predecessor. */
export const initialScheduleInput = (clusterState: ClusterState): ScheduleInput => ({
  ...clusterState,
  units: unitsOf(clusterState.config),
  targets: [],
  history: EMPTY_PLAN_LOOP_DETECTION_STATE,
});
