/**
 * The planner's rules for a node whose cluster.toml differs from the DC's, as during a rollout.
 *
 * Excluding such a node would prevent restarts and failovers for the whole rollout, even if the files
 * differ in one timeout. Instead, the node runs the resources that both files define, each by its own
 * definition. It cannot probe or run the other resources.
 *
 * A node that has not installed the committed revision starts nothing, because its definitions are
 * known to be superseded. Its running resources keep running.
 */
import { baseResourceId } from "../../../executor/mod.ts";
import {
  type ClusterNodeState,
  type ResourceId,
  type ResourceReport,
  sameDigest,
  STOPPED_REPORT,
  type Unit,
} from "../../../../model/mod.ts";
import type { ActionObstacle } from "../../input.ts";
import type { ConfiguredInstance } from "../input/configured_input.ts";
import { lastActiveNode } from "../input/last_active.ts";
import { isActiveStatus, resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export const lacksDefinition = (
  { sameConfig, resources }: ClusterNodeState,
  id: ResourceId,
): boolean => !sameConfig && resources?.[id] === undefined;

/** Whether the node's configuration rules out a start of the resource until an administrator acts. */
export const cannotStart = (node: ClusterNodeState, id: ResourceId): boolean =>
  lacksDefinition(node, id) ||
  (node.outdated === "failed" && !isActiveStatus(resourceStatusOn(node, { id })));

export const outdatedObstacles = (
  { nodes }: ScheduleInput,
  instances: readonly ConfiguredInstance[],
): readonly ActionObstacle[] =>
  nodes.flatMap(({ name: node, outdated }) =>
    outdated === undefined ? [] : instances.map(({ resource }): ActionObstacle => ({
      resource: resource.id,
      task: "start",
      node,
      reason: { kind: "otherConfig", node },
      passing: outdated === "installing",
    }))
  );

/**
 * Whether the node is expected to probe its resources. A restarted daemon has no usable report at
 * first, and a node with a different file may never probe.
 */
export const willProbe = ({ standing, sameConfig, resources }: ClusterNodeState): boolean =>
  standing === "online" ? sameConfig : standing === "joining" && (sameConfig || resources === null);

/**
 * Translates the reports of nodes with a different configuration, so that later stages can read
 * them like any other.
 */
export function withTranslatedReports(input: ScheduleInput): ScheduleInput {
  if (input.nodes.every(({ sameConfig }) => sameConfig)) return input;
  const nodes = input.nodes.map((node) =>
    node.sameConfig || node.resources === null
      ? node
      : { ...node, resources: translate(node, input) }
  );
  return { ...input, nodes };
}

function translate(
  node: ClusterNodeState,
  input: ScheduleInput,
): Record<ResourceId, ResourceReport> {
  const { definitions } = input;
  const reports: Record<ResourceId, ResourceReport> = {};
  const foreign: string[] = [];
  for (
    const [id, report] of Object.entries(node.resources ?? {}) as [ResourceId, ResourceReport][]
  ) {
    if (Object.hasOwn(definitions, baseResourceId(id))) {
      // A restart would use the node's own definition again, so a difference must not cause one.
      reports[id] = { ...report, definition: null };
      continue;
    }
    if (report.definition !== null) foreign.push(report.definition);
    // The node may have loaded a newer file that adopts a running service. That is not an orphan.
    const mayBeNew = node.standing === "online" && lastActiveNode(id, input) === undefined;
    if (!mayBeNew) reports[id] = report;
  }
  // A renamed resource would seem absent, and its group would move. It counts as being probed instead.
  for (const [id, digest] of Object.entries(definitions) as [ResourceId, string][]) {
    if (!Object.hasOwn(reports, id) && foreign.some((other) => sameDigest(digest, other))) {
      reports[id] = { ...STOPPED_REPORT, state: "unknown" };
    }
  }
  return reports;
}

/**
 * The members that must be banned from the node because it cannot start them. A new resource
 * gets no ban, because that would move its group and its colocated resources away while the nodes
 * load the file. `obstacles.ts` prevents its start on such a node.
 */
export function bannedMembers(
  { members }: Unit,
  node: ClusterNodeState,
  input: ScheduleInput,
): readonly ResourceId[] {
  if (node.sameConfig || node.resources === null) return [];
  const runsHere = members.some((member) => isActiveStatus(resourceStatusOn(node, member)));
  const isEstablished = (id: ResourceId): boolean =>
    lastActiveNode(id, input) !== undefined ||
    (!runsHere && (node.outdated === "failed" || input.nodes.some((other) =>
      isActiveStatus(resourceStatusOn(other, { id }))
    )));
  return members.map(({ id }) => id).filter((id) => cannotStart(node, id) && isEstablished(id));
}
