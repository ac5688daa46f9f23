/**
 * Explains why a resource is placed on one node and not on another, and which changes would move
 * it.
 */
import {
  addScores,
  describeFlaw,
  INFINITY,
  type ResourceRole,
  type Score,
} from "../../model/mod.ts";
import {
  flawAgainst,
  flawAgainstPromotion,
  type NodeScoreComponent,
  type Primitive,
  primitivesOf,
  type SchedulerNode,
  type WorkingSet,
} from "../../engine/scheduler/mod.ts";
import { type CrmSimulateActionVerb, firstPlannedChangeOfResource } from "./change.ts";
import { schedulerNodeStateLabel } from "./rows.ts";

export interface PlacementExplanation {
  readonly resource: string;
  readonly role: ResourceRole;
  readonly runsOn: readonly string[];
  readonly nextRole: ResourceRole;
  /** The assigned node, or null if the resource will not run. */
  readonly node: string | null;
  /** The planned change, or null if the resource does not change. */
  readonly change: CrmSimulateActionVerb | null;
  readonly because: string | null;
  /** Reasons that apply to every node, for example that the resource is unmanaged. */
  readonly remarks: readonly string[];
  /** The assessment of each node: the chosen node first, then by descending score. */
  readonly places: readonly NodePlacementAssessment[];
  /** Actions that are required but not runnable. */
  readonly blocked: readonly { readonly action: string; readonly because: string }[];
}

export interface NodePlacementAssessment {
  readonly node: string;
  readonly chosen: boolean;
  readonly score: Score;
  readonly parts: readonly NodeScoreComponent[];
  /** Reasons against this node; empty for the chosen one. */
  readonly against: readonly string[];
  /** The changes that would let the resource run on this node. */
  readonly takes: readonly string[];
}

/**
 * Explains the placement of each primitive in a resource, group or clone. Empty if `id` is unknown.
 */
export function explainPlacement(plan: WorkingSet, id: string): readonly PlacementExplanation[] {
  const resource = plan.byId.get(id) ?? plan.resources.find((one) => one.baseId === id);
  const meant = resource !== undefined
    ? primitivesOf(resource)
    : [...plan.byId.values()].flatMap((one) =>
      one.kind === "primitive" && one.baseId === id ? [one] : []
    );
  return meant.map((primitive) => explainOne(plan, primitive));
}

function explainOne(plan: WorkingSet, resource: Primitive): PlacementExplanation {
  const { assignedTo, role, nextRole } = resource;
  const flaw = nextRole === "unpromoted" && flawAgainstPromotion(plan, resource);
  return {
    resource: resource.id,
    role,
    runsOn: resource.runningOn.map(({ name }) => name),
    nextRole,
    node: assignedTo?.name ?? null,
    ...firstPlannedChangeOfResource(resource),
    remarks: [
      ...lacksQuorum(plan) ? ["the partition has no quorum; for the remedy, run: hb status"] : [],
      ...remarksOn(resource),
      ...promotionBans(resource),
      ...flaw ? [`a last resort for promotion: ${describeFlaw(flaw).reason}`] : [],
    ],
    places: plan.nodes.map((node) => assessNode(plan, resource, node))
      .sort((one, other) => Number(other.chosen) - Number(one.chosen) || other.score - one.score),
    blocked: resource.actions.flatMap(({ optional, runnable, task, key, node, reason }) =>
      optional || runnable || (lacksQuorum(plan) && task === "monitor")
        ? []
        : [{ action: `${key}${node === null ? "" : ` on ${node.name}`}`, because: reason ?? "" }]
    ),
  };
}

const lacksQuorum = ({ quorum, input }: WorkingSet): boolean =>
  !quorum && input.options.noQuorumPolicy !== "ignore";

function remarksOn(resource: Primitive): readonly string[] {
  const { meta, blocked, managed, orphan, nextRoleBecause } = resource;
  return [
    ...(orphan ? ["the resource is no longer configured"] : []),
    ...(blocked
      ? ["the resource is blocked after a failure; fix the cause, then run: hb cleanup"]
      : managed
      ? []
      : ["the resource is unmanaged, so hb does not start or stop it"]),
    ...(meta.targetRole === "stopped" ? ["its target-role is Stopped"] : []),
    ...(nextRoleBecause === null || !managed || REDUNDANT_REASONS.has(nextRoleBecause)
      ? []
      : [nextRoleBecause]),
  ];
}

/**
 * Describes the constraints that forbid promoting the resource on its assigned node. They need
 * their own list, because the placement scores do not include them.
 */
function promotionBans({ parent, assignedTo }: Primitive): readonly string[] {
  const clone = parent?.parent ?? parent;
  if (clone === null || assignedTo === null) return [];
  return clone.locations
    .filter(({ role, scores }) => role === "promoted" && scores.get(assignedTo.index) === -INFINITY)
    .map(({ name }) => `banned from the promoted role on ${assignedTo.name}: ${name}`);
}

/**
 * Values of `nextRoleBecause` that are not listed as remarks, because other parts of the placement
 * explanation already show them.
 */
