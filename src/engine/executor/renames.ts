/**
 * Detects that a resource was renamed in the configuration. A rename appears as a removed resource
 * and a new resource that manage the same service.
 */
import { formatAgentRef, isVirtualIp, type ResourceConfig } from "../../model/mod.ts";
import {
  type ExecutorResourceState,
  haveSameAgentAndParams,
  pendingActionOf,
} from "./resource_record.ts";

/**
 * Returns true if `adopted` appears to be the same resource as `record`, under a new name. The old
 * name must no longer be configured, and the agent and parameters must match. Call this after a
 * probe has found `adopted` running.
 */
export function wasRenamedTo(record: ExecutorResourceState, adopted: ResourceConfig): boolean {
  const { config, runningAs, state } = record;
  const busy = pendingActionOf(record);
  return config === null && runningAs !== null && haveSameAgentAndParams(runningAs, adopted) &&
    state !== "stopFailed" && (busy === null || busy === "probe");
}

/**
 * True if this resource uses the same agent as `removed`. Stopping `removed` may then have stopped
 * this resource's service too. Virtual IPs are excluded, because hb watches their addresses
 * directly.
 */
export const sharesAgentWithRemovedResource = (
  { runningAs }: ExecutorResourceState,
  removed: ResourceConfig,
): boolean =>
  runningAs !== null && !isVirtualIp(removed.agent) &&
  formatAgentRef(runningAs.agent) === formatAgentRef(removed.agent);
