/**
 * The timer for `failback_delay`. Until it expires, the planner treats `auto_failback` as false.
 *
 * All resources share one timer. It restarts on every change that could make a node more attractive
 * for a resource. Resources therefore do not fail back to a node that keeps failing. The timer also
 * restarts when a new DC is elected.
 *
 * A timer for each resource would need a second plan, to find those that want to move.
 */
import {
  type ClusterConfig,
  type ClusterNodeState,
  type Instant,
  instantAfter,
  isVipConnectivityAttribute,
  NEVER,
  nodeAttributesUsedBy,
} from "../../model/mod.ts";
import { nodeKeyFor } from "../scheduler/mod.ts";

const keyOf = nodeKeyFor("failback");

export class FailbackDelayTimer {
  #conditions = "";
  #stableSince: Instant = NEVER;
  #deadline: Instant = NEVER;
  #isDue = false;

  get isDue(): boolean {
    return this.#isDue;
  }

  deadline(now: Instant): Instant {
    return this.#deadline > now ? this.#deadline : NEVER;
  }

  observe(config: ClusterConfig, nodes: readonly ClusterNodeState[], now: Instant): void {
    const delay = config.autoFailback ? config.failbackDelay : null;
    const conditions = delay ? conditionsOf(config, nodes) : "";
    if (conditions !== this.#conditions) this.#stableSince = now;
    this.#conditions = conditions;
    this.#deadline = delay ? instantAfter(this.#stableSince, delay) : NEVER;
    this.#isDue = now >= this.#deadline;
  }
}

/**
 * Returns a fingerprint of the node states. The failback timer restarts whenever it changes. Node
 * attributes that do not affect placement are left out, because agents may update them at every
 * monitor.
 */
function conditionsOf({ locations }: ClusterConfig, nodes: readonly ClusterNodeState[]): string {
  const read = new Set(locations.flatMap(nodeAttributesUsedBy));
  return JSON.stringify(nodes.map((node) => [
    keyOf(node),
    Object.entries(node.attributes).filter(([name]) =>
      read.has(name) || isVipConnectivityAttribute(name)
    ),
  ]));
}