const REDUNDANT_REASONS: ReadonlySet<string> = new Set(["target-role", "assignment"]);

/**
 * Returns the resource's score on a node. A node on which the resource is not allowed counts as
 * -INFINITY.
 */
const scoreOn = (resource: Primitive, { index }: SchedulerNode): Score =>
  Math.max(-INFINITY, resource.allowed.scores[index] as number);

function assessNode(
  plan: WorkingSet,
  resource: Primitive,
  node: SchedulerNode,
): NodePlacementAssessment {
  const { assignedTo } = resource;
  const score = scoreOn(resource, node);
  const chosen = node === assignedTo;
  const parts = (resource.parts ?? []).filter((part) => part.node === node.name && part.score !== 0)
    .map(({ node, name, score }) => ({ node, name, score }));
  const bans = parts.filter((part) => part.score <= -INFINITY);
  const state = schedulerNodeStateLabel(node);
  const away = state !== "online";
  // Scores do not decide where a blocked or unmanaged resource runs.
  const pinned = resource.blocked ? "a blocked" : resource.managed ? null : "an unmanaged";
  const best = assignedTo === null || pinned !== null ? null : scoreOn(resource, assignedTo);
  const ban = bans.map(({ name }) => name).join(", ");
  const banned = score <= -INFINITY;
  const isCandidate = !away && !banned && best !== null && !chosen;
  const flaw = isCandidate && flawAgainst(plan, resource, node);
  const outranked = flaw && describeFlaw(flaw);
  const behind = isCandidate && !outranked;
  return {
    node: node.name,
    chosen,
    score,
    parts: withRemainder(parts, score, node.name),
    against: chosen ? [] : [
      ...(away ? [`${node.name} is ${state}`] : []),
      ...(banned ? [ban === "" ? "banned from this node" : `banned from this node: ${ban}`] : []),
      ...(pinned === null ? [] : [`hb does not move ${pinned} resource`]),
      ...(outranked ? [`${node.name} is a last resort: ${outranked.reason}`] : []),
      ...(behind ? [behindText(score, best, assignedTo?.name ?? "")] : []),
    ],
    takes: chosen ? [] : [
      ...(away ? [remedyOf(node, state, plan)] : []),
      ...bans.map(({ name }) => `removing the ban “${name}”`),
      ...(outranked ? [`a better rank (${outranked.remedy})`] : []),
      ...(behind ? remediesForScore(resource, best, node) : []),
      ...(assignedTo === null && !away && !banned ? remediesForUnassigned(plan, resource) : []),
    ],
  };
}

/**
 * Suggests changes that would move the resource to the given node, which has a lower score than its
 * assigned node. Normally it suggests a higher score. If the assigned node scores INFINITY, it
 * suggests removing that node's INFINITY preferences, or `hb move` if there are none.
 * @param best the score of the assigned node.
 */
function remediesForScore(
  { baseId, parts, assignedTo }: Primitive,
  best: Score,
  { name }: SchedulerNode,
): readonly string[] {
  if (best < INFINITY) return [`a score above ${text(best)} on this node`];
  const preferences = (parts ?? []).filter((part) =>
    part.node === assignedTo?.name && part.score >= INFINITY && part.kind === undefined &&
    part.name !== "stickiness"
  );
  return preferences.length === 0
    ? [`hb move ${baseId} ${name}`]
    : preferences.map((part) => `removing the INFINITY preference “${part.name}”`);
}

/**
 * Completes the breakdown of a node's score, so that its parts add up to the total. Any remainder
 * becomes one entry, attributed to grouped or colocated resources.
 */
function withRemainder(
  parts: readonly NodeScoreComponent[],
  score: Score,
  node: string,
): readonly NodeScoreComponent[] {
  const sum = parts.reduce((total, part) => addScores(total, part.score), 0);
  if (sum === score || Math.abs(score) >= INFINITY) return parts;
  return [...parts, { node, name: "grouped or colocated resources", score: score - sum }];
}

const behindText = (score: Score, best: Score, node: string): string =>
  score === best
    ? `${node} has the same score, but is listed first or runs fewer resources`
    : `${node} has a higher score (${text(best)} versus ${text(score)})`;

function remedyOf({ name }: SchedulerNode, state: string, plan: WorkingSet): string {
  if (state === "pending" && lacksQuorum(plan)) return "quorum";
  if (state.startsWith("standby")) return `taking ${name} out of standby`;
  if (state === "maintenance") return `taking ${name} out of maintenance mode`;
  return `bringing ${name} online`;
}

/**
 * Suggests changes that would let a resource start, if the scheduler assigned it no node although a
 * node could run it.
 */
const remediesForUnassigned = (plan: WorkingSet, { meta }: Primitive): readonly string[] => [
  ...(meta.targetRole === "stopped" ? ["a target-role other than Stopped"] : []),
  ...(plan.quorum ? [] : ["quorum"]),
];

const text = (score: Score): string =>
  score >= INFINITY ? "INFINITY" : score <= -INFINITY ? "-INFINITY" : String(score);
