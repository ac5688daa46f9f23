/** Keeps the facts of one local database up to date. */
import { OCF, type RawAgentRunResult } from "../../engine/executor/mod.ts";
import { bootNow } from "../../host/system/clock.ts";
import { PeriodicTask } from "../../host/system/periodic_task.ts";
import {
  type AgentAction,
  type DatabaseReport,
  type Instant,
  type Millis,
  millisBetween,
  UNKNOWN_COPY,
} from "../../model/mod.ts";
import type { Params, Probe } from "./probe.ts";

/** A replica finds a new primary within this time. */
const RELINK: Millis = 20_000;
/** A query may hold up PostgreSQL's replay for 30 s. A link that drops packets stays up for 60 s. */
const STALL: Millis = 35_000;

export interface WatchHost {
  readonly params: () => Params;
  readonly primary: () => DatabaseReport | undefined;
  readonly onChange: () => void;
}

export class DatabaseWatch {
  facts: DatabaseReport = { isPending: true };
  readonly #task = new PeriodicTask(
    () => this.#enqueue(),
    "the probe of a database",
    () => this.#publish({ problem: "internal error", copy: UNKNOWN_COPY, stored: UNKNOWN_COPY }),
  );
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;
  #isStarting = false;
  /** The agent's successes since the probe's last. They tell a broken probe from a failed server. */
  #agentPasses = 0;
  #healthyAt: Instant = bootNow();
  #advancedAt: Instant = bootNow();

  constructor(private readonly probe: Probe, private readonly host: WatchHost) {
    this.#task.runAfter(0);
  }

  close(): void {
    this.#isClosed = true;
    this.#task.close();
  }

  /** Runs an operation of the agent. Any may change the replication, so a sample follows. */
  async during(
    action: AgentAction,
    run: () => Promise<RawAgentRunResult>,
  ): Promise<RawAgentRunResult> {
    // A start suspends the probe, because Redis's agent adds the number of clients to its score.
    if (action === "start") {
      if (this.facts.isPending) await this.refresh();
      this.#isStarting = true;
      this.#publish(this.probe.noteStart());
    }
    const outcome = await run();
    this.#isStarting = false;
    const asksServer = ["monitor", "probe", "start", "promote"].includes(action);
    const status = outcome.kind === "exited" ? outcome.status : null;
    if (asksServer && (status === OCF.success || status === OCF.promoted)) this.#agentPasses++;
    this.#task.runAfter(0);
    return outcome;
  }

  async refresh(): Promise<DatabaseReport> {
    this.#task.runAfter(Infinity);
    // The periodic sample reports such an error.
    this.#task.runAfter(await this.#enqueue().catch(() => 0));
    return this.facts;
  }

  /** A probe compares each sample with the last, so two must not overlap. */
  #enqueue(): Promise<Millis> {
    const next = this.#queue.then(() => this.#poll());
    this.#queue = next.catch(() => {});
    return next;
  }

  async #poll(): Promise<Millis> {
    if (this.#isStarting) return RELINK;
    const passes = this.#agentPasses;
    const { facts, failure, pause } = await this.probe.sample(this.host.params());
    if (this.#isClosed || this.#isStarting) return pause;
    if (failure === undefined) this.#agentPasses = 0;
    this.#publish({
      ...facts,
      ...this.#isBroken(facts, bootNow()) && { isBroken: true },
      // The server may have failed just after the first success.
      ...failure !== undefined && passes >= 2 &&
        { problem: failure.replaceAll(/\s+/g, " ").slice(0, 200) },
    });
    return pause;
  }

  #isBroken(
    { isPrimary, isLinked, isPaused, position = 0 }: DatabaseReport,
    now: Instant,
  ): boolean {
    const isStill = isPrimary === false && position === this.facts.position;
    const isStuck = isLinked === false || isPaused;
    const primary = isStill || isStuck ? this.host.primary() : undefined;
    if (!isStuck || primary === undefined) this.#healthyAt = now;
    if (!isStill || position >= (primary?.position ?? 0)) this.#advancedAt = now;
    return millisBetween(this.#healthyAt, now) > RELINK ||
      millisBetween(this.#advancedAt, now) > STALL;
  }

  #publish(facts: DatabaseReport): void {
    const text = JSON.stringify(facts);
    if (text === JSON.stringify(this.facts)) return;
    this.facts = JSON.parse(text);
    this.host.onChange();
  }
}
