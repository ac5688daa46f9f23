/**
 * The planner's rules for fencing. They decide which failures require fencing, which resource
 * starts must wait for it, and which nodes a plan fences.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import {
  type ClusterNodeState,
  effectiveMetaAttributes,
  isFencingEnabled,
  isMember,
  isWitness,
  type Millis,
  type NodeName,
  powerFenceDevicesOf,
  resourceHierarchyByName,
  type ResourceId,
  UNPLUGGED_ATTRIBUTE,
} from "../../../../model/mod.ts";
import { isResourcePossiblyActiveOn } from "../input/last_active.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";
import type { ScheduleInput } from "../input/schedule_input.ts";

export interface FencingRequirements {
  /** Whether a failure of the resource on the node may cause the node to be fenced. */
  readonly mayFenceFor: (id: ResourceId, node: ClusterNodeState) => boolean;
  /** Whether this unclean node must be fenced before any node may start or promote the resource. */
  readonly isAwaited: (id: ResourceId, node: ClusterNodeState) => boolean;
}

/**
 * Determines which unclean nodes must be fenced before a resource may start. This depends on its
 * `requires` meta attribute (see Pacemaker Explained):
 * - `fencing`: all unclean nodes.
 * - `quorum` or `nothing`: no nodes.
 * - Not set: the unclean nodes that may be running the resource. For a clone instance, all unclean
 *   nodes.
 */
export function fencingRequirementsOf(input: ScheduleInput): FencingRequirements {
  const { config, wishes } = input;
  const clones = new Set<string>(config.clones.map(({ name }) => name));
  const parts = resourceHierarchyByName(config);
  const metas = new Map(config.resources.map(({ id }) => {
    const part = parts.get(id);
    const cloned = part?.parents.some(({ name }) => clones.has(name)) ?? false;
    const meta = part === undefined ? {} : effectiveMetaAttributes(part, config.defaults, wishes);
    return [id, { ...meta, cloned }] as const;
  }));
  const maintenance = wishes.maintenance ?? config.options.maintenanceMode;
  const isAwaited = (id: ResourceId, node: ClusterNodeState): boolean => {
    const { requires, cloned } = metas.get(resourceIdWithoutInstanceNumber(id)) ??
      { cloned: false };
    if (requires === "nothing" || requires === "quorum") return false;
    return requires === "fencing" || cloned || isResourcePossiblyActiveOn(id, node.name, input);
  };
  return {
    isAwaited,
    mayFenceFor: (id, node) => {
      const { managed = true, maintenance: untouched = maintenance } =
        metas.get(resourceIdWithoutInstanceNumber(id)) ?? {};
      return managed && !untouched && node.standing !== "maintenance" &&
        isFenceable(input, node.name);
    },
  };
}

/** Whether the node has a power fencing device. Storage fencing does not stop a failed resource. */
const isFenceable = ({ config: { fencing } }: ScheduleInput, name: NodeName): boolean =>
  isFencingEnabled(fencing) && powerFenceDevicesOf(fencing, name).length > 0;

/**
 * True if the node must be fenced because its partition has lost quorum. With `no_quorum =
 * "fence"`, such a partition fences its own members, ending with the DC. A partition that never had
 * quorum stops its resources instead.
 */
export const mustFenceNodeAfterQuorumLoss = (
  node: ClusterNodeState,
  input: ScheduleInput,
): boolean =>
  !input.quorum && effectiveNoQuorumPolicy(input) === "fence" && node.standing !== "witness" &&
  isMember(node);

/**
 * The effective `no_quorum` policy. "fence" becomes "stop" if fencing is disabled or the partition
 * never had quorum.
 */
export const effectiveNoQuorumPolicy = ({ config, hadQuorum }: ScheduleInput) =>
  config.noQuorum === "fence" && !(isFencingEnabled(config.fencing) && hadQuorum)
    ? "stop"
    : config.noQuorum;

/**
 * Returns how long to wait before fencing `target` when the cluster has split into equal halves.
 * Both halves try to fence each other, and the half that waits loses.
 *
 * The local half waits if `target` runs more resources than any local node, so that `target`
 * survives. In a tie, the node listed first in the configuration survives. If resources have
 * priorities, this returns 0 and the scheduler computes the delay (Pacemaker:
 * priority-fencing-delay).
 */
export function evenSplitDelay(target: ClusterNodeState, input: ScheduleInput): Millis {
  const { nodes, config: { fencing: { priorityDelay } } } = input;
  const members = nodes.filter(isMember);
  const isHalf = members.length * 2 <= nodes.length && target.standing === "unclean";
  if (priorityDelay === 0 || !isHalf || hasPriorities(input)) return 0;
  const theirs = runningOn(target, input);
  const ours = Math.max(0, ...members.map((node) => runningOn(node, input)));
  if (theirs !== ours) return theirs > ours ? priorityDelay : 0;
  const first = nodes.findIndex((node) => node === target || isMember(node));
  return nodes[first] === target ? priorityDelay : 0;
}

/**
 * Makes a half that no client can reach lose the fence race, whatever it runs. The delay outweighs
 * all others, and keeps their differences in case both halves have lost their carrier.
 */
export function noCarrierDelay(target: ClusterNodeState, { nodes, config }: ScheduleInput): Millis {
  const members = nodes.filter(isMember);
  const servers = members.filter(({ name }) => !isWitness(config, name));
  const isUnplugged = servers.length > 0 &&
    servers.every(({ attributes }) => attributes[UNPLUGGED_ATTRIBUTE] !== undefined);
  if (!isUnplugged || members.length * 2 > nodes.length || target.standing !== "unclean") return 0;
  const { devices, priorityDelay } = config.fencing;
  const fixed = devices.flatMap(({ delay, randomDelay }) =>
    [0, ...Object.values(delay)].map((one) => one + randomDelay)
  );
  return priorityDelay + Math.max(0, ...fixed) + Math.max(priorityDelay, MIN_HEAD_START);
}

/** The other half may notice the partition later, and its device needs time. */
const MIN_HEAD_START: Millis = 5000;

const hasPriorities = ({ config: { defaults, resources, groups, clones } }: ScheduleInput) =>
  [defaults, ...[...resources, ...groups, ...clones].map(({ meta }) => meta)]
    .some(({ priority = 0 }) => priority !== 0);

/**
 * Counts the resources that are active on the node. For an unclean node, the count is taken from
 * the last report that it sent.
 */
const runningOn = (node: ClusterNodeState, { config }: ScheduleInput): number =>
  config.resources.filter((resource) => {
    const seen = node.standing === "unclean" ? { ...node, standing: "silent" as const } : node;
    return isActiveFailedOrChanging(resourceStatusOn(seen, resource));
  }).length;
