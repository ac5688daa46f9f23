/** Fence devices that revoke a node's access to shared storage and leave the node running. */
import type { FenceAgentRef, FenceAttempt, FenceDeviceConfig, FencingConfig } from "./fencing.ts";
import type { NodeName } from "./names.ts";

/**
 * Agents for SCSI persistent reservations, which work only after each node has registered a key.
 */
export const usesScsiReservations = (agent: FenceAgentRef): boolean =>
  agent.kind === "fence" && (agent.name === "fence_scsi" || agent.name === "fence_mpath");

/** The devices with which the node must unfence itself. */
export const unfencingDevicesOf = (
  { devices }: FencingConfig,
  node: NodeName,
): readonly FenceDeviceConfig[] =>
  devices.filter(({ unfencing, targets }) => unfencing && Object.hasOwn(targets, node));

export const isStorageFenceAttempt = ({ devices }: FencingConfig, attempt: FenceAttempt): boolean =>
  devices.some(({ name, unfencing }) => unfencing && name === attempt.device);

/**
 * Returns the node's fence devices that stop its processes or confirm that they have stopped.
 * Devices that only revoke storage access are excluded.
 */
export const powerFenceDevicesOf = (
  { devices }: FencingConfig,
  node: NodeName,
): readonly FenceDeviceConfig[] =>
  devices.filter(({ unfencing, targets }) => !unfencing && Object.hasOwn(targets, node));

/**
 * True if one of the node's fencing levels only revokes its storage access. Such a node can keep
 * running after it has been fenced.
 */
export const hasStorageOnlyFencingLevel = (fencing: FencingConfig, node: NodeName): boolean =>
  unfencingDevicesOf(fencing, node).some(({ level }) =>
    powerFenceDevicesOf(fencing, node).every((device) => device.level !== level)
  );
