/**
 * Keeps a server that has died unnoticed from delaying the recovery of its clone.
 *
 * After a demotion, the agent asks its server for a position, and retries to store an empty answer
 * until the timeout. The monitor, which would report the failure, waits behind that notification.
 */
import {
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../engine/executor/mod.ts";
import type { Millis } from "../../../model/mod.ts";
import type { RunAgent } from "../../agent/run_agent.ts";
import { inspectDuring, isServerAbsent } from "./pgsql_processes.ts";

const PAUSE: Millis = 500;

export async function notifyUnlessAbsent(
  { meta, resource: { params } }: ResourceAgentOperation,
  run: RunAgent,
): Promise<RawAgentRunResult> {
  if (meta["notify_type"] !== "post" || meta["notify_operation"] !== "demote") return await run();
  const patience = new AbortController();
  const outcome = await inspectDuring(run({ signal: patience.signal }), async () => {
    if (await isServerAbsent(params)) patience.abort();
  }, PAUSE);
  return patience.signal.aborted
    ? { kind: "exited", status: OCF.success, output: "", notes: [] }
    : outcome;
}
