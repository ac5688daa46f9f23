/** The timeouts of one real server that recovers, idles or hangs. It has only a Unix socket. */
import { assertEquals, assertMatch, fail } from "@std/assert";
import { AgentRunner, type RunAgent } from "../../../src/daemon/agent/run_agent.ts";
import { Databases } from "../../../src/daemon/databases/databases.ts";
import { PgsqlFreeze } from "../../../src/daemon/databases/pgsql/pgsql_freeze.ts";
import { visitProcesses } from "../../../src/daemon/databases/pgsql/pgsql_processes.ts";
import { awaitRecovery } from "../../../src/daemon/databases/pgsql/pgsql_recovery.ts";
import type { RawAgentRunResult } from "../../../src/engine/executor/mod.ts";
import { describeProgramFailure, runProgram } from "../../../src/host/process/program.ts";
import type { AgentAction } from "../../../src/model/mod.ts";
import { HOST, operation, resource } from "../../unit/engine/executor/agents.ts";
import { statusDocumentOf } from "../../unit/views/status/documents.ts";
import { POSTGRES_BIN_DIRECTORY as BIN } from "./bin_directory.ts";

const TIMEOUT = 15_000;

/** Leaves a standby in `data` that has 12 segments to replay. */
const CREATE = `initdb -N -A trust --wal-segsize 1 --no-locale
printf '%s\\n' "listen_addresses = ''" "unix_socket_directories = '$PWD'" fsync=off >>data/postgresql.conf
cp -a data primary
pg_ctl -D primary -l log start
seq 12 | sed 's/.*/create table t&(); select pg_switch_wal();/' | psql
pg_ctl -D primary -m immediate stop
cp primary/pg_wal/0* data/pg_wal/
touch data/standby.signal`;

/** The next start accepts no connection until it has repeated this replay. */
const REPLAY = "pg_ctl -l log start; until psql -c 'table t12'; do sleep 1; done; pg_ctl stop";

/** PostgreSQL asks the archive for each segment before it reads its own copy. */
const SLOW =
  `echo "restore_command = 'case %f in *.history) ;; *) sleep 2; esac; false'" >>data/postgresql.conf`;

const problemOf = (outcome: RawAgentRunResult): string | null =>
  describeProgramFailure(outcome, "timed out");

class Server {
  readonly directory = Deno.makeTempDirSync();
  readonly config = resource("ocf:heartbeat:pgsql", {
    pgdata: `${this.directory}/data`,
    pgctl: `${BIN}/pg_ctl`,
    psql: `${BIN}/psql`,
    socketdir: this.directory,
  });
  log = "";
  readonly warn = (text: string): void => void (this.log += text);

  program(script: string, timeout = TIMEOUT): RunAgent {
    const { directory } = this;
    return (limits) =>
      runProgram(
        {
          programs: ["/usr/sbin/runuser"],
          args: ["-u", "postgres", "--", "sh", "-ec", `cd ${directory}; ${script}`],
          env: { PATH: `${BIN}:/usr/bin`, PGDATA: `${directory}/data`, PGHOST: directory },
        },
        { timeout, ...limits },
      );
  }

  async shell(...lines: string[]): Promise<void> {
    assertEquals(problemOf(await this.program(lines.join("\n"), 240_000)()), null);
  }

  /** Runs the stock agent as the daemon does. */
  start(): Promise<string | null> {
    const { snapshot } = statusDocumentOf({});
    const databases = new Databases(HOST.node, {
      agents: HOST,
      config: () => fail("no clone is configured"),
      snapshot: () => snapshot,
      report() {},
      warn: this.warn,
    });
    const host = { ...HOST, stateDir: this.directory, tools: null };
    return new Promise((resolve) =>
      new AgentRunner(
        host,
        (_, end) => resolve(problemOf(end)),
        undefined,
        undefined,
        undefined,
        databases,
      )
        .run(operation(this.config, "start", { timeout: TIMEOUT }))
    );
  }

  async promote(delaysFailover: boolean): Promise<string | null> {
    await this.shell(SLOW, "pg_ctl -l log start");
    return problemOf(
      await awaitRecovery(
        operation(this.config, "promote", { timeout: TIMEOUT }),
        this.program("pg_ctl -t 600 promote"),
        { warn: this.warn, delaysFailover: () => delaysFailover },
      ),
    );
  }

  /** Runs an operation on a server whose monitor has failed. */
  async afterFailure(action: AgentAction, script: string): Promise<string | null> {
    const freeze = new PgsqlFreeze({
      visit: (task) => visitProcesses(this.config.params, task),
      hasFailed: () => true,
      mayFence: () => true,
      warn: this.warn,
    });
    return problemOf(await freeze.around(action, this.program(script, 90_000)));
  }
}

function onServer(name: string, play: (server: Server) => Promise<void>): void {
  Deno.test({ name, ignore: Deno.uid() !== 0 }, async () => {
    const server = new Server();
    await new Deno.Command("chown", { args: ["postgres", server.directory] }).output();
    try {
      await server.shell(CREATE);
      await play(server);
    } finally {
      await visitProcesses(server.config.params, "KILL");
      await Deno.remove(server.directory, { recursive: true });
    }
  });
}

onServer("a start outlasts its timeout while the recovery progresses", async (server) => {
  await server.shell(REPLAY, SLOW);
  assertEquals(await server.start(), null);
  assertMatch(server.log, /^Long database recovery: the start/);
  await server.shell("psql -c 'table t12'");
});

onServer("a start that waits for missing WAL times out", async (server) => {
  await server.shell(REPLAY, "rm data/pg_wal/$(ls data/pg_wal | tail -6 | head -1)");
  assertEquals(await server.start(), "timed out");
});

onServer("a promotion outlasts its timeout while it replays a backlog", async (server) => {
  assertEquals(await server.promote(false), null);
  assertMatch(server.log, /^Long database recovery: the promote/);
  await server.shell("psql -c 'insert into t12 default values'");
});

onServer("a recovery that delays a failover times out", async (server) => {
  assertEquals(await server.promote(true), "timed out");
});

onServer(
  "an idle server is left running, and a suspended one delays no operation",
  async (server) => {
    await server.shell("pg_ctl -l log start");
    assertEquals(await server.afterFailure("demote", "sleep 20; psql -c 'select 1'"), null);
    assertEquals(server.log, "");
    await server.shell("kill -STOP $(head -1 data/postmaster.pid)");
    assertEquals(await server.afterFailure("notify", "psql -c 'select 1'"), "timed out");
    assertEquals(await server.afterFailure("demote", "pg_ctl stop"), null);
    assertEquals(server.log, "hb abandons a notification");
  },
);
