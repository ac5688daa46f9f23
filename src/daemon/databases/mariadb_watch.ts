/**
 * Keeps the facts of a local MariaDB or MySQL server up to date.
 *
 * Invariant: once the engine knows that the address is gone, `final` is absent, or comes from a query
 * that began after the removal, and after the last statement of the sessions that it has cut.
 */
import { runProgram } from "../../host/process/program.ts";
import { bootNow } from "../../host/system/clock.ts";
import { PeriodicTask } from "../../host/system/periodic_task.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import {
  channelFrom,
  type DatabaseReport,
  type MariadbServer,
  type Millis,
  type NodeName,
} from "../../model/mod.ts";
import { findOmitted } from "./mariadb_filters.ts";
import { type Answer, endSessions, findOrphans, type Shell } from "./mariadb_orphans.ts";
import {
  DIALECTS,
  queryFor,
  readStatus,
  sessionIn,
  type Status,
  stuckQueryFor,
} from "./mariadb_status.ts";
import { ENV, sleep, TIMEOUT } from "./probe.ts";

const INTERVAL: Millis = 1000;
const WHILE_COMMITTING: Millis = 200;

/** A node that shuts down needs the position before it exits, but a hung server must not delay it. */
const FINAL_WITHIN: Millis = 1000;

/** A list of all 65,535 ports must fit. */
const MAX_OUTPUT = 2 ** 20;

