/** Tests hb's own handling of a PostgreSQL server that the real agent starts, on a Unix socket. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { execFileSync } from "node:child_process";
import { type RunAgent, runAgentOperation } from "../../../src/daemon/agent/run_agent.ts";
import { runPgsqlLogin } from "../../../src/daemon/databases/pgsql/pgsql_login.ts";
import { awaitRecovery } from "../../../src/daemon/databases/pgsql/pgsql_recovery.ts";
import { restartPgsql } from "../../../src/daemon/databases/pgsql/pgsql_restart.ts";
import { PgsqlServer, refusalOf } from "../../../src/daemon/databases/pgsql/pgsql_server.ts";
import { runPgsql } from "../../../src/daemon/databases/pgsql/run_pgsql.ts";
import { sleep } from "../../../src/daemon/databases/probe.ts";
import {
  type AgentExecutionEnvironment,
  agentInvocationOf,
  createOneOffOperation,
  type ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import { runProgram } from "../../../src/host/process/program.ts";
import type { NodeName, ResourceConfig } from "../../../src/model/mod.ts";
import { eventually } from "../../support/eventually.ts";
import { POSTGRES_BIN_DIRECTORY as BIN } from "../postgresql/bin_directory.ts";
import { whyNoNamespaces } from "./namespaces.ts";
import { testInOwnProcess } from "../../support/own_process.ts";

const PASSWORD = "monitor-secret";
const AS_ROOT = { ignore: Deno.uid() !== 0 };

class Database implements Disposable {
  readonly home: string = Deno.makeTempDirSync({ dir: "/tmp" });
  readonly params: ResourceConfig["params"] = {
    pgdata: `${this.home}/data`,
    pgctl: `${BIN}/pg_ctl`,
    psql: `${BIN}/psql`,
    socketdir: `${this.home}/run`,
    ctl_opt: "--core-files",
    start_opt: "-c work_mem=5MB",
    monitor_user: "postgres",
    monitor_password: PASSWORD,
  };
  readonly warnings: string[] = [];
  readonly #agent = { class: "ocf", provider: "heartbeat", type: "pgsql" };
  readonly #start = createOneOffOperation(
    { id: "db", agent: this.#agent, params: this.params } as ResourceConfig,
    "start",
    60_000,
  );
  readonly #host: AgentExecutionEnvironment = {
    cluster: "test",
    node: "n1" as NodeName,
    stateDir: this.home,
    ocfRoot: "/usr/lib/ocf",
    initDir: this.home,
    heartbeatDir: this.home,
    tools: null,
    socket: null,
  };

  constructor() {
    Deno.chmodSync(this.home, 0o777);
    this.sh(`initdb -N -A trust data; mkdir run
      printf "listen_addresses=''\nunix_socket_directories='$PWD/run'\nfsync=off\n" >>data/postgresql.conf`);
  }

  sh(script: string): string {
    const args = ["-u", "postgres", "--", "sh", "-ec", `PATH=${BIN}:$PATH; ${script}`];
    return execFileSync("runuser", args, { cwd: this.home, encoding: "utf8" });
  }

  sql(text: string): string {
    return this.sh(`psql -XAtq -h $PWD/run -c "${text}"`).trim();
  }

  /** Returns the agent's exit status, or how else it ended. */
  async start(delay = 0): Promise<number | string> {
    const outcome = await awaitRecovery(this.#start, async (limits) => {
      await sleep(delay);
      return await runAgentOperation(this.#start, this.#host, limits);
    }, { delaysFailover: () => false, warn: (text) => this.warnings.push(text) });
    return outcome.kind === "exited" ? outcome.status : outcome.kind;
  }

  async stop(): Promise<number | string> {
    const stop = { ...this.#start, action: "stop" } as const;
    return await this.#guard(stop, (limits) => runAgentOperation(stop, this.#host, limits));
  }

  /** Without a cluster, the agent cannot replicate, so a notification of 3 s stands in for it. */
  async notify(type: string, operation: string): Promise<"finished" | "ended"> {
    const meta = { notify_type: type, notify_operation: operation };
    let isFinished = false;
    const status = await this.#guard({ ...this.#start, action: "notify", meta }, async (limits) => {
      const program = { programs: ["/bin/sleep"], args: ["3"], env: {} } as const;
      const outcome = await runProgram(program, { timeout: 60_000, ...limits });
      isFinished = outcome.kind === "exited" && outcome.status === 0;
      return outcome;
    });
    assertEquals(status, 0);
    return isFinished ? "finished" : "ended";
  }

  async #guard(operation: ResourceAgentOperation, run: RunAgent): Promise<number | string> {
    const outcome = await runPgsql(operation, run, {
      delaysFailover: () => false,
      warn: (text) => this.warnings.push(text),
    });
    return outcome.kind === "exited" ? outcome.status : outcome.kind;
  }

  restart(
    signal: AbortSignal = new AbortController().signal,
    more: Readonly<Record<string, string>> = {},
  ): Promise<string | null> {
    const agentEnv = { ...agentInvocationOf(this.#start, this.#host)!.env, ...more };
    return restartPgsql({ params: this.params, agentEnv }, (work) => work(signal));
  }

  /** What the postmaster has inherited, without the variables that only describe its callers. */
  inheritance(): readonly string[] {
    return this.sh(`cd /proc/$(head -n 1 data/postmaster.pid)
      tr '\\0' '\\n' <environ | grep -vE '^(HB_RUN|HA_LOGFACILITY|PG_GRANDPARENT_PID|SHLVL)=' | sort
      cat cmdline limits cgroup oom_score_adj; grep -E '^(Umask|Uid|Gid|Groups|Cap)' status`)
      .split("\n");
  }

  [Symbol.dispose](): void {
    this.sh("[ ! -e data/postmaster.pid ] || pg_ctl -D data -m immediate stop");
    Deno.removeSync(this.home, { recursive: true });
  }
}

Deno.test(
  "a restart gives the server what the agent does, except the password",
  AS_ROOT,
  async () => {
    using database = new Database();
    assertEquals(await database.start(), 0);
    const startedAt = (): string => database.sql("select pg_postmaster_start_time()");
    const [before, time] = [database.inheritance(), startedAt()];
    assertEquals(await database.restart(), null);
    assert(startedAt() !== time);
    assertEquals(database.inheritance(), before.filter((line) => !line.includes(PASSWORD)));
    const tracing = { OCF_RESKEY_trace_ra: "1", OCF_RESKEY_trace_dir: database.home };
    assertEquals(await database.restart(undefined, tracing), null);
  },
);

Deno.test("an aborted restart leaves no server without a PID file", AS_ROOT, async () => {
  using database = new Database();
  assertEquals(await database.start(), 0);
  const server = new PgsqlServer(database.params);
  // pg_ctl returns long before this server writes its PID file.
  database.sh(`printf '#!/bin/sh\n[ $1 = -V ] || { touch %s; sleep 1; }\nexec %s "$@"\n' \\
    $PWD/launched ${BIN}/postgres >slow; chmod +x slow`);
  Object.assign(database.params, { ctl_opt: `-p ${database.home}/slow` });
  const stop = new AbortController();
  const restart = database.restart(stop.signal);
  await eventually(() => database.sh("ls").includes("launched"));
  stop.abort();
  await restart;
  assertEquals(await server.find(), { isPrimary: true });

  await eventually(() => database.sh("pg_isready -h $PWD/run || true").includes("accepting"));
  database.sh("rm launched");
  assertEquals(await database.restart(stop.signal), "hb must stop it");
  assert(await server.stop(30_000));
  assert(!database.sh("ls").includes("launched"));
});

Deno.test("a start ends if its server has exited, but not before the launch", AS_ROOT, async () => {
  using database = new Database();
  assertEquals([await database.start(4500), database.warnings], [0, []]);
  database.sh(`pg_ctl -D data stop; echo "shared_preload_libraries=typo" >>data/postgresql.conf`);
  assertEquals(await database.start(), "timedOut");
  assertMatch(database.warnings.join(), /^Start failed: the server of db has exited/);
});

Deno.test("a refused login is a sign of life, but unusable files are not", AS_ROOT, async () => {
  using database = new Database();
  assertEquals(await database.start(), 0);
  const logIn = async (user: string, name: string): Promise<string> => {
    const result = await runPgsqlLogin(["0", "0", `${database.home}/run`, "5432", user, name]);
    return `${result} ${refusalOf(result)}`;
  };
  assertEquals(await logIn("postgres", "template1"), "ready null");
  assertEquals(await logIn("nobody", "template1"), "28000 login");
  assertEquals(await logIn("postgres", "template0"), "55000 login");
  assertEquals(await logIn("postgres", "shop"), "3D000 login");
  database.sql("create database shop");
  database.sh(`rm -r data/base/${database.sql("select max(oid) from pg_database")}`);
  assertEquals(await logIn("postgres", "shop"), "damaged undefined");
  database.sh("chmod a-w data/base/1/*");
  assertEquals(await logIn("postgres", "template1"), "42501 undefined");
  const server = new PgsqlServer(database.params);
  assertEquals(await server.find(), { isPrimary: true });
  assert(await server.stop(30_000));
  assertEquals(await server.find(), null);
});

Deno.test("post-demote ends early only if the server has died", AS_ROOT, async () => {
  using database = new Database();
  assertEquals(await database.start(), 0);
  assertEquals(await database.notify("post", "demote"), "finished");
  database.sh("pg_ctl -D data -m immediate stop");
  assertEquals(
    await Promise.all([database.notify("post", "demote"), database.notify("post", "promote")]),
    ["ended", "finished"],
  );
});

/** Registers a test that runs in a process with its own network namespace. */
function isolatedTest(name: string, run: () => Promise<void>): void {
  const ignore = AS_ROOT.ignore || whyNoNamespaces !== null;
  testInOwnProcess(import.meta, name, run, { ignore }, ["unshare", "--net"]);
}

isolatedTest("a shutdown waits only for the standbys whose address the host has", async () => {
  const ip = (words: string): unknown => execFileSync("ip", words.split(" "));
  const [kept, removed] = [["192.0.2.1", "2001:db8::1"], ["192.0.2.2", "2001:db8::2"]];
  ip("link set lo up");
  for (const address of [...kept, ...removed]) ip(`address add ${address} dev lo`);
  using database = new Database();
  database.sh(`echo "listen_addresses='*'" >>data/postgresql.conf
    echo "wal_sender_timeout=0" >>data/postgresql.conf
    echo "host replication all all trust" >>data/pg_hba.conf`);
  assertEquals(await database.start(), 0);
  const receivers = [...kept, ...removed].map((address) =>
    new Deno.Command(`${BIN}/pg_receivewal`, {
      args: [
        "-nw",
        "-h",
        address,
        "-U",
        "postgres",
        "-D",
        Deno.makeTempDirSync({ dir: database.home }),
      ],
      stderr: "null",
    }).spawn()
  );
  const senders = (): string[] =>
    database.sh(`ps -o args= --ppid $(head -n 1 data/postmaster.pid) |
      sed -n 's/.*walsender postgres \\(.*\\)(.* streaming.*/\\1/p' | sort`).trim().split("\n");
  try {
    await eventually(() => senders().length === 4);
    for (const receiver of receivers) receiver.kill("SIGSTOP");
    for (const address of removed) ip(`address flush dev lo to ${address}`);
    const stop = database.stop();
    await eventually(() => senders().length <= 2);
    await sleep(1500);
    assertEquals(senders(), kept);
    for (const receiver of receivers.slice(0, 2)) receiver.kill("SIGCONT");
    assertEquals(await stop, 0);
  } finally {
    for (const receiver of receivers) {
      try {
        receiver.kill("SIGKILL");
      } catch { /* It has exited with its server. */ }
    }
    await Promise.all(receivers.map(({ status }) => status));
  }
});
