/**
 * The types that describe a plan: its ordered actions, the reason for each action, and the
 * resources that are blocked.
 */
import type {
  ClusterDecisionReason,
  DispatchedActionName,
  Millis,
  NodeName,
  ResourceId,
  Score,
  StopPurpose,
  UnitName,
} from "../../model/mod.ts";
import type { Wait } from "./problem.ts";

export interface TransitionPlan {
  readonly actions: readonly PlannedAction[];
  /**
   * The nodes to fence. Actions that must wait for this fencing are left out of the plan. They
   * appear in the first plan after the fencing has succeeded.
   */
  readonly fences: readonly PlannedFencing[];
  readonly blocked: readonly BlockedUnit[];
  readonly placements: readonly PlacementDecision[];
  /** Absent if the plan changes nothing and waits for no operation. */
  readonly targets?: readonly UnitTargets[];
}

/** The copies that a plan has chosen for a unit. Later plans keep them, even against a score. */
export interface UnitTargets {
  readonly unit: UnitName;
  readonly copies: readonly string[];
}

export interface PlannedFencing {
  readonly node: NodeName;
  readonly action: "off" | "reboot";
  readonly because: ClusterDecisionReason;
  /**
   * The delay before fencing. If two nodes try to fence each other, the delay lets the node with
   * the more important resources survive.
   */
  readonly delay: Millis;
  /** True if this fencing action must wait until another node has been fenced. */
  readonly waits: boolean;
}

/** One action of the plan, to be executed on a node. */
export interface PlannedAction {
  readonly id: PlannedActionId;
  readonly kind: DispatchedActionName;
  /** The resource's id as the node knows it. An anonymous clone instance has no `:N` suffix. */
  readonly resource: ResourceId;
  readonly node: NodeName;
  /** The actions of the same plan that must complete first. */
  readonly after: readonly PlannedActionId[];
  /**
   * True if the action must wait for an operation that is still running. The DC does not send such
   * an action to the node; a later plan reconsiders it.
   */
  readonly waits: boolean;
  /** The meta attributes that the agent receives (OCF_RESKEY_CRM_meta_…). */
  readonly meta: Readonly<Record<string, string>>;
  readonly because: ClusterDecisionReason;
  readonly purpose?: StopPurpose;
}

/** An id such as `start vip on node1`, which is unique within a plan. */
export type PlannedActionId = string;

export const formatActionId = (
  kind: PlannedAction["kind"],
  resource: ResourceId,
  node: NodeName,
): PlannedActionId => `${kind} ${resource} on ${node}`;

/** The ids of all direct and indirect prerequisites of an action. */
export function prerequisitesOf(
  { after }: PlannedAction,
  byId: ReadonlyMap<PlannedActionId, PlannedAction>,
): ReadonlySet<PlannedActionId> {
  const found = new Set(after);
  for (const id of found) for (const more of byId.get(id)?.after ?? []) found.add(more);
  return found;
}

export interface BlockedUnit extends Wait {
  readonly unit: UnitName;
}

/** The node chosen for a resource, group or clone, and how each candidate node was evaluated. */
export interface PlacementDecision {
  readonly unit: UnitName;
  /**
   * The node chosen for the resource, group or clone, or null if there is none. For a clone, it is
   * the node of one instance, preferably a promoted one.
   */
  readonly node: NodeName | null;
  readonly candidates: readonly PlacementCandidateNode[];
}

export interface PlacementCandidateNode {
  readonly node: NodeName;
  /**
   * The number of group members that may run on the node: 2 means the first two. A standalone
   * resource counts as a group of one.
   */
  readonly room: number;
  /**
   * Why the node cannot run the resource, or cannot run every member of the group. Null if it can.
   */
  readonly against: ClusterDecisionReason | null;
  readonly total: Score;
  readonly parts: readonly NodeScoreContribution[];
}

export interface NodeScoreContribution {
  /** `move` marks the score of an administrator's move command. */
  readonly kind: "move" | "other";
  readonly name: string;
  readonly score: Score;
}
