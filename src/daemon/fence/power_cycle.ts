/**
 * Fences by power. The proof is the state "off", because an agent's `reboot` also waits for the
 * power to return, which a dead server's never does.
 *
 * hb powers on only what it has powered off. Hypervisors call a suspended machine "off", and `on`
 * would resume it beside its successor.
 */
import type { FenceAgentOperation, FenceAgentResult } from "../../engine/fencing/mod.ts";
import { usesSbdFenceAgent } from "../../model/mod.ts";
import type { FenceTraits } from "./agents.ts";
import { failedFenceOutcome } from "./call.ts";
import { migrationQueryOf } from "./libvirt.ts";

type Call = (action: "status" | "off") => Promise<FenceAgentResult>;

/**
 * False if the agent cannot show that the node is off, or must do a reboot in one call. An agent
 * without `reboot` cuts a path, such as a switch port, which must stay off.
 */
export function switchesPower(
  operation: FenceAgentOperation,
  self: string,
  { actions, method }: FenceTraits,
): boolean {
  const { device, action, target } = operation;
  const isCycle = (device.params["method"] ?? method)?.toLowerCase() === "cycle";
  if (action !== "off" && (action !== "reboot" || isCycle || target === self)) return false;
  // libvirt's own reboot would start the old definition of a machine that has migrated.
  if (migrationQueryOf(operation) !== null) return true;
  return device.verify && !device.unfencing && !usesSbdFenceAgent(device) &&
    ["off", "status", "on", action].every((one) => actions?.includes(one));
}

/** Returns `isOff` if the node was off already. The caller of `off` verifies the result itself. */
export async function powerOff(call: Call, verifies: boolean): Promise<FenceAgentResult> {
  const before = await call("status");
  if (before.kind !== "done") return before;
  const switched = await call("off");
  if (switched.kind !== "done" || !verifies) return switched;
  const after = await call("status");
  if (after.kind === "done") return failedFenceOutcome("the node is still powered on");
  return after.kind === "isOff" ? switched : after;
}
