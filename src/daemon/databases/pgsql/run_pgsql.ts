/** Runs an operation of any `ocf:heartbeat:pgsql` resource, also one that does not replicate. */
import type { RawAgentRunResult, ResourceAgentOperation } from "../../../engine/executor/mod.ts";
import type { RunAgent } from "../../agent/run_agent.ts";
import { notifyUnlessAbsent } from "./pgsql_notify.ts";
import { cutStuckArchiver, isServerAbsent, visitProcesses } from "./pgsql_processes.ts";
import { awaitRecovery, type RecoveryHost } from "./pgsql_recovery.ts";
import { cutStrandedSenders } from "./pgsql_senders.ts";
import { stopUnlessAbsent } from "./pgsql_stop.ts";

export function runPgsql(
  operation: ResourceAgentOperation,
  run: RunAgent,
  host: RecoveryHost,
): Promise<RawAgentRunResult> {
  const { action, resource: { id, params } } = operation;
  if (action === "start" || action === "promote") return awaitRecovery(operation, run, host);
  if (action === "notify") return notifyUnlessAbsent(operation, run);
  const runShutdown: RunAgent = (limits) => cutStrandedSenders(params, run(limits));
  if (action === "demote") {
    return cutStuckArchiver(params, runShutdown(), () =>
      host.warn(
        `WAL archive stuck: hb has ended the archiver of ${id}, which delayed its demotion. ` +
          "Check archive_command",
      ));
  }
  if (action !== "stop") return run();
  return stopUnlessAbsent(runShutdown, {
    isAbsent: () => isServerAbsent(params),
    shutDown: () => visitProcesses(params, "INT"),
    warn: () =>
      host.warn(
        `Stop not needed: the agent of ${id} cannot finish its stop, but no server process ` +
          "exists. Check the data volume and the parameters",
      ),
  });
}
