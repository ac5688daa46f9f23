/**
 * `hb rejoin`: turns a former PostgreSQL primary into a standby.
 *
 * hb retries a failed replica, and even a start that the agent refuses writes to the data
 * directory. A ban therefore covers the work. It has its own ID, so other bans are unaffected.
 */
import process from "node:process";
import { refuse, type Result, shellCommand, shellProgram } from "../../base/mod.ts";
import type { RootShell } from "../../host/mod.ts";
import {
  formatMillis,
  type Millis,
  rejoinBanId,
  rejoinMutexOf,
  type ResourceConfig,
} from "../../model/mod.ts";
import type { Command, ParsedArgs } from "../command.ts";
import { fetchActiveConfig } from "../config_file.ts";
import { parseTimeoutOption } from "../control/await_effect.ts";
import {
  CONTROL_SOCKET_OPTION,
  controlSocketPath,
  fetchDaemonStatus,
  postToDaemon,
  printCommandFailure,
} from "../daemon_client.ts";
import { ExitCode } from "../exit_code.ts";
import type { CliIo } from "../io.ts";
import { DataDirectory } from "./data_directory.ts";
import HOLD_MUTEX from "./hold_mutex.sh" with { type: "text" };
import { findLocalReplica, type LocalReplica } from "./local_replica.ts";

const POLL: Millis = 500;
const DEFAULT_TIMEOUT = "5m";

export const rejoinCommand: Command = {
  name: "rejoin",
  operands: "RESOURCE",
  summary: "Make a former PostgreSQL primary a standby",
  details:
    "Run this command as root on that node, while another is the primary. hb runs pg_rewind\n" +
    "and waits for replication. Transactions that the primary lacks are discarded, and their\n" +
    "WAL is kept beside the agent's lock file. If this node may have the only copy of\n" +
    "acknowledged commits, you must add --base-backup or --discard-commits.",
  examples: [{ args: "postgresql", purpose: "Rejoin this node after a failover" }],
  options: [
    { name: "base-backup", help: "Copy the whole database, and keep the old data directory" },
    { name: "discard-commits", help: "Rewind even if that may destroy acknowledged commits" },
    {
      name: "timeout",
      value: "TIME",
      help: `Limit each wait, but not the copy (default: ${DEFAULT_TIMEOUT})`,
    },
    CONTROL_SOCKET_OPTION,
  ],
  run: async (given, io) => {
    const [name = ""] = given.operands;
    const timeout = parseTimeoutOption(given, io, DEFAULT_TIMEOUT);
    if (timeout === null) return ExitCode.usage;
    const config = await fetchActiveConfig(given, io);
    if (!config.ok) return printCommandFailure(config.problem, io);
    const problem = config.value === null
      ? "this version of hb cannot read the daemon's configuration"
      : await new Rejoin(name, config.value.resources, timeout, given, io).run();
    if (problem === null) return ExitCode.done;
    io.printError(`Cannot rejoin ${name}: ${problem}`.split("\n"));
    return ExitCode.couldNot;
  },
};

/** The reason why a step failed, or null if it succeeded. */
type Problem = Promise<string | null>;

async function exclusively(shell: RootShell, mutex: string, work: () => Problem): Problem {
  const holder = await shell.run(
    shellCommand(["sh", "-c", shellProgram(HOLD_MUTEX), mutex, String(process.pid)]),
  );
  if (holder.status !== 0) return holder.stderr.trim();
  const problem = await work();
  await shell.run(shellCommand(["kill", holder.stdout.trim()]));
  return problem;
}

class Rejoin {
  constructor(
    private readonly name: string,
    private readonly resources: readonly ResourceConfig[],
    private readonly timeout: Millis,
    private readonly given: ParsedArgs,
    private readonly io: CliIo,
  ) {}

  async run(): Problem {
    const found = await this.#find();
    if (!found.ok) return found.problem;
    const { here: { node }, primary, replicates, resource, whyUnfit } = found.value;
    if (replicates) {
      this.io.print(`${this.name} on ${node} already replicates from ${primary}`);
      return whyUnfit;
    }
    const shell = await this.io.openRootShell(null);
    if (!shell.ok) return shell.problem;
    const tool = this.given.flags.has("base-backup") ? "pg_basebackup" : "pg_rewind";
    const data = new DataDirectory(shell.value, resource.params, tool);
    const problem = await exclusively(
      shell.value,
      rejoinMutexOf(controlSocketPath(this.given, this.io), resource.id),
      async () => await this.#prepare(data) ?? await this.#underBan(found.value, data),
    );
    await shell.value.close();
    return problem ?? await this.#awaitReplication();
  }

