/**
 * Builds the cluster state from this node's knowledge, and runs the DC's planning while this node
 * is DC.
 *
 * `deriveNodeStates` turns the reports and heartbeats into the state of each node.
 * `Coordinator.decide` uses these states to choose the actions to dispatch.
 */
import {
  buildClusterState,
  Coordinator,
  type CoordinatorDecision,
  type CoordinatorFencingInput,
  type CoordinatorInput,
  EMPTY_COORDINATOR_EPOCH_STATE,
  type NodeStateWithoutDcOrders,
  nodesWithInFlightActions,
  type RemovedResources,
} from "../coordinator/mod.ts";
import { Random } from "../../base/mod.ts";
import {
  type ClusterConfig,
  type ClusterState,
  type Event,
  type Instant,
  instantAfter,
  isWitness,
  type Millis,
  millisBetween,
  mustStopWithoutQuorum,
  type NodeName,
  type WallClock,
} from "../../model/mod.ts";
import type { ActiveConfigWithRuntimeState, ConfigTransactions } from "../reconfiguration/mod.ts";
import type { NodeGeneration } from "../wire/mod.ts";
import { deriveNodeStates, type NodeStateParts } from "./node_states.ts";
import type { ManualStarts } from "./resources/manual_starts.ts";
import type { StrayResourceTracker } from "./resources/strays.ts";
import type { TransientAttributes } from "./settings/attributes.ts";
import type { Replicas } from "./replicas/replicas.ts";
import type { Safeguards } from "./safeguards/safeguards.ts";

interface Parts extends NodeStateParts {
  readonly manualStarts: ManualStarts;
  readonly attributes: TransientAttributes;
  readonly removed: RemovedResources;
  readonly replicas: Pick<Replicas, "verdicts" | "positions">;
  readonly safeguards: Safeguards;
  readonly strays: Pick<StrayResourceTracker, "report">;
  readonly transactions: Pick<ConfigTransactions, "isBehind" | "installationOn">;
  readonly wall: Pick<WallClock, "at">;
}

/**
 * The time after which an action sent by the DC has certainly expired, as a multiple of `deadtime`.
 * Every node rejects an action that is this old, even with the worst clock error.
 */
const STALE_ORDER_DEADTIMES = 1.5;

/**
 * The interval between dry runs of the planner on a node that is not the DC. Without them, V8 would
 * discard the planner's compiled code, and the first real plan would be slow.
 */
const REHEARSE_EVERY: Millis = 300_000;

/** The facts from which `engine/failover` predicts the loss of a node. */
export interface FailoverInput {
  readonly view: ActiveConfigWithRuntimeState;
  readonly cluster: ClusterState;
  /** The version number of each node's resource report. */
  readonly versions: readonly NodeStateWithoutDcOrders["version"][];
  /** True if an arbiter is configured and could grant its vote now. */
  readonly hasArbiter: boolean;
  /** The nodes whose watchdog would prove their stop. */
  readonly selfResetting: readonly NodeName[];
  /** The virtual machines whose stop only a watchdog could prove. */
  readonly pausable: readonly NodeName[];
}

export class Coordination {
  #rehearseAt = -Infinity as Instant;
  /**
   * The temporary `Coordinator` for a dry run of the planner, or null. Dry runs keep the planner's
   * code compiled. A large plan is computed in stages, one per call of `rehearse`.
   */
  #rehearsal: Coordinator | null = null;

  constructor(private readonly parts: Parts) {}

  /**
   * Discards the state of peers that have died, shut down or restarted. Returns `events` unchanged.
   */
  forgetPeers(events: readonly Event[]): readonly Event[] {
    const { reports, leadership, attributes } = this.parts;
    for (const event of events) {
      if (event.kind !== "peerDead" && event.kind !== "peerAlive" && event.kind !== "peerLeft") {
        continue;
      }
      // Discard the peer's report, unless the peer shut down cleanly. In that case its final report
      // remains valid.
      if (event.kind !== "peerLeft") reports.forget(event.node);
      leadership.coordinating?.drop(event.node);
      attributes.drop(event.node);
    }
    return events;
  }

