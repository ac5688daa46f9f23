/** The commands that an operator must run after the faults, according to the manual. */
import {
  type RawAgentRunResult,
  type ResourceAgentOperation,
  resourceIdWithoutInstanceNumber,
} from "../../../src/engine/executor/mod.ts";
import {
  type NodeName,
  type OnFail,
  type ResourceConfig,
  type ResourceId,
  unitsOf,
} from "../../../src/model/mod.ts";
import type { AdminOrAgentRequest } from "../../../src/engine/node/mod.ts";
import type { RunContext } from "../generate/unscheduled_run.ts";

/** These `on_fail` policies keep a failed resource down until `hb cleanup`. */
const POLICIES_NEEDING_CLEANUP: readonly (OnFail | undefined)[] = ["block", "stop", "standby"];

const isHeldOnFailure = ({ onFail, monitors }: ResourceConfig): boolean =>
  [...Object.values(onFail), ...monitors.map((each) => each.onFail)]
    .some((policy) => POLICIES_NEEDING_CLEANUP.includes(policy));

export class SimulatedOperator {
  /**
   * For each node, the resources whose stop failed, or whose agent falsely reported a successful
   * stop.
   */
  readonly #unstopped = new Map<NodeName, Set<ResourceId>>();

  constructor(private readonly context: RunContext) {}

  onAgent(
    name: NodeName,
    { action, resource: { id } }: ResourceAgentOperation,
    outcome: RawAgentRunResult,
  ): void {
    const hasFailed = action === "stop" && (outcome.kind !== "exited" || outcome.status !== 0);
    if (!hasFailed && !this.context.cluster.host(name).misreported.has(id)) return;
    this.#unstopped.set(
      name,
      (this.#unstopped.get(name) ?? new Set()).add(resourceIdWithoutInstanceNumber(id)),
    );
  }

  /**
   * Acts as the administrator after the faults. It ends standby and maintenance mode, and makes
   * unmanaged resources managed again. It runs `hb cleanup` only for failures that hb does not
   * recover from by itself.
   */
  intervene(at?: NodeName): void {
    const { config, load, last } = this.context;
    const ask = (request: AdminOrAgentRequest): void => this.#submit(request, at);
    for (const { name: node } of config.nodes) {
      // If the run's last configuration change turns this node into a witness, put it in standby so
      // that it stops its resources first. Otherwise end its standby.
      const on = last?.nodes.some(({ name, witness }) => name === node && witness) ?? false;
      ask({ kind: "standby", node, on });
    }
    if (load !== "groups") {
      ask({ kind: "maintenance", node: null, on: false });
      for (const { name: node } of config.nodes) ask({ kind: "maintenance", node, on: false });
      for (const unit of unitsOf(config)) {
        ask({ kind: "manage", name: unit.name, on: true });
        for (const { id } of unit.members) ask({ kind: "manage", name: id, on: true });
      }
    }
    for (const { id: resource } of config.resources.filter(isHeldOnFailure)) {
      ask({ kind: "cleanup", resource, node: null });
    }
    for (const [node, resources] of this.#unstopped) {
      for (const resource of resources) ask({ kind: "cleanup", resource, node });
    }
  }

  cleanUpAll(): void {
    this.#submit({ kind: "cleanup", resource: null, node: null });
  }

  #submit(request: AdminOrAgentRequest, at?: NodeName): void {
    const { cluster } = this.context;
    const name = at ?? [...cluster.daemons.keys()][0];
    const daemon = name === undefined ? undefined : cluster.daemons.get(name);
    if (name === undefined || daemon === undefined) return;
    cluster.deliver(name, daemon, { kind: "request", id: 0, request, wall: cluster.now });
  }
}
