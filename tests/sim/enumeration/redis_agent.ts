/**
 * Redis with its default saving, under `ocf:heartbeat:redis`.
 *
 * Redis writes its dump at a clean stop and when it begins to replicate, and loads it at a start.
 * The agent marks nothing. It sets a positive score once for each process, and gives the best one
 * to the last primary.
 */
import type { AgentAction, NodeName, ResourceId } from "../../../src/model/mod.ts";
import { DatabaseAgent } from "./database_agent.ts";
import type { Write } from "./replicas.ts";
import { DATA } from "./shapes.ts";

const SCORES = { lastPrimary: 1000, other: 1 } as const;

export class RedisAgent extends DatabaseAgent {
  readonly #dumps = new Map<NodeName, Write | undefined>();
  /** The instances that have replicated since their start. */
  readonly #attached = new Set<NodeName>();
  readonly #lossy = new Set<NodeName>();
  readonly #scores = new Map<NodeName, number>();

  override beforeAction(name: NodeName, action: AgentAction): null {
    const { replicas, replicas: { data } } = this;
    if (replicas.runsOn(name)) {
      const stops = action === "stop" && !this.site.cluster.host(name).agentFaultOf(action, DATA);
      if (stops) this.#dumps.set(name, data.get(name));
      return null;
    }
    if (data.get(name) !== this.#dumps.get(name)) this.#lossy.add(name);
    data.set(name, this.#dumps.get(name));
    this.#attached.delete(name);
    this.#scores.delete(name);
    return null;
  }

  override afterAction(name: NodeName, action: AgentAction, id: ResourceId): void {
    const { replicas } = this;
    if (!replicas.runsOn(name)) {
      if (action === "stop") this.setScore(name, name, id, null);
      return;
    }
    if (action === "promote" && this.site.holders(DATA).includes(name)) {
      replicas.onPromotion(name);
      this.#lossy.clear();
    }
    replicas.replicate();
    const first = replicas.lastPrimary === name ? SCORES.lastPrimary : SCORES.other;
    this.#scores.set(name, this.#scores.get(name) ?? first);
    this.setScore(name, name, id, this.#scores.get(name) ?? null);
  }

  override onCopy(name: NodeName): void {
    if (!this.#attached.has(name)) this.#dumps.set(name, this.replicas.data.get(name));
    this.#attached.add(name);
    this.#lossy.delete(name);
  }

  override hasLostData(name: NodeName): boolean {
    return this.#lossy.has(name);
  }
}
