/**
 * The DC's records of where resources run, which it keeps for one epoch:
 * - the last active node of each resource;
 * - the current node of each group, promoted clone or standalone resource, for detecting moves;
 * - the node chosen to keep the resources after a split brain.
 */
import { resourceIdWithoutInstanceNumber } from "../executor/mod.ts";
import {
  type ClusterConfig,
  type ClusterNodeState,
  effectiveMetaAttributes,
  type Event,
  findResourceStopEvidence,
  type Instant,
  isMember,
  isUnitFullyActiveOnNode,
  isVirtualIp,
  millisBetween,
  type NodeName,
  type ResourceConfig,
  resourceHierarchyByName,
  type ResourceId,
  type RuntimeResourceOverrides,
  type StrayUnitOrAddress,
  type Unit,
  type UnitName,
} from "../../model/mod.ts";
import {
  configuredInstancesOf,
  type ConfiguredResourceInstance,
  isWronglyActiveOnSeveralNodes,
  nodesWithActiveUnitMember,
  type PlannedAction,
} from "../scheduler/mod.ts";
import {
  chooseSplitBrainWinner,
  type SplitBrainWinner,
  type SplitBrainWinnerCandidate,
} from "./split_brain.ts";

/**
 * Tracks the last active node of each resource that runs on only one node. That is the node where
 * it was last seen running, or where the DC last started it. hb may assume that no other node runs
 * the resource, even one whose state is unknown. See "Stop evidence" in src/engine/safety.md.
 */
export class LastActiveNodeTracker {
  readonly #lastNodes = new Map<ResourceId, NodeName>();
  /** For each resource, the nodes that may have run it and are not yet known to have stopped it. */
  readonly #seenOn = new Map<ResourceId, Set<NodeName>>();
  /**
   * The resources that an administrator may have moved manually, because their node was in
   * maintenance mode. A resource stays in this set until all nodes have probed it again.
   */
  readonly #mayHaveMoved = new Set<ResourceId>();
  readonly #ranAllAlong = new Set<ResourceId>();
  #config: ClusterConfig | null = null;
  #instances: readonly ConfiguredResourceInstance[] = [];

  get byResource(): ReadonlyMap<ResourceId, NodeName> {
    return this.#lastNodes;
  }

  clear(): void {
    this.#lastNodes.clear();
  }

