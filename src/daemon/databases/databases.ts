/**
 * Watches this node's replicated databases, and guards the operations of their agents.
 *
 * It kills a failed PostgreSQL server that is frozen, extends the timeout of a recovery that makes
 * progress, and keeps the Redis files that a resynchronization would destroy.
 */
import { virtualIpsOf } from "../../config/mod.ts";
import {
  type AgentExecutionEnvironment,
  agentInvocationOf,
  createOneOffOperation,
  type RawAgentRunResult,
  type ResourceAgentOperation,
} from "../../engine/executor/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import {
  type ClusterConfig,
  databaseOf,
  type DatabaseReports,
  isDrbd,
  isPgsql,
  isRedis,
  isUniqueClone,
  isWitness,
  mariadbGroupsOf,
  type MariadbServer,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  stripInstanceSuffix,
  unitsOf,
} from "../../model/mod.ts";
import { type DatabaseInstance, databaseInstancesOf } from "../../views/status/mod.ts";
import type { RunAgent } from "../agent/run_agent.ts";
import { LocalDrbd } from "./drbd/local_drbd.ts";
import type { LocalDatabase, LocalHost } from "./local_database.ts";
import { MariadbWatch } from "./mariadb_watch.ts";
import { LocalPgsql } from "./pgsql/local_pgsql.ts";
import { PgsqlServer } from "./pgsql/pgsql_server.ts";
import { runPgsql } from "./pgsql/run_pgsql.ts";
import { LocalRedis } from "./redis/local_redis.ts";
import { RedisServer } from "./redis/redis_server.ts";
import { SecondOpinion } from "./second_opinion.ts";

export interface DatabasesHost {
  readonly agents: AgentExecutionEnvironment;
  readonly config: () => ClusterConfig;
  readonly snapshot: () => ClusterStatusSnapshot;
  readonly report: (facts: DatabaseReports | undefined) => void;
  readonly warn: (text: string) => void;
}

export class Databases {
  #resources: readonly ResourceConfig[] = [];
  readonly #databases = new Map<ResourceId, LocalDatabase>();
  readonly #servers = new Map<ResourceId, MariadbWatch>();
  readonly #opinion = new SecondOpinion((text) => this.daemon.warn(text));

  constructor(private readonly self: NodeName, private readonly daemon: DatabasesHost) {}

  /** Call this at the start, and after each change of the configuration. */
  configure(): void {
    const [config, before] = [this.daemon.config(), this.#resources];
    this.#resources = isWitness(config, this.self) ? [] : unitsOf(config)
      .flatMap((unit) => unit.clone?.meta.promotable && !isUniqueClone(unit) ? unit.members : [])
      .filter((resource) => databaseOf([resource]) !== null || isDrbd(resource.agent));
    for (const { id, agent } of before) {
      if (this.#resourceOf(id)?.agent.type === agent.type) continue;
      this.#databases.get(id)?.watch.close();
      this.#databases.delete(id);
    }
    for (const { id, agent } of this.#resources.filter(({ id }) => !this.#databases.has(id))) {
      const host = this.#hostOf(id);
      if (isDrbd(agent)) this.#databases.set(id, new LocalDrbd(host));
      else if (isPgsql(agent)) this.#databases.set(id, new LocalPgsql(id, host));
      else this.#databases.set(id, new LocalRedis(id, host));
    }
    const hadServers = this.#servers.size;
    this.#watchServers(config);
    if (before.length + hadServers + this.#databases.size + this.#servers.size > 0) this.#report();
  }

  #watchServers(config: ClusterConfig): void {
    const groups = isWitness(config, this.self) ? [] : mariadbGroupsOf(config);
    for (const [id, watch] of this.#servers) {
      if (groups.some(({ check, client }) => check === id && client === watch.client)) continue;
      watch.close();
      this.#servers.delete(id);
    }
    for (const { check, client } of groups) {
      if (this.#servers.has(check)) continue;
      this.#servers.set(
        check,
        new MariadbWatch(client, () => this.#peersOf(check), () => this.#report()),
      );
    }
  }

  #peersOf(check: ResourceId): ReadonlyMap<NodeName, MariadbServer | undefined> {
    const peers = this.daemon.snapshot().nodes.filter(({ name }) => name !== this.self);
    return new Map(peers.map(({ name, databases }) => [name, databases?.[check]?.mariadb]));
  }

  /** Call this after an operation of any agent, before its result is reported. */
  async after({ action, resource, resource: { id } }: ResourceAgentOperation): Promise<void> {
    if (action !== "stop" && action !== "probe") return;
    const group = mariadbGroupsOf(this.daemon.config()).find((one) => one.addresses.includes(id));
    if (group === undefined) return;
    await this.#servers.get(group.check)?.noteRemoval(
      action === "stop" ? virtualIpsOf(resource) : [],
    );
  }

  close(): void {
    this.#databases.forEach(({ watch }) => watch.close());
    this.#servers.forEach((watch) => watch.close());
  }

  /** Wraps an operation of any agent. */
  async around(operation: ResourceAgentOperation, run: RunAgent): Promise<RawAgentRunResult> {
    const { id, agent, params } = operation.resource;
    const database = this.#databases.get(id);
    if (!isPgsql(agent) && !isRedis(agent)) {
      return await (database?.around(operation, run) ?? run());
    }
    // The engine's step, which has ordered the operation, must end before a snapshot or a report.
    await Promise.resolve();
    const host = { warn: this.daemon.warn, delaysFailover: (): boolean => false };
    const outcome = await (database?.around(operation, run) ??
      (isPgsql(agent) ? runPgsql(operation, run, host) : run()));
    // The instances of a unique clone may share one server.
    if (stripInstanceSuffix(id) !== id) return outcome;
    return await this.#opinion.review(operation, outcome, {
      server: isPgsql(agent) ? new PgsqlServer(params) : new RedisServer(params),
      isReplicated: database !== undefined,
      isResponsive: database?.watch.facts.isPrimary !== undefined,
    });
  }

  /** Undefined unless the resource is a replicated PostgreSQL. */
  pgsql(id: ResourceId): LocalPgsql | undefined {
    const database = this.#databases.get(id);
    return database instanceof LocalPgsql ? database : undefined;
  }

  #hostOf(id: ResourceId): LocalHost {
    return {
      ...this.daemon,
      params: () => this.#resourceOf(id)?.params ?? {},
      instance: () => this.#instanceOf(id),
      primary: () => this.#instanceOf(id)?.primary,
      agentEnv: () => this.#agentEnvOf(id),
      isAgentFailing: () => this.#opinion.isOverruled(id),
      onChange: () => this.#report(),
    };
  }

  #resourceOf(id: ResourceId): ResourceConfig | undefined {
    return this.#resources.find((one) => one.id === id);
  }

  #agentEnvOf(id: ResourceId): Readonly<Record<string, string>> {
    const resource = this.#resourceOf(id);
    const start = resource && createOneOffOperation(resource, "start", 0);
    return (start && agentInvocationOf(start, this.daemon.agents))?.env ?? {};
  }

  #instanceOf(id: ResourceId): DatabaseInstance | undefined {
    return databaseInstancesOf(this.daemon.snapshot())
      .find(({ resource, here }) => resource.id === id && here.node === this.self);
  }

  #report(): void {
    const entries = [
      ...[...this.#databases].map(([id, { watch }]) => [id, watch.facts] as const),
      ...[...this.#servers].map(([id, { facts }]) => [id, facts] as const),
    ];
    this.daemon.report(entries.length > 0 ? Object.fromEntries(entries) : undefined);
  }
}
