/**
 * libvirt keeps a migrated machine's definition on the old hypervisor, and reports it as off there.
 * Only the reason of that state shows the difference.
 *
 * fence_virsh has no option for the reason, but types the plug into the hypervisor's shell after
 * `virsh domstate`. A longer plug therefore asks for it, with the device's own login.
 */
import type { FenceAgentOperation } from "../../engine/fencing/mod.ts";
import { fencePlugOf } from "./call.ts";

/** A `status` whose result is "on" if the target has migrated. Null for another device. */
export function migrationQueryOf(operation: FenceAgentOperation): FenceAgentOperation | null {
  const { device, device: { agent }, isHypervisor } = operation;
  if (!isHypervisor || agent.kind !== "fence" || agent.name !== "fence_virsh") return null;
  const { plug, port, uuid, ...params } = device.params;
  const machine = uuid ?? plug ?? port ?? fencePlugOf(operation);
  const query = `${machine} --reason | sed 's/.*(migrated)/running/'`;
  return {
    ...operation,
    action: "status",
    device: { ...device, params: { ...params, plug: query } },
  };
}
