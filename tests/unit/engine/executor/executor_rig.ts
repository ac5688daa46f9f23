/**
 * A test harness for the executor. It records the operations that begin, and the test supplies
 * their results.
 */
import {
  type AgentAction,
  asInstant,
  asNodeName,
  asResourceId,
  type DispatchedActionName,
  type Epoch,
  type Event,
  type ResourceConfig,
  type ResourceId,
} from "../../../../src/model/mod.ts";
import { reverseOrderStopSteps } from "../../../../src/engine/executor/stop_order.ts";
import {
  type EffectiveCloneMetaAttributes,
  Executor,
  type RawAgentRunResult,
  type ResourceAgentOperation,
  type ResourceExecutorConfig,
  type SavedResourceStates,
} from "../../../../src/engine/executor/mod.ts";
import { resource } from "./agents.ts";

export const exited = (status: number, output = ""): RawAgentRunResult => ({
  kind: "exited",
  status,
  output,
  notes: [],
});
export const OK = exited(0);
export const ERROR = exited(1);
export const NOT_RUNNING = exited(7);
export const NOT_INSTALLED = exited(5);

/** Builds an ocf:heartbeat:Dummy resource, by default with a monitor every 10 s. */
export const dummyResource = (
  name: string,
  changes: Partial<ResourceConfig> = {},
): ResourceConfig => ({
  ...resource("ocf:heartbeat:Dummy"),
  id: asResourceId(name),
  monitors: [{ interval: 10_000, depth: 0, role: null }],
  ...changes,
});

export const epoch = (counter: number): Epoch => ({
  counter,
  node: asNodeName("n1"),
  generation: 1,
});

/**
 * Agent meta-data for these tests. The Dummy agent can apply a change of its parameter `reloadable`
 * without a restart. Its parameter `pin` is a secret.
 */
const AGENTS: ResourceExecutorConfig["agents"] = new Map([
  ["ocf:heartbeat:Dummy", {
    timeouts: {},
    reload: { action: "reload-agent", parameters: new Set(["reloadable"]) },
    secrets: ["pin"],
  }],
]);

export class ExecutorRig {
  readonly executor: Executor;
  /** Operations that have begun and not ended. */
  readonly running = new Map<number, ResourceAgentOperation>();
  readonly begun: string[] = [];
  readonly cancelled: number[] = [];
  readonly events: Event[] = [];
  now = 0;
  #serial = 0;

  constructor(
    resources: readonly ResourceConfig[],
    saved: SavedResourceStates = {},
    private readonly clone: EffectiveCloneMetaAttributes | null = null,
    private readonly startFailureIsFatal = true,
  ) {
    this.executor = new Executor(
      this.#rules(resources),
      saved,
      ({ id, params }) => JSON.stringify([id, params]),
    );
  }

  /** Returns a test executor whose resources were all probed and found stopped. */
  static idle(...resources: readonly ResourceConfig[]): ExecutorRig {
    const rig = new ExecutorRig(resources);
    rig.tick();
    while (rig.running.size > 0) {
      rig.end(NOT_RUNNING);
      rig.tick();
    }
    return rig.clear();
  }

  /** Returns a test executor whose resources are all started. */
  static busy(...resources: readonly ResourceConfig[]): ExecutorRig {
    const rig = ExecutorRig.idle(...resources);
    for (const { id } of resources) {
      rig.order(id, "start");
      rig.end(OK);
    }
    return rig.clear();
  }

  #rules(resources: readonly ResourceConfig[]): ResourceExecutorConfig {
    const instances = resources.map((each) => [each, this.clone] as const);
    const { startFailureIsFatal } = this;
    return {
      instances,
      agents: AGENTS,
      areAgentsKnown: true,
      startFailureIsFatal,
      retryFailed: true,
    };
  }

  configure(...resources: readonly ResourceConfig[]): this {
    this.executor.configure(this.#rules(resources), asInstant(this.now));
    return this;
  }

  /** Sets the maximum number of concurrent agents. */
  limitConcurrency(limit: number): this {
    this.executor.maxConcurrentAgents = limit;
    return this;
  }

  clear(): this {
    this.begun.length = 0;
    this.events.length = 0;
    return this;
  }

  tick(now = this.now): this {
    this.now = now;
    this.executor.tick(asInstant(now));
    return this.#drain();
  }

  order(
    id: string,
    action: DispatchedActionName,
    serial = ++this.#serial,
    counter = 1,
    meta: Readonly<Record<string, string>> = {},
  ): this {
    this.executor.order(asResourceId(id), action, { epoch: epoch(counter), serial }, meta);
    return this.#drain();
  }

  stopLocally(...sequences: readonly (readonly ResourceId[])[]): boolean {
    const done = this.executor.stopLocally(sequences.flatMap(reverseOrderStopSteps), () => false);
    this.#drain();
    return done;
  }

  /** Finishes the operation with this id, by default the most recent one. */
  end(outcome: RawAgentRunResult, id = [...this.running.keys()].at(-1)): this {
    if (id === undefined) throw new Error("nothing runs");
    this.running.delete(id);
    this.executor.finished({ operation: id, outcome, wall: 0, took: 1 }, asInstant(this.now));
    return this.#drain();
  }

  of(id: string) {
    const { resources } = this.executor.changesSince(0, asInstant(this.now));
    const report = resources[asResourceId(id)];
    if (report === undefined) throw new Error(`no ${id}`);
    return report;
  }

  state(id: string): string {
    return this.of(id).state;
  }

  kinds(): readonly string[] {
    return this.events.map(({ kind }) => kind);
  }

  #drain(): this {
    for (const effect of this.executor.drain(asInstant(this.now))) {
      switch (effect.kind) {
        case "runAgent": {
          const { operation } = effect;
          this.running.set(operation.id, operation);
          this.begun.push(describeOperation(operation));
          break;
        }
        case "cancelAgent":
          this.cancelled.push(effect.operation);
          break;
        case "report":
          this.events.push(effect.event);
          break;
      }
    }
    return this;
  }
}

const describeOperation = (
  { action, depth, resource }: ResourceAgentOperation & { readonly action: AgentAction },
) => `${action}${depth === 0 ? "" : depth} ${resource.id}`;
