/** A PostgreSQL client on the gateway that records each acknowledged commit. */
import { assertEquals } from "@std/assert";
import { until } from "../../../../src/cli/demo/lab/mod.ts";
import { VM_EVENTUAL_TIMEOUT_MS } from "./guest.ts";
import type { VmLab } from "./vm_lab.ts";

/** The line of pg_hba.conf that admits this client. */
export const PG_HBA_CLIENT_LINE = "host all postgres 192.168.1.254/32 trust";

export class PostgresqlClient {
  readonly #psql: string;
  readonly #log: string;

  constructor(private readonly lab: VmLab, address: string) {
    const options = "user=postgres sslmode=disable connect_timeout=20 tcp_user_timeout=20000";
    this.#psql = `psql -XqAt 'host=${address} ${options} keepalives_idle=5 keepalives_interval=5'`;
    this.#log = `${lab.room}/acknowledged`;
  }

  /** Repeats a statement until it returns a row. */
  async awaitRows(sql: string): Promise<string[]> {
    let last = { code: 1, output: "" };
    const hasRows = async () => {
      last = await this.lab.try(`${this.#psql} -v ON_ERROR_STOP=1`, sql);
      return last.code === 0 && last.output.trim() !== "";
    };
    await until(`rows from ${sql}`, VM_EVENTUAL_TIMEOUT_MS, hasRows, () => last.output, 3000);
    return last.output.trim().split("\n");
  }

  /**
   * Commits rows until the lab closes. Random keys ensure that no later row replaces a lost one.
   */
  async startWriting(): Promise<void> {
    await this.awaitRows("create table if not exists written (id uuid); select 1");
    const insert = "insert into written values (gen_random_uuid()) returning id \\watch 0.3";
    await this.lab.sh(`touch '${this.#log}'
      while sleep 2; do
        stdbuf -oL ${this.#psql} <<<'${insert}' || true
      done </dev/null >>'${this.#log}' 2>/dev/null &`);
    await this.awaitCommits();
  }

  async awaitCommits(): Promise<void> {
    const wanted = (await this.#acknowledged()).length + 20;
    const isReached = async () => (await this.#acknowledged()).length >= wanted;
    await until(
      `${wanted} commits are acknowledged`,
      VM_EVENTUAL_TIMEOUT_MS,
      isReached,
      () => "",
      1000,
    );
  }

  async assertNothingLost(): Promise<void> {
    const acknowledged = await this.#acknowledged();
    const stored = new Set(await this.awaitRows("select id from written"));
    assertEquals(acknowledged.filter((id) => !stored.has(id)), []);
    console.log(`Found all ${acknowledged.length} acknowledged commits.`);
  }

  async #acknowledged(): Promise<string[]> {
    return (await Deno.readTextFile(this.#log)).match(/^[\da-f-]{36}$/gm) ?? [];
  }
}
