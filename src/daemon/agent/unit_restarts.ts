/** Adds a restart outside of hb to the results of a systemd unit's monitors and health checks. */
import {
  findUnitRestart,
  type HealthCheckAttempt,
  type RawAgentRunResult,
  type ResourceAgentOperation,
  UNIT_RESTART_SCRIPT,
} from "../../engine/executor/mod.ts";
import {
  fullSystemdUnitName,
  type HealthCheckResult,
  isRefusal,
  type Millis,
  type ResourceId,
} from "../../model/mod.ts";
import { CHILD_PROCESS_BASE_ENV } from "../../host/facts/host.ts";
import { runProgram } from "../../host/process/program.ts";

/** A failure waits for the query, so an unresponsive systemd delays a failover by this much. */
const QUERY_TIMEOUT: Millis = 1000;

/** Runs `UNIT_RESTART_SCRIPT`. Without a response, the result shows no restart. */
export async function querySystemd(unit: string, signal: AbortSignal): Promise<string> {
  const outcome = await runProgram(
    { programs: ["/bin/sh"], args: ["-c", UNIT_RESTART_SCRIPT, unit], env: CHILD_PROCESS_BASE_ENV },
    { timeout: QUERY_TIMEOUT, signal },
  );
  return outcome.kind === "exited" ? outcome.output : "";
}

function isSuspicious(result?: HealthCheckResult, attempt?: HealthCheckAttempt): boolean {
  if (result?.verdict !== "failed" || attempt?.detectsRestart === undefined) return false;
  return attempt.detectsRestart === "onFailure" || isRefusal(result);
}

export class UnitRestarts {
  /** When hb last changed or probed each unit. An earlier restart may have been hb's own. */
  readonly #since = new Map<ResourceId, Millis>();

  /** @param now reads CLOCK_MONOTONIC, as systemd does. */
  constructor(
    private readonly now: () => Millis,
    private readonly query: typeof querySystemd,
  ) {}

  async annotate(
    { resource: { id, agent }, action, attempt }: ResourceAgentOperation,
    outcome: RawAgentRunResult,
    signal: AbortSignal,
  ): Promise<RawAgentRunResult> {
    if (agent.class !== "systemd") return outcome;
    if (action !== "monitor") {
      this.#since.set(id, this.now());
      return outcome;
    }
    const since = this.#since.get(id);
    if (since === undefined || outcome.kind === "notSpawned" || signal.aborted) return outcome;
    const needsQuery = outcome.kind === "timedOut" || isSuspicious(outcome.checkResult, attempt);
    const output = needsQuery
      ? await this.query(fullSystemdUnitName(agent.type), signal)
      : outcome.output;
    const restart = findUnitRestart(output, since, this.now());
    return restart === null ? outcome : { ...outcome, restart };
  }
}
