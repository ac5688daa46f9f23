/**
 * Keeps the facts of a local MariaDB or MySQL server up to date.
 *
 * Invariant: once the engine knows that the address is gone, `final` is absent, or comes from a query
 * that began after the removal.
 */
import { runProgram } from "../../host/process/program.ts";
import { PeriodicTask } from "../../host/system/periodic_task.ts";
import { awaitWithTimeout } from "../../host/system/time_limit.ts";
import type { DatabaseReport, MariadbServer, Millis } from "../../model/mod.ts";
import { QUERIES, readStatus, type Status } from "./mariadb_status.ts";
import { ENV, TIMEOUT } from "./probe.ts";

const INTERVAL: Millis = 1000;

/** A node that shuts down needs the position before it exits, but a hung server must not delay it. */
const FINAL_WITHIN: Millis = 1000;

export class MariadbWatch {
  facts: DatabaseReport = { isPending: true };
  readonly #task = new PeriodicTask(
    () => this.#sample().then(() => INTERVAL),
    "the probe of a database",
    () => this.#publish(this.#unanswered("ERROR 1: internal error")),
  );
  #last: Status | null = null;
  #dialect = 0;
  /** Only the latest query counts. */
  #queries = 0;

  constructor(readonly client: string, private readonly onChange: () => void) {
    this.#task.runAfter(0);
  }

  close(): void {
    this.#queries++;
    this.#task.close();
  }

  /** Call this after an operation that may have removed the address, before its result is reported. */
  async noteRemoval(): Promise<void> {
    const { mariadb } = this.facts;
    // A server that hangs would delay its failover by another timeout.
    const isPending = mariadb?.state !== "silent";
    this.#publish({ isPending, mariadb: mariadb && { ...mariadb, final: undefined } });
    this.#task.runAfter(INTERVAL);
    // The periodic sample reports such an error.
    await awaitWithTimeout(FINAL_WITHIN, this.#sample().catch(() => {}));
  }

  async #sample(): Promise<void> {
    const query = ++this.#queries;
    const output = await this.#query();
    if (query !== this.#queries) return;
    const status = readStatus(output, this.#last);
    if (status === null) return this.#publish(this.#unanswered(output));
    this.#last = status;
    const { uptime: _, ...server } = status;
    const isBroken = status.channels.some((one) => one.link === "stopped" || !one.isApplying);
    this.#publish({
      ...isBroken && { isBroken },
      mariadb: { ...server, final: this.facts.mariadb?.final ?? server.written },
    });
  }

  async #query(): Promise<string> {
    for (let tried = 1;; tried++) {
      const args = ["-c", `${this.client} -Ee "$0"`, QUERIES[this.#dialect]!];
      const outcome = await runProgram(
        { programs: ["/bin/sh"], args, env: { ...ENV, PATH: `/usr/local/bin:${ENV.PATH}` } },
        { timeout: TIMEOUT, keptBytes: 65_536 },
      );
      const output = outcome.kind === "exited" ? outcome.output : "";
      if (!/^ERROR 1064 /m.test(output) || tried === QUERIES.length) return output;
      this.#dialect = (this.#dialect + 1) % QUERIES.length;
    }
  }

  /** Errors below 2000 come from a live server, except 1053, which announces its shutdown. */
  #unanswered(output: string): DatabaseReport {
    const [problem] = /^ERROR (1(?!053)|.*: 1040 ).*|.*not found$/m.exec(output) ?? [];
    const mariadb: MariadbServer = {
      ...this.facts.mariadb,
      state: problem === undefined ? "silent" : "refusing",
      channels: undefined,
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
