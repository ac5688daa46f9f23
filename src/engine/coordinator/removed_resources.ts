/**
 * Handles, on the DC, resources that were removed from the configuration (orphans).
 *
 * Orphans have no groups or constraints, so the scheduler would stop them all concurrently. That
 * could unmount a file system under a running database. The DC therefore remembers their former
 * stop order.
 *
 * The DC also clears the runtime settings of an orphan, so that they do not apply to a future
 * resource with the same name.
 */
import { localStopOrder, resourceIdWithoutInstanceNumber } from "../executor/mod.ts";
import {
  type ClusterConfig,
  type ClusterNodeState,
  isMember,
  type NodeName,
  resourceHierarchyByName,
  type ResourceId,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import type { TransitionPlan } from "../scheduler/mod.ts";
import { clearResourceRuntimeSettings } from "../settings/mod.ts";

interface View {
  readonly self: NodeName;
  readonly quorum: boolean;
  readonly settings: RuntimeSettingsByKey;
}

export class RemovedResourceTracker {
  #config: ClusterConfig | null = null;
  #configured: ReadonlySet<string> = new Set();
  /** The resources, groups and clones whose removal this DC has seen. */
  #removed: ReadonlySet<string> = new Set();
  /** For each removed resource, the resources that had to stop before it. */
  readonly #dependents = new Map<ResourceId, ReadonlySet<ResourceId>>();

  configure(config: ClusterConfig): void {
    const before = this.#config;
    if (config === before) return;
    const configured = new Set(resourceHierarchyByName(config).keys());
    const removed = this.#configured.difference(configured);
    this.#config = config;
    this.#configured = configured;
    this.#removed = this.#removed.union(removed).difference(configured);
    for (const { id } of config.resources) this.#dependents.delete(id);
    if (before === null || removed.size === 0) return;
    for (const step of localStopOrder(before)) {
      if (step.action !== "stop" || !removed.has(step.resource)) continue;
      const earlier = new Set(step.after);
      for (const { after } of earlier) for (const each of after) earlier.add(each);
      const stops = [...earlier].filter(({ action }) => action === "stop");
      this.#dependents.set(step.resource, new Set(stops.map(({ resource }) => resource)));
    }
  }

  /**
   * Makes a resource that was removed from cluster.toml wait to stop until its former dependents
   * have stopped. To avoid a deadlock, it waits only for stops that are in progress or can begin
   * now.
   */
  orderStops(transition: TransitionPlan, nodes: readonly ClusterNodeState[]): TransitionPlan {
    if (this.#dependents.size === 0) return transition;
    const ready = transition.actions.filter(({ after, waits }) => after.length === 0 && !waits);
    const stopping = new Set([
      ...ready.map(({ resource, kind }) => [resource, kind]),
      ...nodes.flatMap(({ ordered }) => Object.entries(ordered)),
    ].flatMap(([id, kind]) =>
      kind === "stop" || kind === "demote" ? resourceIdWithoutInstanceNumber(id as ResourceId) : []
    ));
    const actions = transition.actions.map((action) =>
      this.#dependents.get(resourceIdWithoutInstanceNumber(action.resource))?.isDisjointFrom(
          stopping,
        ) === false
        ? { ...action, waits: true }
        : action
    );
    return { ...transition, actions };
  }

  /**
   * Clears the runtime settings of resources that were removed from cluster.toml. This requires all
   * members to have the same configuration, because a newer file on another node might define the
   * resource. An offline node's file is unknown. While a node is offline, settings are therefore
   * cleared only for resources that this DC saw being removed.
   */
  clearSettings(
    { self, quorum, settings }: View,
    nodes: readonly ClusterNodeState[],
  ): RuntimeSettingsByKey {
    const agrees = (node: ClusterNodeState): boolean =>
      node.standing === "witness" || (node.sameConfig && node.resources !== null);
    if (!quorum || !nodes.filter(isMember).every(agrees)) return settings;
    const isRemoved = (name: string): boolean =>
      nodes.every(isMember) ? !this.#configured.has(name) : this.#removed.has(name);
    return clearResourceRuntimeSettings(settings, isRemoved, self, 0);
  }
}
