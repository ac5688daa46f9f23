/**
 * The planner's rules for a node whose cluster.toml differs from the DC's, as during a rollout.
 *
 * Excluding such a node would prevent restarts and failovers for the whole rollout, even if the
 * files differ in one timeout. Instead, the node runs the resources that both files define, each by
 * its own definition. It cannot probe or run the other resources.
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
  STOPPED_RESOURCE_REPORT,
  type Unit,
} from "../../../../model/mod.ts";
import type { BlockedTask } from "../../input.ts";
import type { ConfiguredInstance } from "../input/configured_input.ts";
import { lastActiveNode } from "../input/last_active.ts";
import { isActiveStatus, resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export const lacksResourceDefinition = (
  { sameConfig, resources }: ClusterNodeState,
  id: ResourceId,
): boolean => !sameConfig && resources?.[id] === undefined;

/**
 * Whether the node cannot start the resource until an administrator acts, because its cluster.toml
 * lacks the resource or it failed to install the current revision.
 */
export const configPreventsStart = (node: ClusterNodeState, id: ResourceId): boolean =>
  lacksResourceDefinition(node, id) ||
  (node.outdated === "failed" && !isActiveStatus(resourceStatusOn(node, { id })));

export const startsBlockedByOutdatedConfig = (
  { nodes }: ScheduleInput,
  instances: readonly ConfiguredInstance[],
): readonly BlockedTask[] =>
  nodes.flatMap(({ name: node, outdated }) =>
    outdated === undefined ? [] : instances.map(({ resource }): BlockedTask => ({
      resource: resource.id,
      task: "start",
      node,
      reason: { kind: "otherConfig", node },
      passing: outdated === "installing",
    }))
  );

/**
 * Whether the node can be expected to probe its resources. A node whose cluster.toml differs from
 * the DC's may never do so, but one that is joining and has not sent a report yet is assumed to.
 */
export const isExpectedToProbe = ({ standing, sameConfig, resources }: ClusterNodeState): boolean =>
  standing === "online" ? sameConfig : standing === "joining" && (sameConfig || resources === null);

/**
 * Adapts the reports of nodes whose cluster.toml differs from the DC's, so that later stages can
 * treat them like any other report.
 */
export function withReportsAdaptedToDcConfig(input: ScheduleInput): ScheduleInput {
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
      // Hide the definition's digest, so that a difference from the DC's definition causes no
      // restart. The node would only restart the resource with its own definition again.
      reports[id] = { ...report, definition: null };
      continue;
    }
    if (report.definition !== null) foreign.push(report.definition);
    // A resource that the DC does not know may come from a newer cluster.toml that adopts a running
    // service. Hide it, so that it is not stopped as an orphan.
    const mayBeNew = node.standing === "online" && lastActiveNode(id, input) === undefined;
    if (!mayBeNew) reports[id] = report;
  }
  // The node's cluster.toml may define this resource under another name. Give the resource an
  // unknown state, because it would otherwise seem absent and its group would move.
  for (const [id, digest] of Object.entries(definitions) as [ResourceId, string][]) {
    if (!Object.hasOwn(reports, id) && foreign.some((other) => sameDigest(digest, other))) {
      reports[id] = { ...STOPPED_RESOURCE_REPORT, state: "unknown" };
    }
  }
  return reports;
}

/**
 * Returns the resources of a group or clone that must be banned from a node whose cluster.toml
 * differs from the DC's. These are the resources that the node cannot start with its file.
 *
 * A newly added resource gets no ban. A ban would move its group and its colocated resources away
 * while the nodes are still loading the file. Instead, `obstacles.ts` only prevents its start on
 * such a node.
 */
export function membersBannedByConfigMismatch(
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
  return members.map(({ id }) => id).filter((id) =>
    configPreventsStart(node, id) && isEstablished(id)
  );
}
