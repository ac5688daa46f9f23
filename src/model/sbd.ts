/**
 * Fencing with SBD (storage-based death). The fence agent writes a poison pill to a shared disk and
 * waits. It then reports success even if nothing has read the pill. hb therefore trusts the result
 * only if the target had reported that its sbd daemon watches that disk.
 */
import * as v from "valibot";
import type { FenceDeviceConfig, FencingConfig } from "./fencing.ts";
import type { FenceDeviceName, NodeName } from "./names.ts";
import { brandedNameSchema, type Infer, LENGTH_LIMITED_TEXT_SCHEMA } from "./schema.ts";

/** The result of a node's check that its sbd daemon watches the disks of one fence device. */
export const SBD_REPORT_SCHEMA = v.object({
  device: brandedNameSchema<FenceDeviceName>(),
  /**
   * The SBD disks that the reporting node has in its configuration. They are included because the
   * DC's configuration may list different disks during a reload.
   */
  disks: v.array(LENGTH_LIMITED_TEXT_SCHEMA),
  slot: LENGTH_LIMITED_TEXT_SCHEMA,
  /**
   * The reason why SBD's poison pill would fail to reset the node. Null if the reset would work.
   */
  problem: v.nullable(LENGTH_LIMITED_TEXT_SCHEMA),
  /** True in a virtual machine, whose watchdog pauses with it. */
  isVirtual: v.optional(v.boolean()),
});
export interface SbdDaemonReport extends Infer<typeof SBD_REPORT_SCHEMA> {}

export const isSbdAgent = (name: string): boolean =>
  name === "fence_sbd" || name === "external/sbd";

export const usesSbdFenceAgent = ({ agent }: FenceDeviceConfig): boolean =>
  "name" in agent && isSbdAgent(agent.name);

export const sbdFenceDevicesTargeting = (
  { devices }: FencingConfig,
  node: NodeName,
): readonly FenceDeviceConfig[] =>
  devices.filter((device) => usesSbdFenceAgent(device) && Object.hasOwn(device.targets, node));

/** The disks that the device's parameters name. */
export function sbdDiskPathsOf({ agent, params }: FenceDeviceConfig): readonly string[] {
  const disks = agent.kind === "fence"
    ? params["devices"]?.split(",")
    : params["sbd_device"]?.split(";");
  return (disks ?? []).map((disk) => disk.trim()).filter((disk) => disk !== "");
}

/**
 * Explains why fencing through this SBD device might not reset the node. Returns null if no problem
 * is known, or if the device does not use SBD.
 */
export function explainWhySbdMayNotResetNode(
  device: FenceDeviceConfig,
  node: NodeName,
  reports: readonly SbdDaemonReport[] = [],
): string | null {
  if (!usesSbdFenceAgent(device)) return null;
  const report = reports.find((each) => each.device === device.name);
  if (report === undefined) return "the node has not reported the state of its sbd daemon";
  const isSame = report.slot === device.targets[node] &&
    report.disks.join() === sbdDiskPathsOf(device).join();
  return report.problem ?? (isSame ? null : "the node has another definition of this device");
}
