/**
 * Checks availability during faults: if some host is able to serve the clients, a host must serve
 * them within a time limit. The check reads only the simulated hosts, and assumes that the running
 * nodes have quorum.
 */
import {
  type Instant,
  instantAfter,
  type Millis,
  type NodeName,
  type ResourceConfig,
  type ResourceId,
  unitsOf,
} from "../../../src/model/mod.ts";
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import { MAX_RETRY_WAIT } from "../generate/outages.ts";
import { Violation } from "./violation.ts";
import type { SimulatedHost } from "../cluster/host.ts";

export interface ClientExpectation {
  /** The service that the clients use. Its whole group must run. */
  readonly resource: ResourceId;
  /** When the observation ends, relative to the start of the run. */
  readonly until: Millis;
}

const SAMPLE_INTERVAL: Millis = 100;
/**
 * The time allowed for a failover after the failure is detected: the stops, the starts, and fencing
 * with its delay.
 */
const RECOVERY: Millis = 3000;
/**
 * A safety margin for the simulator's availability check, in health check intervals. It is added to
 * the `fall` intervals that hb normally needs to detect a failure.
 */
const SPARE_INTERVALS = 2;
/** How long the manual lets a single instance return HTTP errors, unless its check sets `fall`. */
const ERROR_PATIENCE: Millis = 5000;

export class AvailabilityChecker {
  readonly #service: ResourceConfig;
  readonly #group: readonly ResourceId[];
  /**
   * The last time at which each availability requirement was met. A requirement also counts as met
   * while no host is able to meet it.
   */
  readonly #metAt = new Map<string, Instant>();
  #startFailedAt = -Infinity;
  #startsDuringOutage = 0;

  constructor(private readonly cluster: SimulatedCluster, { resource, until }: ClientExpectation) {
    const members = unitsOf(cluster.config).map((unit) => unit.members)
      .find((each) => each.some(({ id }) => id === resource)) ?? [];
    this.#service = members.find(({ id }) => id === resource) as ResourceConfig;
    this.#group = members.map(({ id }) => id);
    this.#sample(instantAfter(cluster.now, until));
  }

  onAgent(
    name: NodeName,
    { action, resource: { id } }: ResourceAgentOperation,
    outcome: RawAgentRunResult | null,
  ): void {
    if (id !== this.#service.id) return;
    const host = this.cluster.host(name);
    if (action === "stop" && outcome === null && host.isWarmingUp(id, this.cluster.now)) {
      throw new Violation(`unavailable: ${id} is stopped on ${name} during its slow start`);
    }
    if (action !== "start" || outcome === null) return;
    if (!host.running.has(id)) this.#startFailedAt = this.cluster.now;
    // If the health check fails on every host, hb may try one start per host, and must then stop
    // trying.
    if (this.#failsEverywhere() && ++this.#startsDuringOutage > this.cluster.hosts.size) {
      throw new Violation(
        `unavailable: ${id} is started ${this.#startsDuringOutage} times while its check fails everywhere`,
      );
    }
  }

  #failsEverywhere(): boolean {
    return this.cluster.hosts.values().every((host) => !this.#hasBackend(host));
  }

  #hasBackend({ faults }: SimulatedHost): boolean {
    return faults.find("backendDown", this.#service.id) === undefined;
  }

  #sample(until: Instant): void {
    const { cluster } = this;
    const { id } = this.#service;
    if (cluster.now > until) return;
    if (!this.#failsEverywhere()) this.#startsDuringOutage = 0;
    const able = [...cluster.daemons.keys()].map((name) => cluster.host(name))
      .filter(({ faults }) => !faults.find("startsFail", id) && !faults.find("agentMissing", id));
    const active = [...cluster.hosts.values()]
      .filter(({ running }) => this.#group.every((member) => running.has(member)));
    this.#expect(`${id} runs nowhere`, active.length > 0 || able.length === 0);
    // A service that is still starting counts as serving clients. It will become ready without any
    // further action by hb.
    const serves = (host: SimulatedHost): boolean => this.#hasBackend(host);
    const { http, isPatient } = this.#service.check ?? {};
    const patience = isPatient && http !== undefined ? ERROR_PATIENCE : 0;
    this.#expect(`${id} serves no client`, active.some(serves) || !able.some(serves), patience);
    cluster.at(instantAfter(cluster.now, SAMPLE_INTERVAL), () => this.#sample(until));
  }

  #expect(problem: string, isMet: boolean, patience: Millis = 0): void {
    const { now, config: { deadtime } } = this.cluster;
    const metAt = isMet ? now : this.#metAt.get(problem) ?? now;
    this.#metAt.set(problem, metAt);
    const { interval = 0, fall = 0 } = this.#service.check ?? {};
    const detection = Math.max(deadtime, (fall + SPARE_INTERVALS) * interval);
    const from = Math.max(metAt, Math.min(this.#startFailedAt, metAt) + MAX_RETRY_WAIT);
    if (now <= from + patience + detection + RECOVERY) return;
    throw new Violation(
      `unavailable: ${problem} for ${Math.round(now - metAt)} ms, although a host could`,
    );
  }
}
