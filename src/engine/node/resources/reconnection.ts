/**
 * Clears start failures that were caused by a missing virtual IP.
 *
 * A virtual IP starts successfully even if its interface has no carrier, but hb adds the address
 * only when the carrier returns. Until then, a service that binds to the address fails to start,
 * and is banned from the node.
 */
import type { Executor } from "../../executor/mod.ts";
import { carrierLossAttributeName, type ClusterConfig } from "../../../model/mod.ts";

/**
 * Clears a group's start failures when the network interface of its virtual IP has a carrier again,
 * so that the starts are retried. Only the members after the virtual IP are cleared. A stopped
 * member's failed health check is cleared too.
 *
 * @param attribute a transient attribute of this node that has just been deleted.
 */
export function clearFailuresOnCarrierReturn(
  attribute: string,
  { groups }: Pick<ClusterConfig, "groups">,
  executor: Pick<Executor, "noteReady">,
): void {
  for (const { members } of groups) {
    const index = members.findIndex((id) => carrierLossAttributeName(id) === attribute);
    if (index >= 0) executor.noteReady(new Set(members.slice(index + 1)));
  }
}
