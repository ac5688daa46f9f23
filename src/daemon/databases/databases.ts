/** Watches this node's replicated databases, and guards the operations of their agents. */
import {
  OCF,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../engine/executor/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import {
  type ClusterConfig,
  databaseOf,
  type DatabaseReports,
  isPgsql,
  isUniqueClone,
  isWitness,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  unitsOf,
} from "../../model/mod.ts";
import { type DatabaseInstance, databaseInstancesOf } from "../../views/status/mod.ts";
import type { RunAgent } from "../agent/run_agent.ts";
import type { LocalDatabase, LocalHost } from "./local_database.ts";
import { LocalPgsql } from "./pgsql/local_pgsql.ts";
import { runPgsql } from "./pgsql/run_pgsql.ts";
import { LocalRedis } from "./redis/local_redis.ts";

export interface DatabasesHost {
  readonly config: () => ClusterConfig;
  readonly snapshot: () => ClusterStatusSnapshot;
  readonly report: (facts: DatabaseReports | undefined) => void;
  readonly warn: (text: string) => void;
}

export class Databases {
  #resources: readonly ResourceConfig[] = [];
  readonly #databases = new Map<ResourceId, LocalDatabase>();

  constructor(private readonly self: NodeName, private readonly daemon: DatabasesHost) {}

  /** Call this at the start, and after each change of the configuration. */
  configure(): void {
    const [config, before] = [this.daemon.config(), this.#resources];
    this.#resources = isWitness(config, this.self) ? [] : unitsOf(config)
      .flatMap((unit) => unit.clone?.meta.promotable && !isUniqueClone(unit) ? unit.members : [])
      .filter((resource) => databaseOf([resource]) !== null);
    for (const { id, agent } of before) {
      if (this.#resourceOf(id)?.agent.type === agent.type) continue;
      this.#databases.get(id)?.watch.close();
      this.#databases.delete(id);
    }
    for (const { id, agent } of this.#resources.filter(({ id }) => !this.#databases.has(id))) {
      const host = this.#hostOf(id);
      this.#databases.set(id, isPgsql(agent) ? new LocalPgsql(id, host) : new LocalRedis(id, host));
    }
    if (before.length + this.#databases.size > 0) this.#report();
  }

  close(): void {
    this.#databases.forEach(({ watch }) => watch.close());
  }

  /** Wraps an operation of any agent. */
  async around(operation: ResourceAgentOperation, run: RunAgent): Promise<RawAgentRunResult> {
    const { action, resource: { id, agent } } = operation;
    const database = this.#databases.get(id);
    if (database === undefined) {
      const host = { warn: this.daemon.warn, delaysFailover: (): boolean => false };
      return await (isPgsql(agent) ? runPgsql(operation, run, host) : run());
    }
    // The engine's step, which has ordered the operation, must end before a snapshot or a report.
    await Promise.resolve();
    const outcome = await database.around(operation, run);
    if (action !== "monitor" || outcome.kind !== "exited" || outcome.status !== OCF.error) {
      return outcome;
    }
    // A server that says "too many clients" is alive, and serves the clients that it has.
    const here = await database.isFull(outcome.output) ? this.#instanceOf(id)?.here : undefined;
    return here?.state === "started"
      ? { ...outcome, status: here.promoted ? OCF.promoted : OCF.success }
      : outcome;
  }

  #hostOf(id: ResourceId): LocalHost {
    return {
      ...this.daemon,
      params: () => this.#resourceOf(id)?.params ?? {},
      instance: () => this.#instanceOf(id),
      primary: () => this.#instanceOf(id)?.primary,
      onChange: () => this.#report(),
    };
  }

  #resourceOf(id: ResourceId): ResourceConfig | undefined {
    return this.#resources.find((one) => one.id === id);
  }

  #instanceOf(id: ResourceId): DatabaseInstance | undefined {
    return databaseInstancesOf(this.daemon.snapshot())
      .find(({ resource, here }) => resource.id === id && here.node === this.self);
  }

  #report(): void {
    const entries = [...this.#databases].map(([id, { watch }]) => [id, watch.facts] as const);
    this.daemon.report(entries.length > 0 ? Object.fromEntries(entries) : undefined);
  }
}
