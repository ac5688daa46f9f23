/** A simulated cluster in which a test decides the results of the agents and the health checks. */
import { fail } from "@std/assert";
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../../src/engine/executor/mod.ts";
import {
  asNodeName,
  type HealthCheckResult,
  instantAfter,
  type NodeName,
} from "../../../../src/model/mod.ts";
import type { EngineInput } from "../../../../src/engine/node/mod.ts";
import { nagiosResultOf, type StatusDocument } from "../../../../src/views/status/mod.ts";
import { clusterConfig, type ClusterShape } from "../../../support/cluster_config.ts";
import type { SimulatedDaemon } from "../../../sim/cluster/cluster.ts";
import { statusDocumentOf } from "../../views/status/documents.ts";
import { type RecordedStep, Rig } from "./rig.ts";
import { FailoverTracker } from "../../../../src/engine/failover/mod.ts";

export const [n1, n2, n3] = ["n1", "n2", "n3"].map(asNodeName) as [NodeName, NodeName, NodeName];
export const MINUTE = 60_000;

export class ServiceRig extends Rig {
  /**
   * Lets a test override a passing health check on `node`. Return the result to use instead, or
   * null to keep the pass.
   */
  check: (node: NodeName, resource: string) => HealthCheckResult | null = () => null;
  /** Overrides the outcome of an operation. Null runs the simulated agent. */
  agent: (node: NodeName, operation: ResourceAgentOperation) => RawAgentRunResult | null = () =>
    null;
  /** The recorded starts, stops, promotions and demotions, such as `start nginx n1`. */
  readonly actions: string[] = [];
  /** The resource of each node's running checks. */
  readonly #checked = new Map<string, string>();

  constructor(shape: ClusterShape) {
    super(clusterConfig(shape));
    for (const name of this.names) {
      const host = this.host(name);
      const perform = host.perform.bind(host);
      host.perform = (operation, now) => {
        const { action, resource } = operation;
        if (/^(start|stop|promote|demote)$/.test(action)) {
          this.actions.push(`${action} ${resource.id} ${name}`);
        }
        return this.agent(name, operation) ?? perform(operation, now);
      };
    }
  }

  boot(): this {
    for (const name of this.names) this.start(name);
    this.during(3000);
    return this;
  }

  /**
   * Runs the cluster for `millis`, and returns the starts, stops, promotions and demotions in that
   * time.
   */
  during(millis: number): readonly string[] {
    this.actions.length = this.steps.length = 0;
    this.run(millis);
    return [...this.actions];
  }

  override deliver(name: NodeName, daemon: SimulatedDaemon, input: EngineInput): void {
    super.deliver(name, daemon, input.kind === "agentFinished" ? this.#judged(name, input) : input);
  }

  protected override noteStep(step: RecordedStep): void {
    super.noteStep(step);
    for (const effect of step.effects) {
      if (effect.kind !== "runAgent" || !effect.operation.attempt) continue;
      this.#checked.set(`${step.name} ${effect.operation.id}`, effect.operation.resource.id);
    }
  }

  #judged(name: NodeName, input: EngineInput & { kind: "agentFinished" }): EngineInput {
    const { outcome } = input;
    const key = `${name} ${input.operation}`;
    const resource = this.#checked.get(key);
    this.#checked.delete(key);
    const checkResult = outcome.kind === "exited" && outcome.checkResult?.verdict === "passed" &&
      this.check(name, resource ?? fail(`no check has begun as ${key}`));
    return {
      ...input,
      outcome: checkResult ? { ...outcome, checkResult } : outcome,
      wall: this.now,
    };
  }

  nodesRunning(id: string): readonly NodeName[] {
    return this.names.filter((name) => this.runsOn(name).includes(id));
  }

  nagios(node = n1): string {
    return nagiosResultOf(this.status(node)).line;
  }

  status(node = n1): StatusDocument {
    const engine = this.daemons.get(node)!.node;
    const tracker = new FailoverTracker();
    // The second time is the end of the prediction's postponement during a start.
    for (const now of [this.now, instantAfter(this.now, 5000)]) {
      while (tracker.advance(engine.failoverInput(this.now), now));
    }
    return statusDocumentOf(engine.snapshot(this.now), { failover: tracker.view });
  }
}
