/** Asks PostgreSQL for its facts, and connects as `ocf:heartbeat:pgsql` does. */
import { EXIT_NO_SUCH_USER } from "../../../host/process/as_user.ts";
import { describeProgramFailure } from "../../../host/process/program.ts";
import {
  type DataCopy,
  EMPTY_COPY,
  lockFileOf,
  type Millis,
  PGSQL_PROBE_INTERVAL,
  type PgsqlReport,
  pgsqlServerOf,
  repModeFileOf,
  unarchivedWalOf,
  UNKNOWN_COPY,
} from "../../../model/mod.ts";
import { numberIn, type Params, type Probe, runAs, type Sample, valuesIn } from "../probe.ts";
import { pgsqlCopyIn } from "./pgsql_copy.ts";
import { PgsqlServer } from "./pgsql_server.ts";
import { psqlCommandOf, psqlEnvOf } from "./psql.ts";
import { settingsIn } from "./pgsql_settings.ts";
import COPY from "./pgsql_copy.sh" with { type: "text" };
import SCRIPT from "./pgsql_probe.sh" with { type: "text" };

/** The interval while a failover waits for the proof that a standby has caught up. */
const EAGER: Millis = 500;

export class PgsqlProbe implements Probe {
  /** hb has just restarted a live server in place, so nothing has replaced its files. */
  hasSameFiles: boolean = false;
  /** The position at which each WAL sender, by process ID, was first seen to be synchronous. */
  #targets = new Map<string, number>();
  #copy: DataCopy = UNKNOWN_COPY;
  /** The start of the server that was last seen as a primary or a linked standby. */
  #liveStart: number | undefined;

  noteStart(): PgsqlReport {
    this.#liveStart = undefined;
    return { copy: this.#copy };
  }

  async sample(params: Params): Promise<Sample> {
    const { owner, bin, data } = pgsqlServerOf(params);
    const outcome = await runAs(owner, COPY + SCRIPT, [
      data,
      lockFileOf(params),
      unarchivedWalOf(params),
      repModeFileOf(params),
      bin,
      ...psqlCommandOf(params),
    ], psqlEnvOf(params));
    const output = outcome.kind === "notSpawned" ? "" : outcome.output;
    const failure = describeProgramFailure(outcome, "timed out")
      ?.replaceAll(/\b\w+:[\w/+=.-]+(\n|$)/g, "");
    // A node that only votes may lack PostgreSQL.
    const isInstalled = outcome.kind !== "exited" || outcome.status !== EXIT_NO_SUCH_USER;
    this.#copy = isInstalled ? pgsqlCopyIn(output) : EMPTY_COPY;
    const answer = failure !== undefined && outcome.kind === "exited" && has(output, "running")
      ? await new PgsqlServer(params).ask()
      : null;
    return this.read(params, output, failure, answer?.refusal === "full");
  }

  read(params: Params, output: string, failure?: string, isFull = false): Sample {
    const files = { ...filesIn(output, params), copy: this.#copy, isLive: this.#isLive(output) };
    const [position, pause] = [numberIn(output, "position"), PGSQL_PROBE_INTERVAL];
    if (failure !== undefined || position === undefined) {
      this.#targets.clear();
      return isFull
        ? { facts: { ...files, isFull: true }, pause }
        : { facts: files, failure: failure ?? "the answer has no WAL position", pause };
    }
    const isPrimary = has(output, "primary");
    const facts = { ...files, ...settingsIn(output, params, isPrimary), isPrimary, position };
    const standbys = standbysIn(output);
    const synchronized = this.#synchronized(standbys, position);
    if (!isPrimary) {
      const [isLinked, isPaused] = [has(output, "linked"), has(output, "paused")];
      return { facts: { ...facts, isLinked, isPaused }, pause };
    }
    const nodes = params["node_list"]?.toLowerCase().split(/\s+/) ?? [];
    const isAwaited = params["rep_mode"] === "sync" && synchronized.length === 0 &&
      standbys.some(({ name }) => nodes.includes(name));
    return {
      facts: { ...facts, synchronized, ...has(output, "waiting") && { isWaiting: true } },
      pause: isAwaited ? EAGER : pause,
    };
  }

  /** A sample that fails early shows no start, and so no restart either. */
  #isLive(output: string): boolean {
    const start = numberIn(output, "started") ?? this.#liveStart;
    if (this.hasSameFiles || has(output, "primary") || has(output, "linked")) {
      this.#liveStart = start;
    }
    return start !== undefined && start === this.#liveStart;
  }

  #synchronized(standbys: readonly Standby[], position: number): string[] {
    const synchronous = standbys.filter(({ mode }) => mode === "sync")
      .map((one) => ({ ...one, target: this.#targets.get(one.pid) ?? position }));
    this.#targets = new Map(synchronous.map(({ pid, target }) => [pid, target]));
    return synchronous.filter(({ flushed, target }) => flushed >= target)
      .map(({ name }) => name.toLowerCase());
  }
}

interface Standby {
  readonly pid: string;
  readonly mode: string;
  readonly flushed: number;
  readonly name: string;
}

const has = (output: string, name: string): boolean => valuesIn(output, name).includes("true");

const standbysIn = (output: string): readonly Standby[] =>
  valuesIn(output, "standby").map((line) => {
    const [pid = "", mode = "", flushed, name = ""] = line.split(" ");
    return { pid, mode, flushed: Number(flushed), name };
  });

const filesIn = (output: string, params: Params): PgsqlReport => ({
  startedAt: numberIn(output, "started"),
  awaited: valuesIn(output, "awaited")[0]?.toLowerCase().slice(0, 255),
  checkpoint: valuesIn(output, "checkpoint").toReversed().join(" ").slice(0, 40) || undefined,
  ...valuesIn(output, "locked").length > 0 && { isLocked: has(output, "locked") },
  ...has(output, "unarchived") && { unarchived: unarchivedWalOf(params) },
});
