/**
 * Keeps a resource off a node on which it would use a disk that another node has mounted.
 * `model/state/disk.ts` defines the terms.
 *
 * Invariant: no start mounts a disk while another node may have it mounted. A stop of hb leaves the
 * host running, so only a report or a fencing shows that a node has released it. A restart in place
 * needs neither, because hb has started the resource nowhere else. While a mount resource is active,
 * the rules for resources protect its disk, because a final stop frees it or fails.
 *
 * A plan may rely on a stop to unmount the disk. The report changes with that stop whether it does
 * or not, so the start is planned again.
 */
import {
  type ClusterDecisionReason,
  type ClusterNodeState,
  type ClusterState,
  commandToManageDisk,
  type Disk,
  isMountedTwice,
  isWitness,
  managerOfDisk,
  mayBeSameDisk,
  resourcesNeedingProof,
  safetyPolicyOf,
} from "../../../../model/mod.ts";
import { lastActiveNodeOfResource } from "../input/last_active.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "../input/resource_status.ts";

/** A node that has not reported its disks may have those that another node mounts on demand. */
export const disksOn = (node: ClusterNodeState, { nodes }: ClusterState): readonly Disk[] =>
  node.disks ??
    nodes.flatMap(({ disks = [] }) => disks)
      .filter(({ atStop, isMounted }) => isMounted && (atStop === "held" || atStop === "busy"))
      .map((disk) => ({ ...disk, isMounted: false }));

/** Why the disk's resource must not start on `node`, or null. It never stops a running resource. */
export function diskConflictOf(
  disk: Disk,
  node: ClusterNodeState,
  state: ClusterState,
): ClusterDecisionReason | null {
  const { resource, path } = disk;
  if (isActiveFailedOrChanging(resourceStatusOn(node, { id: resource }))) return null;
  const isRestart = lastActiveNodeOfResource(resource, state) === node.name;
  const others = state.nodes.filter((other) =>
    other !== node && !isOff(other, state) &&
    (!isRestart || other.disks?.some((one) => one.isMounted && mayBeSameDisk(disk, one)))
  );
  if (disk.isMounted) {
    if (isRestart) return null;
    const other = others.find(({ disks }) => disks?.some((one) => isMountedTwice(disk, one)));
    return other ? { kind: "diskMountedTwice", path, nodes: [node.name, other.name] } : null;
  }
  const manager = disk.unit === null ? null : managerOfDisk(disk, disksOn(node, state));
  // Only its manager can mount it here: the start guard would leave the service without its disk.
  const holder = others.find((other) => mayHold(other, disk, state)) ??
    (manager ? node : undefined);
  if (holder === undefined) return null;
  const left = holder.disks?.find((one) => one.path === path && isLeftMounted(one, holder));
  if (left !== undefined && holder !== node && isReporting(holder)) {
    return { kind: "diskBusy", resource, path, holder: holder.name, users: left.holders ?? null };
  }
  // A node without hb would not learn of the new resource, and keep its mount.
  const unmanaged = [disk, ...holder.disks ?? []].find((one) => one.path === path && one.unit);
  const isPredicted = holder.departure === undefined && holder.standing === "offline";
  const command = unmanaged?.unit && (isReporting(holder) || isPredicted)
    ? commandToManageDisk(
      { resource: unmanaged.resource, unit: unmanaged.unit },
      state.config,
      managerOfDisk(unmanaged, disksOn(node, state)),
    )
    : null;
  return { kind: "diskInUse", resource, path, holder: holder.name, command };
}

const isReporting = ({ departure, standing, resources }: ClusterNodeState): boolean =>
  departure === undefined && standing !== "offline" && resources !== null;

/** True if the resource's stop should have freed the disk. */
const isLeftMounted = (
  { resource, unit, isMounted, atStop }: Disk,
  node: ClusterNodeState,
): boolean =>
  atStop === "busy" || (isMounted && (unit === null || atStop === "unmounted") &&
    !isActiveFailedOrChanging(resourceStatusOn(node, { id: resource })));

function mayHold(other: ClusterNodeState, disk: Disk, { config }: ClusterState): boolean {
  if (other.disks === undefined) return disk.unit !== null;
  const isCurrent = isReporting(other) || other.departure?.evidence === "reported";
  const leaves = ({ resource, atStop }: Disk): boolean =>
    resource === disk.resource && atStop === "unmounted" && isReporting(other) &&
    isActiveFailedOrChanging(resourceStatusOn(other, { id: resource }));
  return other.disks.some((one) =>
    mayBeSameDisk(disk, one) && (
      one.unit === null
        ? one.isMounted && (one.atStop !== "unmounted" || (one.isInDoubt && !isCurrent))
        : one.isMounted
        ? !leaves(one)
        : !isCurrent && !hasStopped(one, other, config)
    )
  );
}

/** The node's last report, without the mounts that have provably ended since. */
export const remainingDisksOf = (node: ClusterNodeState, state: ClusterState): readonly Disk[] =>
  (node.disks ?? []).map((disk) => isOff(node, state) ? { ...disk, isMounted: false } : disk);

/**
 * A watchdog proves that the node has stopped the resource, but not that it was reset. That does
 * not end a reported mount, which a shell may keep busy.
 */
function hasStopped(
  { resource, atStop }: Disk,
  { departure }: ClusterNodeState,
  config: ClusterState["config"],
): boolean {
  const { evidence, except = [] } = departure ?? {};
  return (evidence === "leaseExpired" || evidence === "fenced") && atStop === "unmounted" &&
    !except.includes(resource) &&
    resourcesNeedingProof(config).has(resource);
}

/** True if the node can write to no disk, or if the file accepts a timeout as proof of that. */
function isOff(
  { name, departure, standing }: ClusterNodeState,
  { config }: ClusterState,
): boolean {
  if (isWitness(config, name)) return true;
  // Watchdog fencing resets no node that has stopped its resources, and any fencing can end in it.
  const maySpare = !config.watchdog?.requireQuorum &&
    config.fencing.devices.some(({ agent, targets }) =>
      agent.kind === "watchdog" && Object.hasOwn(targets, name)
    );
  switch (departure?.evidence) {
    case "fenced":
      return departure.isOff ?? !maySpare;
    case "neverEligible":
      return true;
    case "reported":
      return false;
    // A prediction marks a lost node as offline, without evidence.
    case undefined:
      return standing === "offline" &&
        (safetyPolicyOf(config).fences ? !maySpare : !config.fencing.enabled);
    default:
      return !config.fencing.enabled;
  }
}
