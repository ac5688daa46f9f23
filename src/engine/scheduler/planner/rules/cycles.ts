/**
 * Detects scheduling cycles: plans whose actions all succeed and yet return the cluster to an
 * earlier state. The cluster then pauses at the point of the cycle at which the most resources run.
 *
 * A repeated state does not prove a cycle. For example, a node stops a group when its lease
 * expires, and the DC restarts the group. The stop and the restart pass through the same states.
 *
 * So the detector compares only states that are linked by planned actions. After any other change,
 * it discards its history of states and begins again.
 */
import { nodeKeyFor } from "../input/changes.ts";
import {
  type ClusterNodeState,
  type DispatchedActionName,
  isNodePending,
  type Millis,
  type NodeName,
  type ResourceId,
  type ResourceReport,
} from "../../../../model/mod.ts";
import { formatActionId, type PlannedAction, type TransitionPlan } from "../../transition_plan.ts";
import { runningResourceCountOn } from "../prediction/state_after_plan.ts";
import {
  configuredInstancesOf,
  type ConfiguredResourceInstance,
} from "../input/configured_input.ts";
import { resourceStatusOn } from "../input/resource_status.ts";
import {
  type AllResourceStatesFingerprint,
  EMPTY_PLAN_LOOP_DETECTION_STATE,
  type NodeStateFingerprint,
  type PlanLoopDetectionState,
  type ScheduleInput,
} from "../input/schedule_input.ts";

/**
 * The number of past cluster states that are kept to detect plans that loop back to an earlier
 * state. A loop through more states is not detected.
 */
const MAX_STATES = 1000;

const FIRST_RETRY: Millis = 30_000;
/**
 * The longest pause before hb retries plans that looped back to an earlier cluster state. It is
 * long, because each retry restarts resources.
 */
const MAX_RETRY: Millis = 86_400_000;

/** Returns a new cycle detection history that contains only the current cluster state. */
export const newPlanLoopDetectionState = (input: ScheduleInput): PlanLoopDetectionState =>
  withState(EMPTY_PLAN_LOOP_DETECTION_STATE, input);

/**
 * Records the cluster state that followed `plan`, in order to detect plans that loop back to an
 * earlier state. If something other than the planned actions changed the state, the earlier records
 * are discarded.
 */
export function appendToPlanLoopHistory(
  history: PlanLoopDetectionState,
  plan: TransitionPlan,
  input: ScheduleInput,
): PlanLoopDetectionState {
  // Collect the actions that may have caused a change of state. Leave out actions that only wait
  // for an operation that is already running, because this plan did not send them. That operation
  // may have begun before the first recorded state.
  const planned = new Map(
    [...history.pending, ...plan.actions.filter(({ waits }) => !waits)]
      .map((action) => [action.id, action]),
  );
  const isExplained = input.nodes.every(({ name, resources }) => {
    const before = history.nodes.get(name)?.resources;
    if (resources === null || resources === before) return true;
    return (Object.entries(resources) as [ResourceId, ResourceReport][]).every(([id, report]) =>
      causesOf(before?.[id], report)?.some((kind) => planned.has(formatActionId(kind, id, name))) ??
        true
    );
  });
  // Detect a node whose own condition (not that of its resources) has changed since the last
  // recorded state. An example is a node that was shutting down and is now online again.
  const hasRejoinedChanged = input.nodes.some((node) =>
    !isNodePending(node) && history.nodes.get(node.name)?.conditions !== conditionsOf(node)
  );
  // An action that the DC sent to a node that is now unreachable may never have run. The cluster
  // state could then repeat although the plans do not form a cycle, so cycle detection must begin
  // again.
  const unreachable = new Set(input.nodes.filter(isNodePending).map(({ name }) => name));
  const mayHaveLostOrder = history.pending.some(({ node }) => unreachable.has(node));
  if (!isExplained || hasRejoinedChanged || mayHaveLostOrder) {
    return newPlanLoopDetectionState(input);
  }
  const nodes = new Map(input.nodes.map((node) => [node.name, node]));
  const pending = [...planned.values()].filter((action) => mayBeRunning(action, nodes));
  return withState({ ...history, pending }, input);
}

const keyOf = nodeKeyFor("targets");
const conditionsOf = (node: ClusterNodeState): string => keyOf(node).join();

/**
 * Compares a resource's previous and current state. Returns the actions whose success would explain
 * the difference, such as "start" if it is now started. Returns null if there is no difference.
 */
