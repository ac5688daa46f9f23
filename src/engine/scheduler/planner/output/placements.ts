/**
 * Lists the node chosen for each resource, group or clone, and the scores of all nodes. `hb
 * explain` and `hb status` use this data.
 */
import {
  addScores,
  type ClusterNodeState,
  INFINITY,
  isFailbackAllowed,
  type NodeExclusionReason,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  type Score,
  type Unit,
} from "../../../../model/mod.ts";
import type { Primitive, Resource } from "../../state/resource.ts";
import type { WorkingSet } from "../../state/working_set.ts";
import type {
  NodeScoreContribution,
  PlacementCandidateNode,
  PlacementDecision,
} from "../../transition_plan.ts";
import { doesNodeConfigPreventStart } from "../rules/other_config.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export const unitPlacementsWithScores = (
  working: WorkingSet,
  input: ScheduleInput,
): readonly PlacementDecision[] =>
  input.units.map((unit) => {
    const instance = firstInstance(working, unit);
    const stickiness = stickinessName(input);
    const candidates = input.nodes.map((node) =>
      evaluateCandidate(unit, instance, node, stickiness, standbyOnFail(working, node))
    );
    const node = input.quorum ? assignedNodeOf(instance) : nodeWithoutQuorum(instance);
    return { unit: unit.name, node, candidates };
  });

/**
 * Returns the scheduler's primitives for a resource, group or clone. For a clone, it uses only one
 * instance, preferably a promoted one.
 */
export function unitPrimitivesIn(working: WorkingSet, unit: Unit): readonly Primitive[] {
  const instance = firstInstance(working, unit);
  if (instance === undefined || instance.kind === "clone") return [];
  return instance.kind === "group" ? instance.children : [instance];
}

function firstInstance(working: WorkingSet, unit: Unit): Resource | undefined {
  const top = working.byId.get(unit.name);
  if (top?.kind !== "clone") return top;
  const promoted = top.children.find((one) => one.nextRole === "promoted");
  return promoted ?? top.children.find((one) => assignedNodeOf(one) !== null) ?? top.children[0];
}

const firstMember = (instance: Resource | undefined): Resource | undefined =>
  instance?.kind === "group" ? instance.children[0] : instance;

const assignedNodeOf = (instance: Resource | undefined): NodeName | null =>
  (firstMember(instance)?.assignedTo?.name ?? null) as NodeName | null;

/**
 * Returns the node that will run a resource or group in a partition without quorum. Returns null if
 * it would need a start, because starts are blocked without quorum.
 */
function nodeWithoutQuorum(instance: Resource | undefined): NodeName | null {
  const isHeld = firstMember(instance)?.actions.some(({ task, runnable }) =>
    task === "start" && !runnable
  );
  return isHeld ? null : assignedNodeOf(instance);
}

function stickinessName(input: ScheduleInput): string {
  if (isFailbackAllowed(input)) return "stickiness";
  return input.config.autoFailback ? "stays (failback_delay)" : "stays (auto_failback = false)";
}

function standbyOnFail(
  working: WorkingSet,
  { name }: ClusterNodeState,
): NodeExclusionReason | null {
  if (!working.nodeByName.get(name)?.standbyOnFail) return null;
  const fact = working.input.facts.find((one) => one.node === name && one.reaction === "standby");
  if (fact === undefined) return null;
  return { kind: "held", resource: fact.resource as ResourceId, node: name, policy: "standby" };
}

function evaluateCandidate(
  unit: Unit,
  instance: Resource | undefined,
  node: ClusterNodeState,
  stickiness: string,
  standby: NodeExclusionReason | null,
): PlacementCandidateNode {
  const members = instance?.kind === "group" ? instance.children : instance ? [instance] : [];
  let against: PlacementCandidateNode["against"] = null;
  let room = 0;
  for (const member of unit.members) {
    const resource = members.find(({ baseId }) => baseId === member.id);
    against = standby ?? objectionTo(member, resource, node);
    if (against !== null) break;
    room += 1;
  }
  const parts = members[0] === undefined ? [] : partsOf(members[0], node.name, stickiness);
  return {
    node: node.name,
    room,
    against,
    total: parts.reduce<Score>((sum, { score }) => addScores(sum, score), 0),
    parts,
  };
}

/**
 * Breaks down a resource's score on a node into one total per cause, such as a constraint or
 * stickiness. Causes are named as in cluster.toml. Scores that come from other group members are
 * omitted, because those members list them.
 */
function partsOf(
  resource: Resource,
  node: NodeName,
  stickiness: string,
): readonly NodeScoreContribution[] {
  const sums = new Map<string, NodeScoreContribution>();
  for (const { node: where, kind = "other", name: cause, score } of resource.parts ?? []) {
    if (where !== node || score === 0 || kind === "group") continue;
    const name = cause === "stickiness" ? stickiness : configuredName(cause);
    const key = `${kind} ${name}`;
    sums.set(key, { kind, name, score: addScores(sums.get(key)?.score ?? 0, score) });
  }
  return [...sums.values()];
}

/** Returns the reason why the resource `member` cannot run on the node, or null if it can. */
function objectionTo(
  member: ResourceConfig,
  resource: Resource | undefined,
  node: ClusterNodeState,
): NodeExclusionReason | null {
  const { name, standing } = node;
  if (standing !== "online") return { kind: "standing", node: name, standing };
  if (doesNodeConfigPreventStart(node, member.id)) return { kind: "otherConfig", node: name };
  const report = node.resources?.[member.id];
  const failed = report === undefined ? null : failuresAgainst(member, report, name);
  if (failed !== null) return failed;
  const ban = resource?.parts?.find((part) =>
    part.node === name && part.score <= -INFINITY && part.kind !== "group"
  );
  return ban === undefined
    ? null
    : { kind: "constraint", resource: member.id, node: name, name: configuredName(ban.name) };
}

function failuresAgainst(
  { id: resource, migrationThreshold: threshold }: ResourceConfig,
  { failcount: count, lastFailure }: ResourceReport,
  node: NodeName,
): NodeExclusionReason | null {
  if (count === 0 || count < threshold) return null;
  if (count < INFINITY) return { kind: "failures", resource, node, count, threshold };
  const last = lastFailure && { action: lastFailure.action, meaning: lastFailure.meaning };
  return { kind: "cannotRun", resource, node, last, said: lastFailure?.reason ?? "" };
}

/**
 * Removes the redundant prefix `location ` or `colocation ` that the scheduler adds to a
 * constraint's name.
 */
const configuredName = (name: string): string =>
  name.replace(/^location /, "").replace(/^colocation colocation-/, "colocation-");