  /** Applies all refusals to the current status, because the roles can change at any time. */
  async #find(): Promise<Result<LocalReplica, string>> {
    const status = await fetchDaemonStatus(this.given, this.io);
    if (!status.ok) return refuse(status.problem.text);
    const found = findLocalReplica(this.name, this.resources, status.value);
    const { flags } = this.given;
    if (!found.ok || flags.has("base-backup") || flags.has("discard-commits")) return found;
    const { here: { node }, primary, replicates, whyNewer } = found.value;
    return whyNewer === null || replicates ? found : refuse(
      `${node} may have acknowledged commits that ${primary} lacks, because ${whyNewer}\n` +
        `To rejoin and keep the old data directory, run: hb rejoin ${this.name} --base-backup`,
    );
  }

  async #prepare(data: DataDirectory): Problem {
    const checked = await data.check();
    if (!checked.ok) return checked.problem;
    if (data.tool !== "pg_rewind") return null;
    for await (const round of this.#rounds(4 * POLL)) {
      const done = await data.requestCheckpoint();
      if (!done.ok) return done.problem;
      if (done.value) return null;
      if (round === 0) this.io.print("Waiting for a checkpoint, or run CHECKPOINT on the primary");
    }
    return "the primary has not finished a checkpoint since its promotion; run CHECKPOINT there";
  }

  async #underBan({ clone, here: { node } }: LocalReplica, data: DataDirectory): Problem {
    const ban = { resource: clone, id: rejoinBanId(clone, node) };
    const refusal = await this.#post("ban", { ...ban, nodes: [node] });
    if (refusal !== null) return refusal;
    const problem = await this.#resynchronize(data) ??
      await this.#post("cleanup", { resource: clone, node }) ?? await this.#post("clear", ban);
    return problem && `${problem}\n${clone} stays banned from ${node} until hb rejoin succeeds, ` +
        `or you run: hb clear ${clone} --id ${ban.id}`;
  }

  async #resynchronize(data: DataDirectory): Problem {
    const stopped = await this.#await(
      ({ here }) => here.state === "stopped" && here.busy === null,
      "it has not stopped on this node",
    );
    if (!stopped.ok) return stopped.problem;
    this.io.print(`Running ${data.tool} from ${stopped.value.primary}`);
    // A verified standby has every acknowledged commit, so no client knows of the others.
    const done = await data.resynchronize(
      stopped.value.isVerified || this.given.flags.has("discard-commits"),
      stopped.value.isIncluded,
    );
    if (!done.ok) return done.problem;
    this.io.print(done.value.split("\n"));
    return null;
  }

  async #awaitReplication(): Problem {
    const found = await this.#await(
      ({ replicates }) => replicates,
      "it does not replicate yet. Check hb status and PostgreSQL's log. If the primary has " +
        "removed the WAL that this node needs, use --base-backup",
    );
    if (!found.ok) return found.problem;
    this.io.print(
      `${this.name} on ${found.value.here.node} replicates from ${found.value.primary}`,
    );
    return found.value.whyUnfit;
  }

  async #await(
    isDone: (replica: LocalReplica) => boolean,
    otherwise: string,
  ): Promise<Result<LocalReplica, string>> {
    for await (const _ of this.#rounds(POLL)) {
      const found = await this.#find();
      if (!found.ok || isDone(found.value)) return found;
    }
    return refuse(`after ${formatMillis(this.timeout)}, ${otherwise}`);
  }

  async *#rounds(pause: Millis): AsyncGenerator<number> {
    const end = this.io.now() + this.timeout;
    for (let round = 0; round === 0 || this.io.now() < end; round++) {
      yield round;
      await this.io.pause(pause);
    }
  }

  async #post(verb: string, body: unknown): Problem {
    const { name, given, io } = this;
    const answer = await postToDaemon(`${verb} ${name}`, `/control/${verb}`, body, given, io);
    return answer.ok ? null : answer.problem.text;
  }
}
