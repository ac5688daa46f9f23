/**
 * The planner's rules for a node whose cluster.toml differs from the DC's. This happens while a new
 * file is distributed to the nodes.
 *
 * Such a node may run the resources that both files define, using the definitions in its own file.
 * It cannot probe or run other resources. Excluding the node entirely would block restarts and
 * failovers until all nodes have the new file, even if only one timeout differs.
 *
 * A stricter rule applies if the cluster has committed a version of the file that the node has not
 * installed. The node's definitions are then known to be outdated, so it starts nothing. Its
 * running resources keep running.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import {
  type ClusterNodeState,
  otherNamesOf,
  type ResourceId,
  type ResourceReport,
  STOPPED_RESOURCE_REPORT,
  type Unit,
} from "../../../../model/mod.ts";
import { lastActiveNodeOfResource } from "../input/last_active.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export const doesNodeConfigLackResource = (
  { sameConfig, resources }: ClusterNodeState,
  id: ResourceId,
): boolean => !sameConfig && resources?.[id] === undefined;

/**
 * Whether the node cannot start the resource until an administrator fixes the node's cluster.toml.
 * This is so if the file lacks the resource, or if the node failed to install the current version
 * of the file.
 */
export const doesNodeConfigPreventStart = (node: ClusterNodeState, id: ResourceId): boolean =>
  doesNodeConfigLackResource(node, id) ||
  (node.outdated === "failed" && !isActiveFailedOrChanging(resourceStatusOn(node, { id })));

/**
 * Whether the DC can expect the node to probe its resources. The node must be online or joining,
 * and have the same cluster.toml as the DC. A joining node that has sent no report yet is assumed
 * to have the same file.
 */
export const isNodeExpectedToProbeResources = (
  { standing, sameConfig, resources }: ClusterNodeState,
): boolean =>
  standing === "online" ? sameConfig : standing === "joining" && (sameConfig || resources === null);

/**
 * Adapts each node's reported resource states to the DC's cluster.toml if the node has a different
 * file. The rest of the planner can then treat all nodes alike.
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
  const renamed: ResourceId[] = [];
  for (
    const [id, report] of Object.entries(node.resources ?? {}) as [ResourceId, ResourceReport][]
  ) {
    if (Object.hasOwn(definitions, resourceIdWithoutInstanceNumber(id))) {
      // Remove the digest of the resource's definition from the report. If the digest differed from
      // the DC's, the DC would restart the resource. That would not help, because the node would
      // start it with the same definition again.
      reports[id] = { ...report, definition: null };
      continue;
    }
    renamed.push(...otherNamesOf(id, report.definition, definitions));
    // The node reports a resource that the DC's cluster.toml lacks. The node's file may be newer
    // and add a service that is already running. If that is possible, hide the resource from the
    // DC, which would otherwise stop it as an orphan.
    const mayBeNew = node.standing === "online" &&
      lastActiveNodeOfResource(id, input) === undefined;
    if (!mayBeNew) reports[id] = report;
  }
  // A resource from the DC's cluster.toml may have a different name in this node's file. If the
  // node reports an identical definition under another name, set the resource's state to unknown.
  // Otherwise the resource would seem to be missing there, and its group would move.
  for (const id of renamed) reports[id] ??= { ...STOPPED_RESOURCE_REPORT, state: "unknown" };
  return reports;
}

/**
 * Returns the members of a group or clone that must be banned from a node whose cluster.toml
 * differs from the DC's. A member is banned if the node's file does not allow the node to start it.
 *
 * A newly added resource is not banned. Otherwise its group and colocated resources would move away
 * while the nodes are still loading the new file. Its unknown state prevents its start on such a
 * node instead.
 */
export function membersBannedByConfigMismatch(
  { members }: Unit,
  node: ClusterNodeState,
  input: ScheduleInput,
): readonly ResourceId[] {
  if (node.sameConfig || node.resources === null) return [];
  const runsHere = members.some((member) =>
    isActiveFailedOrChanging(resourceStatusOn(node, member))
  );
  const isEstablished = (id: ResourceId): boolean =>
    lastActiveNodeOfResource(id, input) !== undefined ||
    (!runsHere &&
      (node.outdated === "failed" ||
        input.nodes.some((other) => isActiveFailedOrChanging(resourceStatusOn(other, { id })))));
  return members.map(({ id }) => id).filter((id) =>
    doesNodeConfigPreventStart(node, id) && isEstablished(id)
  );
}
