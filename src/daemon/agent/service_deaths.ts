/**
 * Sees a service's main process end, seconds before the next monitor would. It is a hint: what it means for the
 * resource says the monitor, which the engine then runs at once.
 *
 * systemd says which process it is. Of other agents the service's own pid file does, where there is one; a file
 * that names a wrong process costs a monitor more, and no more.
 */
import type { Operation, Outcome } from "../../engine/executor/mod.ts";
import { type ResourceId, wholeUnit } from "../../model/mod.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { Deaths } from "../../host/process/deaths.ts";
import { runTool } from "../../host/process/run_tool.ts";
import { startTimeOf } from "../../host/process/start_time.ts";

export class ServiceDeaths {
  readonly #deaths = new Deaths();
  /** The process that is watched for each resource. */
  readonly #watched = new Map<ResourceId, number>();
  /** The last process that exited before its watch. A repeated report would cause endless monitors. */
  readonly #missed = new Map<ResourceId, number>();

  constructor(private readonly died: (id: ResourceId) => void) {}

  /** Takes the end of any operation that has found the resource running, or has started it. */
  async learn(operation: Operation, outcome: Outcome): Promise<void> {
    const { id, agent } = operation.resource;
    const pid = await mainProcess(operation, outcome);
    // systemd resets MainPID when the main process exits.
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

/** 0: it is not known. */
async function mainProcess(
  { resource: { agent }, action, pidFiles = [] }: Operation,
  outcome: Outcome,
): Promise<number> {
  if (outcome.kind !== "exited") return 0;
  if (agent.class !== "systemd") {
    const pids = pidFiles.map(processIn).filter((pid) => pid > 1);
    // Right after a start, the service may not have replaced a stale PID file yet.
    const exited = action === "start" ? undefined : pids[0];
    return pids.find((pid) => startTimeOf(pid) !== null) ?? exited ?? 0;
  }
  const asked = ["systemctl", "show", "--property=MainPID", "--", wholeUnit(agent.type)] as const;
  const { output } = action === "start" ? await runTool(asked) : outcome;
  return Number(/^MainPID=(\d+)$/m.exec(output)?.[1] ?? 0);
}

/** The first line is the process; PostgreSQL has more of them. */
function processIn(path: string): number {
  const text = readTextSync(path);
  return text.ok ? Number(/^\s*(\d+)\s*$/m.exec(text.value)?.[1] ?? 0) : 0;
}
