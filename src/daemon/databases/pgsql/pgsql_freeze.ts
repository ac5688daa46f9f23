/**
 * Keeps a frozen PostgreSQL server from delaying its own replacement.
 *
 * The agent waits for such a server until the notification, the demotion and the stop have each
 * timed out. Shorter timeouts would also hit a busy server, or a long shutdown checkpoint. A process
 * is *frozen* if the kernel has not scheduled it for some time, and it is not waiting for a
 * processor. Each inspection signals the postmaster, so a healthy one is never idle for that long.
 *
 * Invariant: hb kills only a server that has failed, must stop, and is frozen in all its processes.
 */
import type { RawAgentRunResult } from "../../../engine/executor/mod.ts";
import { bootNow } from "../../../host/system/clock.ts";
import { type AgentAction, type Instant, type Millis, millisBetween } from "../../../model/mod.ts";
import type { RunAgent } from "../../agent/run_agent.ts";
import { inspectDuring, type ProcessTask } from "./pgsql_processes.ts";
import { numberIn } from "../probe.ts";

const FROZEN_AFTER: Millis = 10_000;

export interface FreezeHost {
  readonly visit: (task: ProcessTask) => Promise<string>;
  readonly hasFailed: () => boolean;
  readonly mayFence: () => boolean;
  readonly warn: (consequence: string) => void;
}

/** `pause` is the time between two inspections. */
interface Clock {
  readonly now: () => Instant;
  readonly pause?: Millis;
}

export class PgsqlFreeze {
  /** The context switches. They outlast an operation, so the wait of a monitor counts. */
  readonly #switches = new Map<string, { readonly count?: number; readonly since: Instant }>();

  constructor(
    private readonly host: FreezeHost,
    private readonly clock: Clock = { now: bootNow },
  ) {}

  around(action: AgentAction, run: RunAgent, outer?: AbortSignal): Promise<RawAgentRunResult> {
    const { visit, hasFailed, mayFence, warn } = this.host;
    const patience = new AbortController();
    outer?.addEventListener("abort", () => patience.abort());
    const giveUp = (consequence: string): void => {
      warn(consequence);
      patience.abort();
    };
    const stops = action === "demote" || action === "stop";
    // Frequent inspections would slow the monitor of an overloaded host further.
    const pause = action === "monitor" || action === "probe" ? FROZEN_AFTER : this.clock.pause;
    let sent: "CONT" | "KILL" | undefined;
    return inspectDuring(run({ signal: patience.signal }), async () => {
      // A suspended server can still shut down cleanly, and send its last WAL.
      if (stops && sent === undefined) await visit(sent = "CONT");
      const output = await visit("activity");
      const [isDeaf, isFrozen] = ["postmaster", "all"].map((name) => this.#isStill(name, output));
      // The monitor cannot run before the notification has ended.
      if (action === "notify" && isDeaf) return giveUp("hb abandons a notification");
      if (!stops || !isFrozen || !hasFailed()) return;
      if (sent !== "KILL") {
        warn("hb kills its processes");
        await visit(sent = "KILL");
      } else if (mayFence()) giveUp(`it has survived SIGKILL, so its ${action} operation fails`);
    }, pause);
  }

  #isStill(name: string, output: string): boolean {
    const [count, last] = [numberIn(output, name), this.#switches.get(name)];
    const since = count !== undefined && count === last?.count ? last.since : this.clock.now();
    this.#switches.set(name, { count, since });
    return millisBetween(since, this.clock.now()) >= FROZEN_AFTER;
  }
}