  /** The planner's input, as known to this node. */
  clusterState(view: ActiveConfigWithRuntimeState, now: Instant): ClusterState {
    return this.#buildClusterState(deriveNodeStates(this.parts, view, now), view, now);
  }

  failoverInput(view: ActiveConfigWithRuntimeState, now: Instant): FailoverInput {
    const seen = deriveNodeStates(this.parts, view, now);
    return {
      view,
      cluster: this.#buildClusterState(seen, view, now),
      versions: seen.map(({ version }) => version),
      hasArbiter: this.parts.safeguards.arbiterView(now)?.problem === null,
      selfResetting: view.order.filter((name) =>
        this.parts.safeguards.watchdogOf(name, view.config) !== null
      ),
      pausable: view.order.filter((name) =>
        this.parts.safeguards.hasOnlyVmWatchdog(name, view.config)
      ),
    };
  }

  #buildClusterState(
    seen: readonly NodeStateWithoutDcOrders[],
    view: ActiveConfigWithRuntimeState,
    now: Instant,
  ): ClusterState {
    const { coordinating } = this.parts.leadership;
    const ordered = (name: NodeName) => coordinating?.underWay(name) ?? new Map();
    const nodes = nodesWithInFlightActions(seen, ordered);
    return buildClusterState(
      this.#common(view, now),
      nodes,
      coordinating?.memory ?? EMPTY_COORDINATOR_EPOCH_STATE,
    );
  }

  #common(view: ActiveConfigWithRuntimeState, now: Instant) {
    const { leadership: { coordinator, quorum, hadQuorum }, wall } = this.parts;
    const { replicas, attributes } = this.parts;
    const wallSeconds = Math.floor(wall.at(now) / 1000);
    const known = { ...view, attributes };
    const verdicts = replicas.verdicts(known, now);
    const data = {
      outdatedReplicas: verdicts.flatMap(({ outdated }) => outdated),
      hinderedReplicas: verdicts.flatMap(({ hindered }) => hindered),
      positions: replicas.positions(known, now),
    };
    return { ...view, coordinator, quorum: quorum.held, hadQuorum, wallSeconds, ...data };
  }

  /**
   * Computes a plan and returns the actions that can begin now. Returns null if this node is not DC
   * or must not plan yet.
   */
  coordinate(view: ActiveConfigWithRuntimeState, now: Instant): CoordinatorDecision | null {
    const { leadership } = this.parts;
    const { coordinating } = leadership;
    const { config } = view;
    if (coordinating === null || coordinating.continuePlanning(now)) return null;
    const nodes = deriveNodeStates(this.parts, view, now);
    for (const { name, resources } of nodes) {
      if (resources !== null) coordinating.confirm(name, resources);
      const hasStoppedFollowing = resources !== null && !leadership.isFollowedBy(name);
      if (hasStoppedFollowing) {
        coordinating.giveUp(name, instantAfter(now, -config.deadtime * STALE_ORDER_DEADTIMES));
      }
    }
    const isNew = millisBetween(coordinating.since, now) < config.deadtime;
    if (isNew && this.#isWaitingForJoins(nodes, config)) return null;
    // A DC without quorum does not plan, because its plan could stop resources that are allowed to
    // keep running. Instead, each node stops its own resources when its lease expires.
    if (mustStopWithoutQuorum(config) && !leadership.quorum.held) return null;
    // Do not plan until this node has loaded the cluster's latest cluster.toml. A plan from an
    // outdated configuration could start a disabled resource, or skip fencing.
    if (this.parts.transactions.isBehind) return null;
    const decision = coordinating.decide(this.#coordinatorView(view, nodes, now), now);
    const settings = this.parts.manualStarts.revise(decision.settings, config, nodes, now);
    return { ...decision, settings };
  }

  /**
   * Does a dry run of the planner on a node that is not the DC. It computes the plan for a failure
   * of the DC, and discards it. The planner's first run takes ten times as long as later runs (30
   * ms), which would delay a real failover. Call this only while the node is idle.
   */
  rehearse(view: () => ActiveConfigWithRuntimeState, now: Instant): void {
    const { coordinating, coordinator, accepted, quorum } = this.parts.leadership;
    const begun = this.#rehearsal;
    // A rehearsal that throws must not continue.
    this.#rehearsal = null;
    if (begun?.continuePlanning(now)) this.#rehearsal = begun;
    const isStandby = coordinating === null && accepted !== null && quorum.held;
    if (now < this.#rehearseAt || !isStandby) return;
    this.#rehearseAt = instantAfter(now, REHEARSE_EVERY);
    const known = view();
    const nodes = deriveNodeStates(this.parts, known, now).map((node): NodeStateWithoutDcOrders =>
      node.name === coordinator ? { ...node, standing: "offline", resources: null } : node
    );
    this.#rehearsal = new Coordinator(accepted, new Random(0), now);
    this.#rehearsal.decide(this.#coordinatorView(known, nodes, now), now);
  }

  #coordinatorView(
    view: ActiveConfigWithRuntimeState,
    nodes: readonly NodeStateWithoutDcOrders[],
    now: Instant,
  ): CoordinatorInput {
    const { self, reports, lifecycle: { phase } } = this.parts;
    return {
      ...this.#common(view, now),
      ...this.#fencingView(view.config, now),
      nodes,
      removed: this.parts.removed,
      cutOffFor: (name: NodeName) =>
        name === self ? view.cutOffFor : reports.of(name)?.cutOffFor ?? null,
      straysOn: (name: NodeName) =>
        (name === self ? this.parts.strays.report : reports.of(name))?.strays ?? [],
      settingsOf: (name: NodeName) => name === self ? view.settings : reports.settingsOf(name),
      leaving: phase === "leaving" || phase === "left",
    };
  }

  /**
   * Builds the DC's input for fencing. Only members that are not shutting down may run fence
   * agents.
   */
  #fencingView(
    config: ClusterConfig,
    now: Instant,
  ): Omit<CoordinatorFencingInput, "config" | "quorum" | "settings"> {
    const { self, absentNodes, membership, reports, leadership, safeguards } = this.parts;
    const others = leadership.mutualPeers().filter(({ name, keepalive }) =>
      leadership.members.includes(name) && keepalive.phase === "ready"
    ).map(({ name }) => name);
    return {
      self,
      usable: [self, ...others],
      generationOf: (name: NodeName) => leadership.generationOf(name),
      unreachableFor: (name: NodeName) => absentNodes.absentFor(name, now),
      sbdOf: (name: NodeName) => safeguards.sbdOf(name),
      devicesOf: (name: NodeName) =>
        (name === self ? safeguards.fencing : reports.lastOf(name)?.fencing)?.devices ?? [],
      watchdogOf: (name: NodeName) => safeguards.watchdogOf(name, config),
      isGenerationAlive: (requester: NodeGeneration) => leadership.isGenerationAlive(requester),
      isReachable: (name: NodeName) => name === self || membership.peer(name).kind === "alive",
      isAbsent: (name: NodeName) => absentNodes.includes(name),
      fencingReports: [
        [self, safeguards.fencing] as const,
        ...others.flatMap((name) => {
          const report = reports.of(name);
          return report === null ? [] : [[name, report.fencing] as const];
        }),
      ],
    };
  }

  /**
   * True if a connected peer has not finished joining the cluster. A new DC waits for such peers
   * before it plans, so that it can spread resources over all nodes. Joining normally takes one
   * exchange of messages, but takes longer on busy hosts.
   */
  #isWaitingForJoins(nodes: readonly NodeStateWithoutDcOrders[], config: ClusterConfig): boolean {
    const peers = this.parts.leadership.mutualPeers();
    const joining = peers.filter(({ keepalive }) => keepalive.phase !== "releasing");
    return joining.some(({ name }) =>
      !isWitness(config, name) &&
      nodes.some((node) => node.name === name && node.standing === "joining")
    );
  }
}
