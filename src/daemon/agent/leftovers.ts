/**
 * Tracks agents that are still running after their daemon was killed.
 *
 * Such an agent could finish a start after the new daemon has probed the resource and found it
 * stopped. To prevent that, the daemon writes the PID of each state-changing operation to a file.
 * Before its first operation on a resource, the new daemon waits for the old agent to exit. It
 * kills the agent if the operation's timeout expires.
 */
import { asInstant, type Instant, type ResourceId } from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import type { SpawnedChild } from "../../host/process/child.ts";
import { signalProcessGroup } from "../../host/process/kill.ts";
import { processStartTimeOf } from "../../host/process/start_time.ts";
import { readTextSync } from "../../host/file/text_file.ts";

interface AgentProcessRecord {
  readonly pid: number;
  readonly startedAt: string;
  readonly until: Instant;
}

const POLL_INTERVAL_MS = 20;

export class OrphanedAgentProcessTracker {
  /** Resources that this daemon has already checked for a leftover agent. */
  readonly #settled = new Set<ResourceId>();

  constructor(private readonly directory: string) {}

  /**
   * Writes an agent's PID to a file. If this daemon is killed, its successor can then wait for the
   * agent to exit.
   */
  note(
    resource: ResourceId,
    { pid, startedAt }: Omit<SpawnedChild, "ended">,
    until: Instant,
  ): void {
    if (startedAt === null) return;
    try {
      Deno.writeTextFileSync(this.#pathOf(resource), `${pid} ${startedAt} ${until}`);
    } catch {
      // Ignore the error. The only consequence is that the next daemon does not wait for this
      // agent.
    }
  }

  /** Deletes the file with the agent's PID, after the agent has exited. */
  forget(resource: ResourceId): void {
    try {
      Deno.removeSync(this.#pathOf(resource));
    } catch {
      // No PID file was written for this agent.
    }
  }

  /** Resolves when no agent of an earlier daemon is running for the resource. */
  async settle(resource: ResourceId, signal: AbortSignal): Promise<void> {
    if (this.#settled.has(resource)) return;
    const note = this.#read(resource);
    while (note !== null && processStartTimeOf(note.pid) === note.startedAt && !signal.aborted) {
      if (bootNow() >= note.until) signalProcessGroup(note.pid);
      await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
    }
    if (signal.aborted) return;
    this.#settled.add(resource);
    this.forget(resource);
  }

  #read(resource: ResourceId): AgentProcessRecord | null {
    const text = readTextSync(this.#pathOf(resource));
    if (!text.ok) return null;
    const [pid = "", startedAt = "", until = ""] = text.value.trim().split(" ");
    return { pid: Number(pid), startedAt, until: asInstant(Number(until)) };
  }

  #pathOf(resource: ResourceId): string {
    return `${this.directory}/${resource}.agent`;
  }
}