export class MariadbWatch {
  facts: DatabaseReport = { isPending: true };
  readonly #task = new PeriodicTask(
    () => this.#sample().then(() => this.#pause),
    "the probe of a database",
    () => this.#publish(this.#unanswered("ERROR 1: internal error")),
  );
  #last: Status | null = null;
  #dialect = 0;
  #isClosed = false;
  /** Only the latest query counts. */
  #queries = 0;
  /** The addresses of the last removal, until their orphans are known. */
  #removed: readonly string[] | null = [];
  #orphans: readonly number[] = [];
  /** The orphans of a known removal that are still to be ended. */
  #cut: readonly number[] = [];
  #search: Promise<string | null> | null = null;
  /** A query that has timed out, as on a full disk. Its session stays, and so would each new one. */
  #stuck: number | undefined;

  constructor(
    readonly client: string,
    private readonly peers: () => ReadonlyMap<NodeName, MariadbServer | undefined>,
    private readonly onChange: () => void,
    private readonly timeout: Millis = TIMEOUT,
  ) {
    this.#task.runAfter(0);
  }

  close(): void {
    this.#isClosed = true;
    this.#queries++;
    this.#task.close();
  }

  /**
   * Call this after an operation that may have removed the address, before its result is reported.
   * @param removed the IP addresses, if the operation was their stop.
   */
  async noteRemoval(removed: readonly string[] = []): Promise<void> {
    const { mariadb } = this.facts;
    // A server that hangs would delay its failover by another timeout.
    const isPending = mariadb?.state !== "silent";
    this.#publish({ isPending, mariadb: mariadb && { ...mariadb, final: undefined } });
    [this.#removed, this.#search] = [[...this.#removed ?? [], ...removed], null];
    this.#task.runAfter(FINAL_WITHIN);
    // The periodic sample reports such an error.
    await awaitWithTimeout(FINAL_WITHIN, this.#awaitFinal().catch(() => {}));
  }

  async #awaitFinal(): Promise<void> {
    const end = bootNow() + FINAL_WITHIN;
    await this.#sample();
    while (this.facts.mariadb?.isCommitting && bootNow() + WHILE_COMMITTING < end) {
      await sleep(WHILE_COMMITTING / 2);
      if (!this.#isClosed) await this.#sample();
    }
  }

  /** Returns the output of a failure, or null. */
  async #findOrphans(removed: readonly string[]): Promise<string | null> {
    const found = await findOrphans(this.client, removed, this.#shell);
    if (typeof found === "string") return found;
    if (removed !== this.#removed) return null;
    [this.#removed, this.#orphans] = [null, found.suspected];
    this.#cut = removed.length > 0 ? found.certain : [];
    return null;
  }

  async #endOrphans(): Promise<void> {
    const cut = this.#cut;
    if (cut.length === 0) return;
    if (await endSessions(this.client, cut, this.#shell) && cut === this.#cut) this.#cut = [];
  }

  get #pause(): Millis {
    return this.facts.mariadb?.isCommitting ? WHILE_COMMITTING : INTERVAL;
  }

  async #sample(): Promise<void> {
    const query = ++this.#queries;
    // A slow server's search outlasts a sample, so the samples share it.
    const search = this.#removed && (this.#search ??= this.#findOrphans(this.#removed));
    const failure = await search;
    if (search === this.#search) this.#search = null;
    if (query !== this.#queries) return;
    await this.#endOrphans();
    const output = failure ?? await this.#query();
    const status = readStatus(output, this.#last);
    const omitted = status ? await this.#findOmitted(status) : undefined;
    if (query !== this.#queries) return;
    // A server that restarts uses its session ids again.
    if (!status?.hasOrphans) this.#cut = [];
    if (status === null) return this.#publish(this.#unanswered(output));
    this.#last = status;
    const { uptime: _, needsWorkers: __, filters: ___, hasOrphans, ...server } = status;
    if (!hasOrphans) this.#orphans = [];
    const final = this.facts.mariadb?.final;
    const isCommitting = final === undefined && server.written !== undefined && hasOrphans;
    const isBroken = status.channels.some((one) => one.link === "stopped" || !one.isApplying);
    this.#publish({
      ...isBroken && { isBroken },
      mariadb: {
        ...server,
        omitted,
        ...isCommitting ? { isCommitting } : { final: final ?? server.written },
      },
    });
  }

  /** A failed query leaves the last result. */
  async #findOmitted({ serverId, filters }: Status): Promise<MariadbServer["omitted"]> {
    const byNode = [...this.peers()].map(([node, peer]) =>
      [node, [...filters, ...channelFrom(serverId, peer)?.filters ?? []]] as const
    );
    const found = await findOmitted(this.client, new Map(byNode), this.#shell);
    if (found === null) return this.facts.mariadb?.omitted;
    return found.size > 0 ? Object.fromEntries(found) : undefined;
  }

  async #query(): Promise<string> {
    if (this.#stuck !== undefined) {
      const { output, hasEnded } = await this.#run(stuckQueryFor(this.#stuck));
      if (!hasEnded || /^(Session: |ERROR )/m.test(output)) return output;
      this.#stuck = undefined;
    }
    for (let tried = 1;; tried++) {
      const { output, hasEnded } = await this.#run(
        queryFor(this.#dialect, this.#orphans, this.#last),
      );
      if (!hasEnded) this.#stuck = sessionIn(output);
      if (!/^ERROR 1064 /m.test(output) || tried === DIALECTS.length) return output;
      this.#dialect = (this.#dialect + 1) % DIALECTS.length;
    }
  }

  #run(query: string): Promise<Answer> {
    return this.#shell(`${this.client} --unbuffered -Ee "$0"`, query);
  }

  readonly #shell: Shell = async (script, operand) => {
    const args = ["-c", script, operand];
    const outcome = await runProgram(
      { programs: ["/bin/sh"], args, env: { ...ENV, PATH: `/usr/local/bin:${ENV.PATH}` } },
      { timeout: this.timeout, keptBytes: MAX_OUTPUT },
    );
    return {
      output: "output" in outcome ? outcome.output : "",
      hasEnded: outcome.kind === "exited",
      isGood: outcome.kind === "exited" && outcome.status === 0,
    };
  };

  /** The client has the errors 2000 to 2999 and 5000 to 5999, and 1053 announces a shutdown. */
  #unanswered(output: string): DatabaseReport {
    const isStuck = this.#stuck !== undefined && sessionIn(output) === this.#stuck;
    const [problem] = isStuck
      ? ["the query for its status hangs, as it does if the binary log's disk is full"]
      : /^ERROR ((?!1053|[25]\d{3}\b)\d|.*: 1040 ).*|.*not found$/m.exec(output) ?? [];
    const mariadb: MariadbServer = {
      ...this.facts.mariadb,
      state: problem === undefined ? "silent" : "refusing",
      channels: undefined,
      isCommitting: problem === undefined ? undefined : this.facts.mariadb?.isCommitting,
    };
    return { mariadb, problem: problem?.slice(0, 200) };
  }

  #publish(facts: DatabaseReport): void {
    const text = JSON.stringify(facts);
    if (text === JSON.stringify(this.facts)) return;
    this.facts = JSON.parse(text);
    this.onChange();
  }
}
