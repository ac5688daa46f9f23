/** Simulates resource agents: their duration, their results, and the effect of killing one. */
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import { instantAfter, type NodeName } from "../../../src/model/mod.ts";
import type { SimulatedCluster, SimulatedDaemon } from "./cluster.ts";
import { simulateHealthCheck } from "../faults/frozen_services.ts";

export class SimulatedAgents {
  constructor(private readonly cluster: SimulatedCluster) {}

  run(name: NodeName, daemon: SimulatedDaemon, ordered: ResourceAgentOperation): void {
    const { cluster } = this;
    const alias = cluster.aliases.get(ordered.resource.id);
    const operation = alias
      ? { ...ordered, resource: { ...ordered.resource, id: alias } }
      : ordered;
    const host = cluster.host(name);
    if (operation.attempt !== undefined) {
      const [checkResult, took] = simulateHealthCheck(host, operation, cluster.now);
      const outcome: RawAgentRunResult = {
        kind: "exited",
        status: 0,
        output: "",
        notes: [],
        checkResult,
      };
      return cluster.onHost(
        name,
        took,
        () => this.#finish(name, daemon, operation.id, outcome, took),
      );
    }
    const { id } = operation.resource;
    const hangs = host.agentFaultOf(operation.action, id) === "hangs";
    // Wait for any agent of this resource that the previous daemon process left running.
    const begins = Math.max(cluster.now, host.busyUntil.get(id) ?? 0);
    const took = begins - cluster.now + (hangs ? operation.timeout : host.duration(operation));
    host.busyUntil.set(id, instantAfter(cluster.now, took));
    daemon.agents.set(operation.id, operation);
    cluster.onAgent(name, operation, null);
    cluster.onHost(name, took, () => {
      if (daemon.cancelled.has(operation.id)) return;
      if (hangs) host.interrupt(operation);
      const outcome: RawAgentRunResult = hangs
        ? { kind: "timedOut", after: took, output: "" }
        : host.perform(operation, cluster.now);
      cluster.onAgent(name, operation, outcome);
      cluster.extendAgent(name, ordered);
      this.#setPromotionScore(name, daemon, operation, outcome);
      const failure = hangs ? "hangs and is killed" : "is not installed";
      const end = outcome.kind === "exited" ? `exits ${outcome.status}` : failure;
      cluster.note(name, `${operation.action} ${ordered.resource.id} ${end}`);
      this.#finish(name, daemon, operation.id, outcome, took);
    });
  }

  cancel(name: NodeName, daemon: SimulatedDaemon, id: number): void {
    const operation = daemon.agents.get(id);
    if (operation === undefined) return;
    const host = this.cluster.host(name);
    daemon.cancelled.add(id);
    host.busyUntil.delete(operation.resource.id);
    host.interrupt(operation);
    this.#finish(name, daemon, id, { kind: "timedOut", after: 0, output: "" }, 0);
  }

  /** Sets the promotion score, as the agent of a promotable clone does after a start. */
  #setPromotionScore(
    name: NodeName,
    daemon: SimulatedDaemon,
    operation: ResourceAgentOperation,
    outcome: RawAgentRunResult,
  ): void {
    const { cluster } = this;
    const value = cluster.host(name).scoreAfter(operation, outcome);
    if (value === null) return;
    const attribute = `master-${operation.resource.id.replace(/:\d+$/, "")}`;
    cluster.deliver(name, daemon, {
      kind: "request",
      id: 0,
      request: { kind: "attribute", node: name, name: attribute, value, scope: "reboot" },
      wall: cluster.now,
    });
  }

  #finish(
    name: NodeName,
    daemon: SimulatedDaemon,
    operation: number,
    outcome: RawAgentRunResult,
    took: number,
  ): void {
    this.cluster.onHost(name, 0, () => {
      this.cluster.deliver(name, daemon, {
        kind: "agentFinished",
        operation,
        outcome,
        wall: this.cluster.now,
        took,
      });
    });
  }
}
