/**
 * Counts the timeout of a start or a promotion from the last progress of PostgreSQL's recovery.
 *
 * Processor time and reads prove nothing, because a server that lacks WAL rereads its last segment
 * forever. Progress is a *step* that was not seen before: a WAL segment or another file that the
 * startup process has reached, or a write of the checkpointer.
 */
import type { RawAgentRunResult, ResourceAgentOperation } from "../../../engine/executor/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { formatMillis, type Millis, millisBetween } from "../../../model/mod.ts";
import type { RunAgent } from "../../agent/run_agent.ts";
import { inspectDuring, isServerAbsent, visitProcesses } from "./pgsql_processes.ts";
import { valuesIn } from "../probe.ts";

/** The agent logs this after `pg_ctl start`. Until then, a missing server proves nothing. */
const LAUNCHED = "PostgreSQL start command sent";

export interface RecoveryHost {
  readonly delaysFailover: () => boolean;
  readonly warn: (text: string) => void;
}

export function awaitRecovery(
  { action, resource: { id, params }, timeout }: ResourceAgentOperation,
  run: RunAgent,
  host: RecoveryHost,
): Promise<RawAgentRunResult> {
  const seen = new Set<string>();
  let [progressAt, isLogged] = [bootNow(), false];
  const extension = (): Millis => {
    const left = timeout - millisBetween(progressAt, bootNow());
    if (left <= 0 || host.delaysFailover()) return 0;
    if (!isLogged) {
      host.warn(
        `Long database recovery: the ${action} operation of ${id} exceeds its timeout. hb waits ` +
          `until the recovery has made no progress for ${formatMillis(timeout)}`,
      );
    }
    isLogged = true;
    return Math.min(left, 1000);
  };
  const patience = new AbortController();
  // The agent would wait for a server that has exited.
  let needsServer = action === "promote" && params["restart_on_promote"] === undefined;
  let isLaunched = false;
  const onOutput = (text: string): void => {
    isLaunched ||= text.includes(LAUNCHED);
  };
  return inspectDuring(run({ extension, onOutput, signal: patience.signal }), async () => {
    const output = await visitProcesses(params, "recovery");
    if (needsServer && output === "" && await isServerAbsent(params)) {
      const step = action === "promote" ? "Promotion" : "Start";
      host.warn(`${step} failed: the server of ${id} has exited; see its log`);
      return patience.abort();
    }
    // pg_ctl returns before its child is the server, so only the next inspection requires one.
    needsServer ||= isLaunched;
    const titles = valuesIn(output, "startup");
    // A standby that has started replays forever, even if its agent cannot connect.
    const isAwaited = action === "promote" || valuesIn(output, "status").includes("starting");
    if (!isAwaited || titles.length === 0) return;
    const known = seen.size;
    for (const step of [...titles, ...valuesIn(output, "step")]) seen.add(step);
    if (known > 0 && seen.size > known) progressAt = bootNow();
  });
}
