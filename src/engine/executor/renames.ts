/** Detects renamed resources: a removed resource and a new one that may manage the same service. */
import { formatAgentRef, isVirtualIp, type ResourceConfig } from "../../model/mod.ts";
import { isSameService, pendingActionOf, type ResourceRecord } from "./resource_record.ts";

/**
 * Whether `record` is a removed resource whose service a probe has just found under the new name
 * `adopted`.
 */
export function wasRenamedTo(record: ResourceRecord, adopted: ResourceConfig): boolean {
  const { config, runningAs, state } = record;
  const busy = pendingActionOf(record);
  return config === null && runningAs !== null && isSameService(runningAs, adopted) &&
    state !== "stopFailed" && (busy === null || busy === "probe");
}

/**
 * Whether the stop of `removed` may also have stopped this resource's service. Virtual IPs are
 * excluded, because hb watches them directly.
 */
export const mayShareService = ({ runningAs }: ResourceRecord, removed: ResourceConfig): boolean =>
  runningAs !== null && !isVirtualIp(removed.agent) &&
  formatAgentRef(runningAs.agent) === formatAgentRef(removed.agent);
