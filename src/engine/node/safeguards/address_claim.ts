/** Decides if this node may restore a virtual IP or send periodic gratuitous ARP for it. */
import type { Instant, ResourceId } from "../../../model/mod.ts";
import type { NodeParts } from "../node_parts.ts";
import { wasPausedPastTakeoverLimit } from "./own_pause.ts";

/**
 * True if this node may restore the virtual IP or send gratuitous ARP for it. It changes no state,
 * so it is safe between calls of `Node.step`. `expected` is the engine's deadline.
 */
export function mayClaimAddress(
  parts: NodeParts,
  id: ResourceId,
  expected: Instant,
  now: Instant,
): boolean {
  const { change, executor, lifecycle, outbox: { lastKeepaliveAt }, runtimeSettings } = parts;
  const { config } = change.active;
  return lifecycle.phase === "ready" && lifecycle.mayRun(config, now) &&
    !wasPausedPastTakeoverLimit({ ...parts, config, expected, lastKeepaliveAt }, now) &&
    !runtimeSettings.unmanaged.here(id) && executor.isMeantToRun(id);
}
