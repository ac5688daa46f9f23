/** Guards the operations of a replicated `ocf:heartbeat:pgsql` instance. */
import {
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../../engine/executor/mod.ts";
import {
  dataStatusName,
  DISCONNECTED_MARK,
  findOutdatedReplica,
  isFencingEnabled,
  type NodeName,
  type ResourceId,
} from "../../../model/mod.ts";
import type { RunAgent } from "../../agent/run_agent.ts";
import { DatabaseWatch } from "../database_watch.ts";
import type { LocalDatabase, LocalHost } from "../local_database.ts";
import { PgsqlFreeze } from "./pgsql_freeze.ts";
import { PgsqlProbe } from "./pgsql_probe.ts";
import { visitProcesses } from "./pgsql_processes.ts";
import { releaseCommits } from "./pgsql_release.ts";
import { restartPgsql } from "./pgsql_restart.ts";
import { runPgsql } from "./run_pgsql.ts";

export class LocalPgsql implements LocalDatabase {
  readonly watch: DatabaseWatch;
  readonly #probe: PgsqlProbe = new PgsqlProbe();
  /** A stop has the parameters of its start, which the configuration may have replaced. */
  readonly #freezes = new WeakMap<object, PgsqlFreeze>();
  /** The agent must not see a server that hb restarts, so the two take turns. */
  #turn: Promise<unknown> = Promise.resolve();
  #restart: AbortController | null = null;

  constructor(
    private readonly id: ResourceId,
    private readonly host: LocalHost,
    private readonly restartServer: typeof restartPgsql = restartPgsql,
  ) {
    this.watch = new DatabaseWatch(this.#probe, host);
  }

  around(operation: ResourceAgentOperation, run: RunAgent): Promise<RawAgentRunResult> {
    if (operation.action === "stop" || operation.action === "demote") this.#restart?.abort();
    return this.#inTurn(() => this.#run(operation, run));
  }

  /** Restarts the server in its role. Returns the reason for a failure, or null. */
  async restart(): Promise<string | null> {
    const { signal } = this.#restart = new AbortController();
    const { isLive = false } = this.watch.facts;
    const problem = await this.restartServer(
      { params: this.host.params(), agentEnv: this.host.agentEnv() },
      (work) => this.#inTurn(async () => signal.aborted ? "hb must stop it" : await work(signal)),
    );
    this.#restart = null;
    this.#probe.hasSameFiles = isLive && problem === null;
    await this.watch.refresh();
    this.#probe.hasSameFiles = false;
    return problem;
  }

  /** True if the node is marked as lacking commits. */
  hasDisconnected(node: NodeName): boolean {
    const view = this.host.snapshot().nodes.find(({ name }) => name === node);
    return view?.attributes.permanent[dataStatusName(this.id)] === DISCONNECTED_MARK;
  }

  /** Commits without the standby from now on. Returns the reason for a failure, or null. */
  async release(standby: NodeName): Promise<string | null> {
    // Only the agent can make the standby synchronous again, so the mark holds during the turn.
    const problem = await this.#inTurn(async () =>
      this.hasDisconnected(standby)
        ? await releaseCommits(this.host.params(), standby)
        : "it has returned"
    );
    await this.watch.refresh();
    return problem;
  }

  /** Makes a standby look for its primary now. */
  async reconnect(): Promise<void> {
    await visitProcesses(this.host.params(), "reconnect");
  }

  #inTurn<Value>(work: () => Promise<Value>): Promise<Value> {
    const result = this.#turn.then(work);
    this.#turn = result.catch(() => {});
    return result;
  }

  async #run(operation: ResourceAgentOperation, run: RunAgent): Promise<RawAgentRunResult> {
    const { action } = operation;
    const isStarting = action === "start" || action === "promote";
    const guarded: RunAgent = isStarting
      ? run
      : (limits) => this.#freezeOf(operation).around(action, run, limits?.signal);
    const outcome = await this.watch.during(action, () =>
      runPgsql(operation, guarded, {
        warn: this.host.warn,
        delaysFailover: () => this.#delaysFailover(),
      }));
    // The DC must know of a recovery target before it plans a promotion.
    if (action === "start") await this.watch.refresh();
    return action === "monitor" && outcome.kind === "exited" && outcome.status === OCF.notRunning
      ? { ...outcome, isLocked: (await this.watch.refresh()).isLocked }
      : outcome;
  }

  #freezeOf({ resource }: ResourceAgentOperation): PgsqlFreeze {
    const { instance, config, warn } = this.host;
    const freeze = this.#freezes.get(resource) ?? new PgsqlFreeze({
      visit: (task) => visitProcesses(resource.params, task),
      hasFailed: () => instance()?.here.state === "failed",
      mayFence: () => isFencingEnabled(config().fencing),
      warn: (consequence) => warn(`Database frozen: ${this.id} ignores signals; ${consequence}`),
    });
    this.#freezes.set(resource, freeze);
    return freeze;
  }

  /** A promotion waits for all starts of its clone, even that of an outdated replica. */
  #delaysFailover(): boolean {
    const instance = this.host.instance();
    if (instance === undefined || instance.primary !== undefined) return false;
    const snapshot = this.host.snapshot();
    const isCurrent = (node: NodeName): boolean =>
      !findOutdatedReplica(snapshot, instance.unit.name, node);
    return !isCurrent(snapshot.node) && instance.resource.on.some(({ node }) => isCurrent(node));
  }
}
