/**
 * Detects the exit of a service's main process, seconds before the next monitor would. The exit is
 * only a hint: the engine runs a monitor immediately, and that monitor determines the resource's
 * state.
 *
 * The PID comes from systemd or, for other agents, from the service's PID file if it has one. A
 * wrong PID only costs one extra monitor.
 */
import type { RawAgentRunResult, ResourceAgentOperation } from "../../engine/executor/mod.ts";
import { fullSystemdUnitName, type ResourceId } from "../../model/mod.ts";
import { ProcessExitWatcher } from "../../host/process/exit_watcher.ts";
import { runHostUtility } from "../../host/process/run_tool.ts";
import { processStartTimeOf } from "../../host/process/start_time.ts";
import { readPidFiles } from "./pid_file.ts";

export class ServiceExitWatcher {
  readonly #deaths = new ProcessExitWatcher();
  /** The process that is watched for each resource. */
  readonly #watched = new Map<ResourceId, number>();
  /**
   * For each resource, the last PID that had already exited before it could be watched. Remembering
   * it prevents an endless loop: an exit triggers a monitor, which finds the same PID, which would
   * count as another exit.
   */
  readonly #missed = new Map<ResourceId, number>();

  constructor(private readonly died: (id: ResourceId) => void) {}

  /** False if the service's main process has exited, or is unknown. */
  hasProcess(id: ResourceId): boolean {
    return this.#watched.has(id);
  }

  /**
   * Watches the service's main process. Call it after each operation that started the resource or
   * found it running.
   */
  async watchMainProcess(
    operation: ResourceAgentOperation,
    outcome: RawAgentRunResult,
  ): Promise<void> {
    const { id, agent } = operation.resource;
    const pid = await mainProcess(operation, outcome);
    // A PID of 0 right after the start of a systemd service means that its main process has already
    // exited.
    const isStartedUnit = agent.class === "systemd" && operation.action === "start";
    if (isStartedUnit && pid === 0) return this.died(id);
    if (pid === 0 || this.#watched.get(id) === pid) return;
    const isAlive = this.#deaths.watch(pid, () => {
      if (this.#watched.get(id) !== pid) return;
      this.#watched.delete(id);
      this.died(id);
    });
    if (isAlive) this.#watched.set(id, pid);
    else if (this.#missed.get(id) !== pid) {
      this.#missed.set(id, pid);
      this.died(id);
    }
  }
}

/** Returns the PID of the service's main process, or 0 if it is unknown. */
async function mainProcess(
  { resource: { agent }, action, pidFiles = [] }: ResourceAgentOperation,
  outcome: RawAgentRunResult,
): Promise<number> {
  if (outcome.kind !== "exited") return 0;
  if (agent.class !== "systemd") {
    const pids = (await readPidFiles(pidFiles)).map(pidIn).filter((pid) => pid > 1);
    // Prefer the PID of a running process. If no listed process is running, return the first PID,
    // so that its exit is reported. Right after a start, return 0 instead, because the PID file may
    // be left from an earlier run.
    const exited = action === "start" ? undefined : pids[0];
    return pids.find((pid) => processStartTimeOf(pid) !== null) ?? exited ?? 0;
  }
  const asked = [
    "systemctl",
    "show",
    "--property=MainPID",
    "--",
    fullSystemdUnitName(agent.type),
  ] as const;
  const { output } = action === "start" ? await runHostUtility(asked) : outcome;
  // A wrapper has no process, so its monitor names that of a part.
  return Number(/^(?:Part|Main)PID=([1-9]\d*)$/m.exec(output)?.[1] ?? 0);
}

/** Reads the PID from the first numeric line, because PostgreSQL's PID file has several lines. */
const pidIn = (text: string): number => Number(/^\s*(\d+)\s*$/m.exec(text)?.[1] ?? 0);
