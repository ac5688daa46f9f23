/**
 * Agents of an earlier life of the daemon that are still running, because it was killed.
 *
 * A start may end after its daemon, when the next life has already found the resource stopped. So
 * the process of each state change is noted. Before its first operation on a resource, a new life
 * waits for the end of the old one, or kills it after its timeout.
 */
import { type Instant, instant, type ResourceId } from "../../model/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import type { Child } from "../../host/process/child.ts";
import { killGroup } from "../../host/process/kill.ts";
import { startTimeOf } from "../../host/process/start_time.ts";
import { readTextSync } from "../../host/file/text_file.ts";

interface Note {
  readonly pid: number;
  readonly startedAt: string;
  readonly until: Instant;
}

const LOOK_EVERY_MS = 20;

export class LeftoverAgents {
  /** Resources without such an agent: checked already in this life. */
  readonly #settled = new Set<ResourceId>();

  constructor(private readonly directory: string) {}

  /** Notes an agent's process for the next life. */
  note(resource: ResourceId, { pid, startedAt }: Omit<Child, "ended">, until: Instant): void {
    if (startedAt === null) return;
    try {
      Deno.writeTextFileSync(this.#pathOf(resource), `${pid} ${startedAt} ${until}`);
    } catch {
      // The next life does not wait for this agent then.
    }
  }

  /** The agent has ended. */
  forget(resource: ResourceId): void {
    try {
      Deno.removeSync(this.#pathOf(resource));
    } catch {
      // It was never noted.
    }
  }

  /** Resolves when no agent of an earlier life runs for the resource. */
  async settle(resource: ResourceId, signal: AbortSignal): Promise<void> {
    if (this.#settled.has(resource)) return;
    const note = this.#read(resource);
    while (note !== null && startTimeOf(note.pid) === note.startedAt && !signal.aborted) {
      if (bootNow() >= note.until) killGroup(note.pid);
      await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS));
    }
    if (signal.aborted) return;
    this.#settled.add(resource);
    this.forget(resource);
  }

  #read(resource: ResourceId): Note | null {
    const text = readTextSync(this.#pathOf(resource));
    if (!text.ok) return null;
    const [pid = "", startedAt = "", until = ""] = text.value.trim().split(" ");
    return { pid: Number(pid), startedAt, until: instant(Number(until)) };
  }

  #pathOf(resource: ResourceId): string {
    return `${this.directory}/${resource}.agent`;
  }
}