function causesOf(
  before: ResourceReport | undefined,
  { state, promoted, failcount }: ResourceReport,
): readonly DispatchedActionName[] | null {
  if (before?.failcount !== failcount) return [];
  if (before.state !== state) {
    if (state === "started") return ["start", "migrate_from"];
    return state === "stopped" ? ["stop", "migrate_to"] : [];
  }
  if (before.promoted === promoted) return null;
  return promoted ? ["promote"] : ["demote", "stop"];
}

function mayBeRunning(
  action: PlannedAction,
  nodes: ReadonlyMap<NodeName, ClusterNodeState>,
): boolean {
  const node = nodes.get(action.node);
  if (node === undefined) return false;
  return node.resources === null || resourceStatusOn(node, { id: action.resource }).busy;
}

/**
 * Returns true if both conditions hold: the plans have looped back to an earlier cluster state, and
 * no other state in that loop runs more resources.
 */
export function isAtBestStateOfPlanLoop({ history: { states } }: ScheduleInput): boolean {
  const now = states.at(-1);
  if (now === undefined) return false;
  // If only attributes have changed and returned, no action was undone.
  const changed = states.findLastIndex(({ resourceHash }) => resourceHash !== now.resourceHash);
  const before = states.findLastIndex(({ hash }, at) => at < changed && hash === now.hash);
  return before >= 0 && states.slice(before).every(({ services }) => services <= now.services);
}

/**
 * Returns how long the cluster pauses before it retries plans that looped back to an earlier state.
 * The pause doubles with each retry.
 */
export const retryDelayAfterPlanLoop = ({ history }: ScheduleInput): Millis =>
  Math.min(MAX_RETRY, FIRST_RETRY * 2 ** history.retries);

/**
 * Returns true if the plan omits actions because they would repeat a loop of earlier cluster
 * states.
 */
export const isPausedByPlanLoop = ({ blocked }: TransitionPlan): boolean =>
  blocked.some(({ reason }) => reason.kind === "cycle");

/**
 * Returns the planner's input for a retry, after hb has paused because its plans looped back to an
 * earlier state. The retry is counted, so that the next pause is longer.
 */
export const inputForRetryAfterPlanLoop = (input: ScheduleInput): ScheduleInput =>
  isAtBestStateOfPlanLoop(input)
    ? {
      ...input,
      history: { ...newPlanLoopDetectionState(input), retries: input.history.retries + 1 },
    }
    : input;

/**
 * Adds the current cluster state to the list that cycle detection searches, unless it equals the
 * last entry. If a node's resource states are unknown, its previous states are used.
 */
function withState(history: PlanLoopDetectionState, input: ScheduleInput): PlanLoopDetectionState {
  const instances = configuredInstancesOf(input.config);
  const nodes = new Map(input.nodes.map((node) => {
    const before = history.nodes.get(node.name);
    const summary = (node.resources === null ? before : undefined) ?? summaryOf(node, instances);
    const conditions = isNodePending(node) ? before?.conditions ?? null : conditionsOf(node);
    return [node.name, { ...summary, conditions }] as const;
  }));
  const all = [...nodes.values()];
  const now: AllResourceStatesFingerprint = {
    hash: hashOf(all.map(({ hash }) => String(hash))),
    resourceHash: hashOf(all.map(({ resourceHash }) => String(resourceHash))),
    services: all.reduce((sum, { services }) => sum + services, 0),
  };
  const { states } = history;
  const isSame = states.at(-1)?.hash === now.hash;
  return { ...history, nodes, states: isSame ? states : [...states.slice(-MAX_STATES), now] };
}

function summaryOf(
  node: ClusterNodeState,
  instances: readonly ConfiguredResourceInstance[],
): Omit<NodeStateFingerprint, "conditions"> {
  const descriptions = instances.map(({ resource: { id } }) => {
    const report = node.resources?.[id];
    const { state, promoted, migration, definition, checkFault } = report ?? {};
    return `${state} ${promoted} ${migration?.kind} ${definition} ${checkFault}`;
  });
  const resourceHash = hashOf(descriptions);
  return {
    resources: node.resources,
    hash: hashOf([String(resourceHash), JSON.stringify(node.attributes)]),
    resourceHash,
    services: runningResourceCountOn(node, instances),
  };
}

/** Combines two 32-bit FNV-1a hashes with different seeds into one 53-bit number. */
function hashOf(texts: readonly string[]): number {
  let [high, low] = [0x811c9dc5, 0x01000193];
  for (const text of texts) {
    for (let at = 0; at <= text.length; at += 1) {
      const code = at === text.length ? 0xffff : text.charCodeAt(at);
      high = Math.imul(high ^ code, 0x01000193);
      low = Math.imul(low ^ code, 0x01000193);
    }
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}
