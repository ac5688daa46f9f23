/** The part that the models of a database and its agent share. */
import type { RawAgentRunResult } from "../../../src/engine/executor/mod.ts";
import type { AdminOrAgentRequest } from "../../../src/engine/node/mod.ts";
import type { AgentAction, NodeName, ResourceId } from "../../../src/model/mod.ts";
import type { Obstacle } from "./exemptions.ts";
import type { Replicas } from "./replicas.ts";
import type { SimulatedSite } from "./site.ts";

export abstract class DatabaseAgent {
  readonly #scores = new Map<NodeName, number>();

  constructor(protected readonly site: SimulatedSite, protected readonly replicas: Replicas) {}

  /** Returns the result of an action that the agent refuses, or null. */
  abstract beforeAction(name: NodeName, action: AgentAction): RawAgentRunResult | null;

  /** `id` is the resource's name in the node's configuration. */
  abstract afterAction(name: NodeName, action: AgentAction, id: ResourceId): void;

  /** Called whenever a replica has copied the primary's data. */
  abstract onCopy(name: NodeName): void;

  /** Called when the replication connections end, without waiting for a timeout. */
  onReset(): void {}

  onAcceptedLoss(_name: NodeName): void {}

  /** The replica that must have a write before this primary acknowledges it. */
  awaitedBy(_primary: NodeName): NodeName | undefined {
    return undefined;
  }

  /** Ends an operation, which may take longer than the host's part of it. */
  finish(
    _name: NodeName,
    outcome: RawAgentRunResult,
    end: (result: RawAgentRunResult) => void,
  ): void {
    end(outcome);
  }

  /** False until the agent has really promoted the server. */
  acceptsWrites(_primary: NodeName): boolean {
    return true;
  }

  /** The reason why the agent lets no cluster promote this instance. */
  obstacleOn(_name: NodeName): Obstacle | null {
    return null;
  }

  /** True if the instance has lost data with its process, and has not copied a primary since. */
  hasLostData(_name: NodeName): boolean {
    return false;
  }

  /** True if the last promotion score that an agent set for the node is negative. */
  isExcluded(name: NodeName): boolean {
    return (this.#scores.get(name) ?? 0) < 0;
  }

  protected setScore(at: NodeName, node: NodeName, id: ResourceId, score: number | null): void {
    if (score !== null) this.#scores.set(node, score);
    this.setAttribute(at, node, `master-${id}`, score?.toString() ?? null, "reboot");
  }

  protected setAttribute(
    at: NodeName,
    node: NodeName,
    name: string,
    value: string | null,
    scope: "reboot" | "forever",
  ): void {
    this.request(at, { kind: "attribute", node, name, value, scope, fromAgent: true });
  }

  protected request(at: NodeName, request: AdminOrAgentRequest): void {
    const { cluster } = this.site;
    const daemon = cluster.daemons.get(at);
    if (daemon === undefined) return;
    const input = { kind: "request", id: 0, request, wall: cluster.now } as const;
    cluster.deliver(at, daemon, request.kind === "attribute" ? { ...input, confirm: true } : input);
  }
}
