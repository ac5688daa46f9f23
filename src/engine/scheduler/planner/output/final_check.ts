/**
 * A safety check that is the last stage of planning. It verifies that no action starts or promotes
 * a resource on more nodes than allowed. It uses the original cluster state, not the version that
 * earlier stages have adjusted.
 *
 * A violation indicates a bug in an earlier stage, so the tests and the simulator assert that there
 * is none. In production, the check removes the action from the plan and reports the resource as
 * blocked.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import type { ClusterNodeState, DispatchedActionName, NodeName } from "../../../../model/mod.ts";
import {
  type BlockedUnit,
  type PlannedAction,
  prerequisitesOf,
  type TransitionPlan,
} from "../../transition_plan.ts";
import { overlappingIn } from "../rules/multiple_active.ts";
import type { ReactionContext } from "../input/reactions.ts";
import { isResourcePossiblyActiveOn } from "../input/last_active.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import { type ScheduleInput, unitsByResourceId } from "../input/schedule_input.ts";

type Rules = Pick<ReactionContext, "limitOf" | "fencing">;

/**
 * Maps each action that starts or promotes a resource on a node to the actions that undo it there.
 */
const UNDONE_BY: Partial<Record<DispatchedActionName, readonly DispatchedActionName[]>> = {
  start: ["stop", "migrate_to"],
  migrate_from: ["stop", "migrate_to"],
  promote: ["demote", "stop"],
};

interface Violation {
  readonly action: PlannedAction;
  /**
   * A node on which the resource may already be active or promoted when the unsafe action begins.
   */
  readonly node: NodeName;
}

/**
 * Removes the actions that could run or promote a resource on more nodes than allowed, and the
 * actions that depend on them. Returns `plan` itself if there are none.
 */
export function withholdUnsafeActions(
  plan: TransitionPlan,
  rules: Rules,
  input: ScheduleInput,
): TransitionPlan {
  const violations = violationsIn(plan.actions, rules, input);
  if (violations.length === 0) return plan;
  // The actions are in an order in which they can run.
  const withheld = new Set(violations.map(({ action }) => action.id));
  for (const { id, after } of plan.actions) {
    if (after.some((first) => withheld.has(first))) withheld.add(id);
  }
  const unitOf = unitsByResourceId(input);
  const blocked = new Map(plan.blocked.map((one) => [one.unit, one]));
  for (const { action, node } of violations) {
    const unit = unitOf.get(resourceIdWithoutInstanceNumber(action.resource))?.name;
    const reason: BlockedUnit["reason"] = { kind: "unsafePlan", action: action.id, node };
    if (unit !== undefined) blocked.set(unit, { unit, reason, passing: false });
  }
  const actions = plan.actions.filter(({ id }) => !withheld.has(id));
  return { ...plan, actions, blocked: [...blocked.values()] };
}

function violationsIn(
  actions: readonly PlannedAction[],
  rules: Rules,
  input: ScheduleInput,
): readonly Violation[] {
  const gains = actions.filter(({ kind, waits }) => kind in UNDONE_BY && !waits);
  if (gains.length === 0) return [];
  const byId = new Map(actions.map((action) => [action.id, action]));
  const gainsOf = Map.groupBy(gains, ({ resource }) => resource);
  const overlapping = overlappingIn(input);
  return gains.flatMap((action): readonly Violation[] => {
    const { kind, resource } = action;
    const limit = rules.limitOf(resource)[kind === "promote" ? "promoted" : "active"];
    if (limit >= input.nodes.length) return [];
    const planned = (gainsOf.get(resource) ?? [])
      .filter((one) =>
        limit === 1 && one !== action && (one.kind === "promote") === (kind === "promote")
      )
      .map(({ node }) => node);
    const present = input.nodes.filter((node) =>
      node.name !== action.node &&
      mayConflict(action, node, overlapping.has(resource), rules, input)
    ).map(({ name }) => name);
    if (planned.length + present.length < limit) return [];
    const freed = [...prerequisitesOf(action, byId)].flatMap((id) => {
      const one = byId.get(id);
      return one?.resource === resource && UNDONE_BY[kind]?.includes(one.kind) ? one.node : [];
    });
    const others = [...planned, ...present.filter((name) => !freed.includes(name))];
    return others.length < limit ? [] : [{ action, node: others[0] ?? action.node }];
  });
}

/**
 * Returns true if the resource's state on `node` conflicts with an action that is planned on
 * another node. A start conflicts if the resource may already be running on `node`. A promotion
 * conflicts if the resource may already be promoted on `node`.
 */
function mayConflict(
  { kind, resource }: PlannedAction,
  node: ClusterNodeState,
  mayOverlap: boolean,
  { fencing }: Rules,
  input: ScheduleInput,
): boolean {
  if (node.standing === "unclean") return fencing.isAwaited(resource, node);
  const status = resourceStatusOn(node, { id: resource });
  if (status.state === "unknown") return isResourcePossiblyActiveOn(resource, node.name, input);
  return kind === "promote" ? status.promoted : isActiveFailedOrChanging(status) && !mayOverlap;
}
