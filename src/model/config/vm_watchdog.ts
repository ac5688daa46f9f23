/**
 * Decides when the watchdog of a virtual machine proves no stop.
 *
 * Both softdog and an emulated device pause with the machine, which then resumes with its resources
 * running. SBD relies on the same watchdog. The rule applies only if a resource needs proof of its
 * stop, and if the file does not accept the risk.
 */
import type { FenceDeviceConfig } from "../fencing.ts";
import type { NodeName, ResourceId } from "../names.ts";
import { usesSbdFenceAgent } from "../sbd.ts";
import { type ClusterConfig, isWitness } from "./cluster.ts";
import { safetyPolicyOf } from "./safety_policy.ts";
import { resourcesNeedingProof } from "./timeout_takeover.ts";

export const VM_WATCHDOG_PROBLEM = "the watchdog of a virtual machine pauses with it";
export const VM_WATCHDOG_REMEDY =
  "add the hypervisor's fence agent (hb fence add --help). To accept " +
  "that risk, run: hb set fencing.allow_vm_watchdog true";

const needsWatchdog = (device: FenceDeviceConfig): boolean =>
  device.agent.kind === "watchdog" || usesSbdFenceAgent(device);

/** The node's fence devices that need neither a watchdog nor an administrator. */
const independentDevicesOf = (
  { fencing }: ClusterConfig,
  node: NodeName,
): readonly FenceDeviceConfig[] =>
  fencing.devices.filter((device) =>
    Object.hasOwn(device.targets, node) && !needsWatchdog(device) && device.agent.kind !== "manual"
  );

/**
 * True if the watchdog of this virtual machine must not count as proof.
 * @param device the fence device that relies on it. Another device on its level gives the proof.
 */
export const distrustsVmWatchdog = (
  config: ClusterConfig,
  node: NodeName,
  device?: FenceDeviceConfig,
): boolean =>
  config.fencing.allowVmWatchdog !== true && resourcesNeedingProof(config).size > 0 &&
  !isWitness(config, node) &&
  !independentDevicesOf(config, node).some(({ level }) => level === device?.level);

/** The resources that would fail over from the node only if it were no virtual machine. */
export function resourcesHeldByVmWatchdog(
  config: ClusterConfig,
  node: NodeName,
): readonly ResourceId[] {
  const { fences, needsLease } = safetyPolicyOf(config);
  const reliesOnWatchdog = fences
    ? independentDevicesOf(config, node).length === 0 &&
      config.fencing.devices.some((one) => Object.hasOwn(one.targets, node) && needsWatchdog(one))
    : needsLease && config.watchdog !== null;
  return reliesOnWatchdog && distrustsVmWatchdog(config, node)
    ? [...resourcesNeedingProof(config)]
    : [];
}
