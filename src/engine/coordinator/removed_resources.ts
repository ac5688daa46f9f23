/**
 * Handles resources that were removed from the configuration (orphans).
 *
 * Orphans have no groups or constraints, so the scheduler would stop them all concurrently. That
 * could unmount a file system under a running database. Every node therefore remembers their former
 * stop order, for the time when it is DC.
 *
 * An orphan may also be the former name of a service. It therefore stops only after the probes,
 * in which its successor can adopt the service. Otherwise the successor starts after that stop.
 *
 * The DC also clears the runtime settings of an orphan, so that they do not apply to a future
 * resource with the same name.
 */
import { localStopOrder, resourceIdWithoutInstanceNumber as baseOf } from "../executor/mod.ts";
import {
  type ClusterConfig,
  type ClusterNodeState,
  type ClusterState,
  findRenames,
  isMember,
  type NodeName,
  otherNamesOf,
  resourceHierarchyByName,
  type ResourceId,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import { type PlannedAction, resourceStatusOn, type TransitionPlan } from "../scheduler/mod.ts";
import { clearResourceRuntimeSettings } from "../settings/mod.ts";

interface View {
  readonly self: NodeName;
  readonly quorum: boolean;
  readonly settings: RuntimeSettingsByKey;
}

type Work = Pick<PlannedAction, "resource" | "node" | "kind">;

export class RemovedResources {
  #config: ClusterConfig;
  #configured: ReadonlySet<string>;
  /** The resources, groups and clones whose removal this daemon has seen. */
  #removed: ReadonlySet<string> = new Set();
  /** For each resource, those that had to stop before it and that the scheduler no longer orders. */
  readonly #dependents = new Map<ResourceId, readonly ResourceId[]>();
  readonly #successors = new Map<ResourceId, ResourceId>();

  constructor(config: ClusterConfig) {
    this.#config = config;
    this.#configured = new Set(resourceHierarchyByName(config).keys());
  }

  configure(config: ClusterConfig): void {
    const before = this.#config;
    if (config === before) return;
    const configured = new Set(resourceHierarchyByName(config).keys());
    const removed = this.#configured.difference(configured);
    this.#config = config;
    this.#configured = configured;
    this.#removed = this.#removed.union(removed).difference(configured);
    for (const [id, dependents] of this.#dependents) {
      if (configured.has(id)) {
        this.#dependents.set(
          id,
          dependents.filter((one) => !configured.has(one)),
        );
      }
    }
    if (removed.size === 0) return;
    for (const [from, to] of this.#successors) {
      if (removed.has(from) || removed.has(to)) this.#successors.delete(from);
    }
    for (const { from, to } of findRenames(before.resources, config.resources)) {
      this.#successors.set(from.id, to.id);
    }
    const currentName = (id: ResourceId): ResourceId =>
      removed.has(id) ? this.#successors.get(id) ?? id : id;
    for (const { action, resource, after } of localStopOrder(before)) {
      if (action !== "stop") continue;
      const earlier = new Set(after);
      for (const { after } of earlier) for (const each of after) earlier.add(each);
      const ids = [...earlier].flatMap((step) => step.action === "stop" ? step.resource : []);
      this.#dependents.set(currentName(resource), ids.filter((id) => removed.has(id)));
      if (removed.has(resource)) this.#dependents.set(resource, [...ids, ...ids.map(currentName)]);
    }
  }

  /**
   * Marks the actions that must wait because of an orphan. To avoid a deadlock, a stop waits only
   * for stops that are in progress or have no prerequisite in the plan.
   */
  order(
    transition: TransitionPlan,
    nodes: readonly ClusterNodeState[],
    definitions: ClusterState["definitions"],
  ): TransitionPlan {
    const members = new Map(nodes.filter(isMember).map((node) => [node.name, node]));
    const ordered = nodes.flatMap(({ name: node, ordered }) =>
      Object.entries(ordered).map(([id, kind]): Work => ({
        resource: id as ResourceId,
        node,
        kind,
      }))
    );
    const [unprobed, successors] = [new Set<Work>(), new Set<ResourceId>()];
    const orphans = [...transition.actions, ...ordered]
      .filter(({ resource }) => !Object.hasOwn(definitions, baseOf(resource)));
    if (orphans.length === 0) return transition;
    for (const work of orphans) {
      const node = members.get(work.node);
      if (node === undefined) continue;
      const digest = node.resources?.[work.resource]?.definition;
      const names = otherNamesOf(work.resource, digest, definitions)
        .concat(this.#successors.get(baseOf(work.resource)) ?? []);
      for (const id of names) successors.add(id);
      if (awaitsProbe(node, names)) unprobed.add(work);
    }
    const stopping = new Set(
      [...transition.actions.filter(({ after }) => after.length === 0), ...ordered]
        .filter((work) => isStop(work) && members.has(work.node))
        .map(({ resource }) => baseOf(resource)),
    );
    const mustWait = (action: PlannedAction): boolean =>
      unprobed.has(action) ||
      (action.kind === "stop" || (action.kind === "demote" && orphans.includes(action))
        ? this.#dependents.get(baseOf(action.resource))?.some((id) => stopping.has(id)) === true
        : action.kind === "start" && successors.has(baseOf(action.resource)));
    const actions = transition.actions.map((one) => mustWait(one) ? { ...one, waits: true } : one);
    return { ...transition, actions };
  }

  /**
   * Clears the runtime settings of resources that were removed from cluster.toml. This requires all
   * members to have the same configuration, because a newer file on another node might define the
   * resource. An offline node's file is unknown. While a node is offline, settings are therefore
   * cleared only for resources that this daemon saw being removed.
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

const isStop = ({ kind }: Work): boolean => kind === "stop" || kind === "demote";

/**
 * Whether the node may still adopt an orphan's service. Any pending probe counts, because a DC that
 * has restarted does not know an edited successor. A leaving node may never load the new name.
 */
const awaitsProbe = (node: ClusterNodeState, successors: readonly ResourceId[]): boolean =>
  node.standing !== "leaving" &&
  (successors.some((id) => resourceStatusOn(node, { id }).state === "unknown") ||
    Object.values(node.resources ?? {}).some(({ state }) => state === "unknown"));
