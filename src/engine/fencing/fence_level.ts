/**
 * Builds a node's fencing levels, and chooses the action of each device. Source: Pacemaker
 * Explained, "Fencing Topologies" and "Remapping Reboots".
 */
import {
  type FenceAction,
  type FenceAttempt,
  type FenceDeviceConfig,
  type FencingConfig,
  MAX_SENT_EXPLANATION_LENGTH,
  type NodeName,
  powerFenceDevicesOf,
  truncateWithEllipsis,
} from "../../model/mod.ts";
import type { HypervisorRole } from "./fence_operation.ts";

export interface FenceLevelDeviceAction {
  readonly device: FenceDeviceConfig;
  readonly action: FenceAction;
  /** Whether the device must confirm afterwards that the target is off. */
  readonly verify: boolean;
}

/** One level of the fencing topology. Its steps run in sequence. */
export interface FenceLevel {
  /** The steps that must all succeed for the level to succeed. */
  readonly proving: readonly FenceLevelDeviceAction[];
  /**
   * The power-on steps that complete a reboot. The fencing level succeeds even if these steps fail.
   */
  readonly after: readonly FenceLevelDeviceAction[];
}

/**
 * The target's fencing levels, in the order in which they are tried. Empty if no device covers the
 * target.
 */
export function fenceLevelsOf(
  { devices }: FencingConfig,
  target: NodeName,
  action: FenceAction,
): readonly FenceLevel[] {
  const own = devices.filter(({ targets }) => Object.hasOwn(targets, target));
  const usable = action === "on"
    ? own.filter((one) => isFenceDeviceCalledViaAgent(one) && !one.unfencing)
    : own;
  const numbers = [...new Set(usable.map(({ level }) => level))].sort((one, other) => one - other);
  return numbers.map((number) => levelOf(usable.filter(({ level }) => level === number), action));
}

/**
 * Returns the fencing configuration without the levels that would leave the target powered on, such
 * as storage fencing.
 */
export function withOnlyPowerOffLevels(fencing: FencingConfig, target: NodeName): FencingConfig {
  const levels = powerFenceDevicesOf(fencing, target).map(({ level }) => level);
  return { ...fencing, devices: fencing.devices.filter(({ level }) => levels.includes(level)) };
}

/**
 * Builds the steps of one fencing level. With several devices, a reboot first turns all of them off
 * and then turns all of them on. A node with two power supplies would stay up if they were cycled
 * one at a time.
 */
function levelOf(devices: readonly FenceDeviceConfig[], action: FenceAction): FenceLevel {
  const asked = devices.map((device) => ({ device, action: actionOf(device, action) }));
  if (devices.length < 2) return { proving: asked.map(stepOf), after: [] };
  const rebooted = asked.filter((each) =>
    each.action === "reboot" && isFenceDeviceCalledViaAgent(each.device)
  );
  return {
    proving: asked.map(({ device, action }) =>
      stepOf({ device, action: action === "reboot" ? "off" : action })
    ),
    after: rebooted.map(({ device }) => stepOf({ device, action: "on" })),
  };
}

const actionOf = (device: FenceDeviceConfig, action: FenceAction): FenceAction =>
  action === "on" ? action : device.unfencing ? "off" : device.action ?? action;

const stepOf = (
  { device, action }: Omit<FenceLevelDeviceAction, "verify">,
): FenceLevelDeviceAction => ({
  device,
  action,
  verify: action === "off" && device.verify && isFenceDeviceCalledViaAgent(device),
});

/** Whether the device has an agent that can be called. */
export const isFenceDeviceCalledViaAgent = ({ agent }: FenceDeviceConfig): boolean =>
  agent.kind !== "manual" && agent.kind !== "watchdog";

/**
 * Whether this one fence attempt proves that the target node was fenced. The attempt must have
 * succeeded, and its device must be the only one in its fencing level. It must also need no
 * follow-up `status` check.
 *
 * A new DC uses this proof to avoid fencing the node again while the node may be booting.
 */
export function doesAttemptProveNodeFenced(
  { devices }: FencingConfig,
  { state, action, device: name, target }: FenceAttempt,
): boolean {
  const device = devices.find((each) => each.name === name);
  if (state !== "done" || action === "on" || device === undefined) return false;
  const level = devices.filter((each) =>
    each.level === device.level && Object.hasOwn(each.targets, target)
  );
  return level.length === 1 && (action !== "off" || !device.verify);
}

const HYPERVISOR_AGENTS: readonly string[] = ["fence_virsh", "fence_vmware_rest", "fence_pve"];

/**
 * A level with several hypervisors switches the machine off wherever it runs, so all but one of them
 * rightly report it as off. With one on each level, only one may know the machine.
 */
export function hypervisorRoleOf(
  { devices }: FencingConfig,
  device: FenceDeviceConfig,
  node: NodeName,
): HypervisorRole {
  const all = devices.filter(({ agent, targets }) =>
    agent.kind === "fence" && HYPERVISOR_AGENTS.includes(agent.name) && Object.hasOwn(targets, node)
  );
  const [only, second] = all.filter(({ level }) => level === device.level);
  if (second !== undefined || only?.name !== device.name) return {};
  return { isHypervisor: true, ...all.length > 1 && { mayLackMachine: true } };
}

/** Names what the device switches for the node, so that a correction of the device changes it. */
export const machineOf = ({ params, targets }: FenceDeviceConfig, node: NodeName): string =>
  truncateWithEllipsis(
    `${params["uuid"] ?? params["plug"] ?? params["port"] ?? targets[node]} on ${
      params["ip"] ?? params["ipaddr"]
    }`,
    MAX_SENT_EXPLANATION_LENGTH,
  );