  /**
   * Updates the last active nodes from the reports. For a promotable resource, only the promoted
   * instance counts.
   */
  observe(
    nodes: readonly ClusterNodeState[],
    config: ClusterConfig,
    exempt: ReadonlySet<ResourceId>,
  ): void {
    this.#use(config);
    for (const { resource: { id }, limit } of this.#instances) {
      const seenOn = this.#seenOn.get(id) ?? new Set();
      this.#seenOn.set(id, seenOn);
      const unconfirmed: NodeName[] = [];
      for (const node of nodes) {
        const report = node.resources?.[id];
        // A failed resource counts as active on this node, with two exceptions: the failed
        // operation was a probe, or an administrator may have moved the resource manually.
        const active = (report?.state === "started" ||
          (report?.state === "failed" && report.lastFailure?.action !== "probe" &&
            !exempt.has(id))) &&
          (limit.promoted === 0 || report.promoted);
        if (active) seenOn.add(node.name);
        if (active && isMember(node)) this.#lastNodes.set(id, node.name);
        // A node that is only assumed to be dead may start the resource behind a network partition.
        else if (node.departure?.evidence === "assumed") seenOn.add(node.name);
        else if (seenOn.has(node.name)) {
          const isDemoted = isMember(node) && report?.state === "started";
          if (isDemoted || findResourceStopEvidence(node, id) !== null) seenOn.delete(node.name);
          else unconfirmed.push(node.name);
        }
      }
      // After a split brain, for example, a second node may still run the resource. Forget the last
      // active node then, because it is no longer the only node on which the resource may run.
      const last = nodes.find(({ name }) => name === this.#lastNodes.get(id));
      if (unconfirmed.every((name) => name === last?.name)) this.#ranAllAlong.delete(id);
      else if (!this.#staysInPlace(id, limit.promoted > 0, last, nodes)) this.#lastNodes.delete(id);
      if (nodes.some(({ name, standing }) => standing === "maintenance" && seenOn.has(name))) {
        this.#mayHaveMoved.add(id);
      }
      if (!this.#mayHaveMoved.has(id)) continue;
      this.#lastNodes.delete(id);
      const isProbed = ({ resources }: ClusterNodeState) =>
        resources?.[id]?.state !== "unknown" && resources?.[id]?.busy !== "probe";
      if (nodes.every(isProbed) && nodes.every(({ standing }) => standing !== "maintenance")) {
        this.#mayHaveMoved.delete(id);
      }
    }
  }

  /**
   * True if the copy on one of two nodes has run since the doubt about the other began, or is
   * recovering from a failure. Its restart adds no risk, and there is no third node to move to.
   */
  #staysInPlace(
    id: ResourceId,
    hasRole: boolean,
    last: ClusterNodeState | undefined,
    nodes: readonly ClusterNodeState[],
  ): boolean {
    const report = last && isMember(last) && nodes.length === 2 ? last.resources?.[id] : undefined;
    const isServing = report?.state === "started" &&
      (!hasRole || (report.promoted && report.busy !== "promote"));
    if (isServing) this.#ranAllAlong.add(id);
    else if (!report?.failcount) this.#ranAllAlong.delete(id);
    return this.#ranAllAlong.has(id);
  }

  /**
   * Forgets a resource's last active node if the resource stopped there outside of hb's control. An
   * administrator may have moved the resource to a node that is now unreachable.
   */
  forgetMovedManually(
    exempt: ReadonlySet<ResourceId>,
    nodes: readonly ClusterNodeState[],
    config: ClusterConfig,
    overrides: RuntimeResourceOverrides,
  ): void {
    const parts = resourceHierarchyByName(config);
    for (const id of exempt) {
      const lastNode = this.#lastNodes.get(id);
      const node = nodes.find(({ name }) => name === lastNode);
      const report = node?.resources?.[id];
      const hasRole = this.#instances.some((one) =>
        one.resource.id === id && one.limit.promoted > 0
      );
      const isActive = report?.state === "started" && (!hasRole || report.promoted);
      if (isActive || node?.ordered[id] !== undefined) continue;
      const part = parts.get(resourceIdWithoutInstanceNumber(id));
      const meta = part === undefined
        ? {}
        : effectiveMetaAttributes(part, config.defaults, overrides);
      const isUnmanaged = meta.managed === false || meta.maintenance === true ||
        (overrides.maintenance ?? config.options.maintenanceMode);
      const isGoneAtProbe = (report?.state === "stopped" || report?.state === "started") &&
        report.history.at(-1)?.action === "probe";
      if (isUnmanaged || isGoneAtProbe) this.#lastNodes.delete(id);
    }
  }

  /**
   * Records the target nodes of the starts, migrations and promotions that were just dispatched.
   */
  begin(orders: readonly PlannedAction[]): void {
    if (orders.length === 0) return;
    const instances = new Map(this.#instances.map((one) => [one.resource.id, one]));
    for (const { kind, resource, node } of orders) {
      const instance = instances.get(resource);
      if (instance === undefined) continue;
      const activatingKinds = instance.limit.promoted > 0 ? ["promote"] : ["start", "migrate_from"];
      if (activatingKinds.includes(kind)) this.#lastNodes.set(resource, node);
    }
  }

  #use(config: ClusterConfig): void {
    if (config === this.#config) return;
    // Forget the last active node of a resource that was just added to the configuration. An
    // administrator may have started it manually before then.
    const before = new Set(this.#instances.map(({ resource }) => resource.id));
    for (const { resource: { id } } of configuredInstancesOf(config)) {
      if (!before.has(id)) this.#lastNodes.delete(id);
    }
    this.#config = config;
    this.#instances = configuredInstancesOf(config).filter(({ limit: { active, promoted } }) =>
      promoted === 1 || (promoted === 0 && active === 1)
    );
  }
}

interface UnitLocation {
  readonly node: NodeName | null;
  /**
   * False if the node has reported that it no longer runs the resource, group or promoted instance.
   */
  readonly holds: boolean;
}

/**
 * Tracks where each group or standalone resource runs, and where each promotable clone is promoted.
 * Emits an event when any of these recovers or moves. Clones that are not promotable are ignored.
 */
export class ResourceUnitMoveTracker {
  readonly #known = new Map<UnitName, UnitLocation>();

  observe(units: readonly Unit[], nodes: readonly ClusterNodeState[]): readonly Event[] {
    return units.flatMap((unit): readonly Event[] => {
      const { name, clone, members } = unit;
      const promoted = clone?.meta.promotable === true;
      if (clone !== null && !promoted) return [];
      const holds = ({ resources }: ClusterNodeState) =>
        isUnitFullyActiveOnNode(members.map(({ id }) => resources?.[id]), promoted);
      const known = this.#known.get(name);
      const last = nodes.find((node) => node.name === known?.node);
      if (known?.holds === true && last !== undefined && holds(last)) return [];
      const node = nodes.find((one) => isMember(one) && holds(one))?.name;
      if (node === undefined) {
        // If the node that last ran these resources is unreachable, assume that it still runs them.
        // It has not reported that they stopped.
        const isUnreachable = known?.holds === true && last !== undefined && !isMember(last);
        if (!isUnreachable) this.#known.set(name, { node: known?.node ?? null, holds: false });
        return [];
      }
      this.#known.set(name, { node, holds: true });
      if (known === undefined || (known.holds && known.node === node)) return [];
      const resources = members.map(({ id }) => id);
      return [{ kind: "serves", unit: name, node, promoted, resources }];
    });
  }
}

interface Resolution extends SplitBrainWinner {
  readonly foundAt: Instant;
  /**
   * True if the duplicates were cloned before the last configuration change. They are then
   * expected to still run on several nodes, so hb does not report a split brain.
   */
  readonly wasCloned: boolean;
}

export interface SplitBrainResolverInput {
  readonly config: ClusterConfig;
  readonly quorum: boolean;
  readonly units: readonly Unit[];
  /**
   * Returns the time since the node was last disconnected from the other nodes, or null if it was
   * never disconnected.
   */
  readonly cutOffFor: (node: NodeName) => number | null;
  readonly straysOn: (node: NodeName) => readonly StrayUnitOrAddress[];
}

/**
 * Resolves a split brain. For each affected resource, group or clone, it chooses the node that
 * keeps running it. That node then sends gratuitous ARP.
 */
export class SplitBrainResolver {
  readonly #kept = new Map<UnitName, Resolution>();
  readonly #announce = new Set<UnitName>();
  #units: readonly Unit[] = [];
  #members: ReadonlySet<NodeName> = new Set();
  /** The virtual IPs that a member has outside of hb's control. */
  #duplicated: ReadonlySet<ResourceId> = new Set();

  /**
   * For each resource, group or clone in a split brain, the node chosen to keep running it. The
   * entry is removed once the other nodes have stopped their copies.
   */
  get kept(): ReadonlyMap<UnitName, Resolution> {
    return this.#kept;
  }

  /**
   * The resources, groups and clones that need gratuitous ARP after a split brain. The node that
   * kept them must send it.
   */
  get announce(): ReadonlySet<UnitName> {
    return this.#announce;
  }

  /**
   * For each resource, group or clone that wrongly runs on several nodes, chooses the node that
   * keeps it. Also detects when such a split brain has ended.
   */
  resolve(
    view: SplitBrainResolverInput,
    nodes: readonly ClusterNodeState[],
    now: Instant,
  ): readonly Event[] {
    const cloned = new Set(
      this.#units.flatMap(({ clone, members }) =>
        clone === null ? [] : members.map(({ id }) => id)
      ),
    );
    this.#units = view.units;
    this.#announceEndedDuplicates(view, nodes);
    return view.units.flatMap((unit): readonly Event[] => {
      const known = this.#kept.get(unit.name);
      const activeNodes = isWronglyActiveOnSeveralNodes(unit, nodes, view)
        ? nodesWithActiveUnitMember(unit, nodes)
        : [];
      if (known === undefined && activeNodes.length < 2) return [];
      if (known === undefined) {
        const kept = chooseSplitBrainWinner(
          unit,
          activeNodes.map((name) => activeCopyOn(name, nodes, view)),
        );
        const members = unit.members.filter(({ id }) => !cloned.has(id));
        const wasCloned = members.every((member) =>
          nodesWithActiveUnitMember({ ...unit, members: [member] }, nodes).length < 2
        );
        this.#kept.set(unit.name, { ...kept, foundAt: now, wasCloned });
        this.#announce.add(unit.name);
        if (wasCloned) return [];
        const { node, rule } = kept;
        return [{
          kind: "severalHolders",
          unit: unit.name,
          holders: activeNodes,
          kept: node,
          rule,
        }];
      }
      if (activeNodes.length > 1 && activeNodes.includes(known.node)) return [];
      this.#kept.delete(unit.name);
      if (known.wasCloned) return [];
      const together = known.together + millisBetween(known.foundAt, now);
      return [{ kind: "oneHolder", unit: unit.name, kept: known.node, together }];
    });
  }

  /**
   * Requests gratuitous ARP for each virtual IP whose duplicate has ended without a stop by the DC,
   * because neighbors may have cached the other node's MAC address. Either the last stray copy is
   * gone, or a rejoining node stopped the address while it had no lease.
   */
  #announceEndedDuplicates(
    { config, units, cutOffFor, straysOn }: SplitBrainResolverInput,
    nodes: readonly ClusterNodeState[],
  ): void {
    const members = nodes.filter(isMember);
    const returned = members.filter(({ name }) =>
      !this.#members.has(name) && (cutOffFor(name) ?? Infinity) <= config.deadtime
    );
    const duplicated = new Set(
      members.flatMap(({ name }) => straysOn(name))
        .flatMap(({ kind, resource }) => kind === "address" ? [resource] : []),
    );
    const removed = this.#duplicated.difference(duplicated);
    this.#members = new Set(members.map(({ name }) => name));
    this.#duplicated = duplicated;
    if (returned.length === 0 && removed.size === 0) return;
    const wasStoppedAlone = (id: ResourceId): boolean =>
      returned.some(({ resources }) =>
        resources?.[id]?.history.some(({ action }) => action === "stop")
      );
    const hasEnded = ({ id, agent }: ResourceConfig): boolean =>
      isVirtualIp(agent) && (removed.has(id) || wasStoppedAlone(id)) &&
      nodes.some((node) => node.resources?.[id]?.state === "started");
    for (const unit of units) if (unit.members.some(hasEnded)) this.#announce.add(unit.name);
  }

  /**
   * Records that the DC has dispatched these actions. Any gratuitous ARP among them is marked as
   * done, so that it is not dispatched again.
   */
  begin(orders: readonly PlannedAction[], units: readonly Unit[]): void {
    const announced = new Set(
      orders.filter(({ kind }) => kind === "announce").map(({ resource }) => resource),
    );
    if (announced.size === 0) return;
    for (const { name, members } of units) {
      if (members.some(({ id }) => announced.has(id))) this.#announce.delete(name);
    }
  }
}

function activeCopyOn(
  name: NodeName,
  nodes: readonly ClusterNodeState[],
  { cutOffFor }: SplitBrainResolverInput,
): SplitBrainWinnerCandidate {
  const node = nodes.find((one) => one.name === name);
  const inStandby = node?.standing === "standby";
  const lacksStorage = node?.unfencing !== undefined;
  return {
    node: name,
    lacksStorage,
    inStandby,
    resources: node?.resources ?? {},
    cutOffFor: cutOffFor(name),
  };
}
