/** Summarizes a resource's record for the start guard. */
import type { LiveState, ResourceId } from "../../model/mod.ts";
import {
  type ExecutorResourceState,
  mayResourceBeActive,
  pendingActionOf,
} from "./resource_record.ts";

export interface LocalResource {
  readonly id: ResourceId;
  /** "stopping" lasts until a stop has succeeded, or a start follows its failure. */
  readonly phase: "probing" | "stopped" | "starting" | "active" | "stopping";
  /** True if an administrator may start or stop it on this node, so that `phase` may be outdated. */
  readonly isManual: boolean;
  readonly live: LiveState | undefined;
}

export const localResourceOf = (record: ExecutorResourceState): LocalResource => ({
  id: record.id,
  phase: phaseOf(record),
  isManual: record.manualControl !== undefined,
  live: record.live,
});

function phaseOf(record: ExecutorResourceState): LocalResource["phase"] {
  const pending = pendingActionOf(record);
  if (pending === "stop" || record.running?.operation.action === "stop") return "stopping";
  if (pending === "start") return "starting";
  if (record.state === "stopFailed") return "stopping";
  if (pending === "probe" || record.state === "unknown") return "probing";
  // After maintenance, the state is outdated until the probe, which may have to wait for a monitor.
  if (record.isUnmonitored && record.manualControl === undefined) return "probing";
  return mayResourceBeActive(record) ? "active" : "stopped";
}
