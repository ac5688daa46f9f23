/**
 * A preflight that times out is either slow or hanging. A large configuration is slow on every node,
 * while dropped packets or a hung mount affect one. The active node's test shows which it is.
 */
import {
  NO_PREFLIGHT_RESULT,
  type ResourceId,
  type StandbyReadinessReport,
} from "../../../model/mod.ts";

export interface TestedNode {
  readonly readiness: StandbyReadinessReport;
  readonly active: ReadonlySet<ResourceId>;
}

/** True if this node's timeout is no failure. If no node is active, every peer is a reference. */
export function isTimeoutExcused(
  id: ResourceId,
  isActiveHere: boolean,
  peers: readonly TestedNode[],
): boolean {
  const running = peers.filter(({ active }) => active.has(id));
  const references = running.length > 0 || isActiveHere ? running : peers;
  return references.every(({ readiness: { state, failed, inconclusive } }) =>
    state !== "current" || (failed[id] ?? inconclusive[id])?.includes(NO_PREFLIGHT_RESULT)
  );
}
