/** Watches this node's replicated databases, and guards the operations of their agents. */
import { getOrInsertComputed } from "../../base/mod.ts";
import {
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../engine/executor/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import {
  type ClusterConfig,
  type FactsByResource,
  findOutdatedReplica,
  isFencingEnabled,
  isPgsql,
  isRedis,
  isUniqueClone,
  isWitness,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  unitsOf,
} from "../../model/mod.ts";
import { type DatabaseInstance, databaseInstancesOf } from "../../views/status/mod.ts";
import type { RunAgent } from "../agent/run_agent.ts";
import { DatabaseWatch } from "./database_watch.ts";
import { LostWrites } from "./lost_writes.ts";
import { PgsqlFreeze } from "./pgsql_freeze.ts";
import { PgsqlProbe, saysFull } from "./pgsql_probe.ts";
import { visitProcesses } from "./pgsql_processes.ts";
import { awaitRecovery } from "./pgsql_recovery.ts";
import { RedisProbe } from "./redis_probe.ts";

export interface DatabasesHost {
  readonly snapshot: () => ClusterStatusSnapshot;
  readonly report: (facts: FactsByResource | undefined) => void;
  readonly warn: (text: string) => void;
}

export class Databases {
  #resources: readonly ResourceConfig[] = [];
  readonly #watches = new Map<ResourceId, DatabaseWatch>();
  readonly #freezes = new WeakMap<ResourceConfig, PgsqlFreeze>();
  #hasFencing = false;
  readonly #lostWrites: LostWrites;

  constructor(private readonly self: NodeName, private readonly daemon: DatabasesHost) {
    this.#lostWrites = new LostWrites(daemon.snapshot, daemon.warn);
  }

  /** Call this at the start, and after each change of the configuration. */
  configure(config: ClusterConfig): void {
    this.#hasFencing = isFencingEnabled(config.fencing);
    const before = this.#resources;
    this.#resources = isWitness(config, this.self) ? [] : unitsOf(config)
      .flatMap((unit) => unit.clone?.meta.promotable && !isUniqueClone(unit) ? unit.members : [])
      .filter(({ agent }) => isPgsql(agent) || isRedis(agent));
    for (const { id, agent } of before) {
      if (this.#resourceOf(id)?.agent.type === agent.type) continue;
      this.#watches.get(id)?.close();
      this.#watches.delete(id);
    }
    for (const { id, agent } of this.#resources.filter(({ id }) => !this.#watches.has(id))) {
      const watch = new DatabaseWatch(isRedis(agent) ? new RedisProbe() : new PgsqlProbe(), {
        params: () => this.#resourceOf(id)?.params ?? {},
        primary: () => this.#instanceOf(id)?.primary,
        onChange: () => this.#report(),
      });
      this.#watches.set(id, watch);
    }
    if (before.length + this.#watches.size > 0) this.#report();
  }

  close(): void {
    this.#watches.forEach((watch) => watch.close());
  }

  /** Wraps an operation of any agent. */
  async around(
    operation: ResourceAgentOperation,
    runAgent: RunAgent,
  ): Promise<RawAgentRunResult> {
    const { action, resource } = operation;
    const run = isPgsql(resource.agent) ? () => this.#runPgsql(operation, runAgent) : runAgent;
    const watch = this.#watches.get(resource.id);
    if (watch === undefined) return await run();
    // The engine's step, which has ordered the operation, must end before a snapshot or a report.
    await Promise.resolve();
    const output = await this.#lostWrites.keep(action, resource, watch);
    if (output !== null) return { kind: "exited", status: OCF.error, output, notes: [] };
    // A node that has lost its lease must stop without delay.
    if (
      action === "demote" && !operation.isLocal && isRedis(resource.agent) && watch.facts.isPrimary
    ) {
      await this.#lostWrites.drain(resource.id, await watch.refresh());
    }
    if (action === "start") watch.beginStart();
    const outcome = await run();
    const status = outcome.kind === "exited" ? outcome.status : null;
    const asksServer = ["monitor", "probe", "start", "promote"].includes(action);
    watch.endOperation(asksServer && (status === OCF.success || status === OCF.promoted));
    // The DC must have the new position before it plans the next step.
    if (isRedis(resource.agent) && action !== "monitor") await watch.refresh();
    if (action !== "monitor" || outcome.kind !== "exited") return outcome;
    if (status === OCF.notRunning && isPgsql(resource.agent)) {
      return { ...outcome, isLocked: (await watch.refresh()).isLocked };
    }
    if (status !== OCF.error) return outcome;
    // A server that says "too many clients" is alive, and serves the clients that it has.
    const isFull = isRedis(resource.agent)
      ? (await watch.refresh()).isFull
      : saysFull(outcome.output);
    const here = isFull ? this.#instanceOf(resource.id)?.here : undefined;
    return here?.state === "started"
      ? { ...outcome, status: here.promoted ? OCF.promoted : OCF.success }
      : outcome;
  }

  #runPgsql(operation: ResourceAgentOperation, run: RunAgent): Promise<RawAgentRunResult> {
    const { action, resource, resource: { id, params } } = operation;
    const { warn } = this.daemon;
    if (action === "start" || action === "promote") {
      return awaitRecovery(operation, run, {
        warn,
        delaysFailover: () => this.#delaysFailover(id),
      });
    }
    if (!this.#watches.has(id)) return run();
    return getOrInsertComputed(this.#freezes, resource, () =>
      new PgsqlFreeze({
        visit: (task) => visitProcesses(params, task),
        hasFailed: () => this.#instanceOf(id)?.here.state === "failed",
        mayFence: () => this.#hasFencing,
        warn: (consequence) => warn(`Database frozen: ${id} ignores signals; ${consequence}`),
      })).around(action, run);
  }

  /** A promotion waits for all starts of its clone, even that of an outdated replica. */
  #delaysFailover(id: ResourceId): boolean {
    const instance = this.#instanceOf(id);
    if (instance === undefined || instance.primary !== undefined) return false;
    const snapshot = this.daemon.snapshot();
    const isCurrent = (node: NodeName): boolean =>
      !findOutdatedReplica(snapshot, instance.unit.name, node);
    return !isCurrent(this.self) && instance.resource.on.some(({ node }) => isCurrent(node));
  }

  #resourceOf(id: ResourceId): ResourceConfig | undefined {
    return this.#resources.find((one) => one.id === id);
  }

  #instanceOf(id: ResourceId): DatabaseInstance | undefined {
    return databaseInstancesOf(this.daemon.snapshot())
      .find(({ resource, here }) => resource.id === id && here.node === this.self);
  }

  #report(): void {
    const entries = [...this.#watches].map(([id, { facts }]) => [id, facts] as const);
    this.daemon.report(entries.length > 0 ? Object.fromEntries(entries) : undefined);
  }
}
