/** Replaces the log lines of an event that affects many resources with one summary line. */
import type { Event, Millis } from "../../model/mod.ts";
import type { LogLevel } from "./line.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

/**
 * The key by which similar log lines are summarized. Lines with the same `topic` describe the same
 * kind of event for different resources.
 */
export interface LogLineTopicAndResource {
  readonly topic: string;
  readonly resource: string;
}

/**
 * The number of resources that get their own log line when an event affects many resources at once.
 * The remaining resources share one summary line.
 */
const IN_FULL = 10;
const WINDOW: Millis = 2000;
const NAMED = 3;

interface Burst {
  readonly level: LogLevel;
  readonly logged: Set<string>;
  readonly omitted: Set<string>;
  readonly timer: ReturnType<typeof setTimeout>;
}

export class SummarizingEventLog {
  readonly #bursts = new Map<string, Burst>();

  constructor(private readonly write: (level: LogLevel, text: string) => void) {}

  /**
   * Logs a line. If the same kind of event has just been logged for many other resources, the line
   * is demoted to debug level. A summary line counts the demoted lines later.
   */
  log(level: LogLevel, text: string, subject: LogLineTopicAndResource | null): void {
    if (subject === null || level === "debug") return this.write(level, text);
    const { topic, resource } = subject;
    const { logged, omitted } = this.#bursts.get(topic) ?? this.#begin(topic, level);
    const isInFull = logged.size < IN_FULL || logged.has(resource);
    (isInFull ? logged : omitted).add(resource);
    this.write(isInFull ? level : "debug", text);
  }

  /** Writes the pending summaries. */
  flush(): void {
    for (const [topic, burst] of this.#bursts) this.#end(topic, burst);
  }

  #begin(topic: string, level: LogLevel): Burst {
    const timer = setTimeout(() => this.#end(topic, burst), WINDOW);
    const burst: Burst = { level, logged: new Set(), omitted: new Set(), timer };
    this.#bursts.set(topic, burst);
    return burst;
  }

  #end(topic: string, { level, omitted, timer }: Burst): void {
    clearTimeout(timer);
    this.#bursts.delete(topic);
    const { size } = omitted;
    if (size === 0) return;
    const names = [...omitted.values().take(NAMED), ...size > NAMED ? ["..."] : []].join(", ");
    this.write(level, `${topic}: ${size} more ${size === 1 ? "resource" : "resources"} (${names})`);
  }
}

/**
 * Returns the key that groups an event's log line with similar lines into a summary. Returns null
 * if the event must always get its own line, as a failed operation does.
 */
export function logSummaryKeyOf(event: Event): LogLineTopicAndResource | null {
  switch (event.kind) {
    case "action":
      return { topic: `Scheduled ${event.action} on ${event.node}`, resource: event.resource };
    case "operation":
      return event.good
        ? { topic: `Result of ${event.action}: ${event.meaning}`, resource: event.resource }
        : null;
    case "failuresForgotten":
      return { topic: "Failures cleared", resource: event.resource };
    case "serves":
      return { topic: `Resource active on ${event.node}`, resource: event.unit };
    case "blocked":
      return { topic: `Resource blocked (${event.why})`, resource: event.unit };
    case "unblocked":
      return { topic: "Resource no longer blocked", resource: event.unit };
    case "severalHolders":
      return { topic: `Split brain detected, keeping ${event.kept}`, resource: event.unit };
    case "oneHolder":
      return { topic: `Split brain resolved, active on ${event.kept}`, resource: event.unit };
    default:
      return null;
  }
}
