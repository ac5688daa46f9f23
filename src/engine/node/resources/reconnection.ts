/**
 * Clears the failed starts that a missing virtual IP explains.
 *
 * The start of a virtual IP succeeds while its interface has no carrier, and the address is added
 * later. A service that binds to the address then fails to start, and is banned from the node.
 */
import type { Executor } from "../../executor/mod.ts";
import { carrierAttributeName, type ClusterConfig } from "../../../model/mod.ts";

/**
 * If a virtual IP has regained its carrier, clears the failed starts of the group members after it.
 *
 * @param attribute a transient attribute of this node that has just been deleted.
 */
export function clearFailuresOnCarrierReturn(
  attribute: string,
  { groups }: Pick<ClusterConfig, "groups">,
  executor: Pick<Executor, "noteReady">,
): void {
  for (const { members } of groups) {
    const index = members.findIndex((id) => carrierAttributeName(id) === attribute);
    if (index >= 0) executor.noteReady(new Set(members.slice(index + 1)));
  }
}
