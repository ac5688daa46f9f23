/**
 * The DC's logic, which turns the nodes' reports into actions. Each epoch has its own instance.
 *
 * Each call of `Coordinator.decide` runs these steps:
 * 1. Check the reports for split brain.
 * 2. Advance the requested moves and restarts.
 * 3. Record the fencing that has been confirmed.
 * 4. Compute a plan, and begin the fencing that it requires.
 * 5. Dispatch the actions that are ready, and return the events to log.
 *
 * Invariant: without quorum, the DC dispatches actions only if `no_quorum` permits it.
 */
import { assert, type Random } from "../../base/mod.ts";
import {
  type ClusterConfig,
  type ClusterDecisionReason,
  type ClusterNodeState,
  DRAIN_MARK,
  earliestInstant,
  type Epoch,
  type Event,
  formatReasonClause,
  type Instant,
  isMember,
  type Millis,
  millisBetween,
  mustStopWithoutQuorum,
  type NodeName,
  type NodeReport,
  type RuntimeSettingsByKey,
  type Unit,
  type UnitName,
} from "../../model/mod.ts";
import {
  type BlockedUnit,
  configuredInstancesOf,
  nodeKeyFor,
  type PlacementDecision,
  type PlannedAction,
  plannerInputForNextPlan,
} from "../scheduler/mod.ts";
import { leaseExemptionOf, resourceListOf, runtimeOverridesIn } from "../settings/mod.ts";
import {
  CloneNotificationTracker,
  type ConcurrentActionLimits,
  InFlightActions,
} from "../transition/mod.ts";
import type { DispatchedAction } from "../wire/mod.ts";
import {
  LastActiveNodeTracker,
  ResourceUnitMoveTracker,
  SplitBrainResolver,
  type SplitBrainResolverInput,
} from "./active_nodes.ts";
import { FailcountCleanupBarrier, type FailcountCleanupBarrierInput } from "./cleanup_wait.ts";
import {
  buildClusterState,
  type ClusterStateInputs,
  type CoordinatorEpochState,
  type NodeStateWithoutDcOrders,
  nodesWithInFlightActions,
} from "./cluster_state.ts";
import {
  type ConfirmedEndedGeneration,
  CoordinatorFencing,
  type CoordinatorFencingInput,
} from "./coordinator_fencing.ts";
import { FailbackDelayTimer } from "./failback_delay.ts";
import { isFailbackAction } from "./failback_actions.ts";
import { advanceLastingMoves } from "./lasting_moves.ts";
import {
  advanceRestartsToStartPhase,
  endImpossibleMoves,
  updateRequestedMoves,
} from "./moves_and_restarts.ts";
import { advanceRollingRestarts } from "./rolling_restarts.ts";
import { type PlanCacheKey, Planner, type PlanWithInputClusterState } from "./planner.ts";
import type { RemovedResources } from "./removed_resources.ts";
import { ReplanNeedDetector } from "./seen_resources.ts";
import { SplitBrainRecorder } from "./split_brain_recorder.ts";

export interface CoordinatorInput
  extends
    ClusterStateInputs,
    FailcountCleanupBarrierInput,
    Omit<CoordinatorFencingInput, "fencing"> {
  readonly units: readonly Unit[];
  readonly nodes: readonly NodeStateWithoutDcOrders[];
  readonly removed: RemovedResources;
  readonly cutOffFor: (node: NodeName) => number | null;
  readonly straysOn: SplitBrainResolverInput["straysOn"];
  /**
   * True while this node shuts down. The DC then does not log blocked resources, because they are
   * expected.
   */
  readonly leaving: boolean;
}

export interface CoordinatorDecision {
  /** The actions to dispatch now. */
  readonly begun: readonly PlannedAction[];
  readonly events: readonly Event[];
  /** The runtime settings, with finished moves and restarts removed. */
  readonly settings: RuntimeSettingsByKey;
  /**
   * The nodes whose fencing was just confirmed, each with the generation of the daemon that was
   * fenced.
   */
  readonly ended: readonly ConfirmedEndedGeneration[];
}

export class Coordinator {
  readonly #orders: InFlightActions;
  readonly #notices = new CloneNotificationTracker();
  readonly #splitBrainResolver = new SplitBrainResolver();
  readonly #splitBrains = new SplitBrainRecorder();
  readonly #lastActiveNodes = new LastActiveNodeTracker();
  readonly #unitLocations = new ResourceUnitMoveTracker();
  #blocked: readonly BlockedUnit[] = [];
  /** The time at which each resource, group or clone became blocked. */
  readonly #waitingSince = new Map<UnitName, Instant>();
  readonly #planner = new Planner();
  readonly #cleanups = new FailcountCleanupBarrier();
  readonly #failback = new FailbackDelayTimer();
  readonly #seen = new ReplanNeedDetector();
  readonly fencing: CoordinatorFencing;

  /** Whether the partition had a quorum when the votes were last counted. */
  hasQuorum = false;

  constructor(readonly epoch: Epoch, random: Random, readonly since: Instant) {
    this.#orders = new InFlightActions(epoch);
    this.fencing = new CoordinatorFencing(epoch, random);
  }

  /**
   * The resources, groups and clones that cannot start or move. If the cause is probably temporary,
   * they are listed only after a delay.
   */
  get blocked(): readonly BlockedUnit[] {
    return this.#blocked;
  }

  get placements(): readonly PlacementDecision[] {
    return this.last?.transition.placements ?? [];
  }

  /** The most recent plan, with the cluster state from which it was computed. */
  get last(): PlanWithInputClusterState | null {
    return this.#planner.last;
  }

  /**
   * Computes the next part of a large plan. Returns true if no plan is ready yet, because it is
   * unfinished or planning is rate-limited. The caller can then skip `decide`.
   */
  continuePlanning(now: Instant): boolean {
    return this.#planner.continuePlanning(now);
  }

  /** The time at which `decide` must run even if nothing changes. */
  deadline(now: Instant): Instant {
    return earliestInstant(
      this.#planner.deadline(now),
      this.#cleanups.deadline(now),
      this.#failback.deadline(now),
    );
  }

  confirm(node: NodeName, resources: NodeReport["resources"]): void {
    this.#orders.confirm(node, resources);
  }

  drop(node: NodeName): void {
    this.#orders.drop(node);
    this.fencing.drop(node);
  }

  noteSent(node: NodeName, now: Instant): void {
    this.#orders.noteSent(node, now);
  }

  giveUp(node: NodeName, before: Instant): void {
    this.#orders.giveUp(node, before);
  }

  /** Whether the node has been sent actions whose results it has not reported yet. */
  isBusy(node: NodeName): boolean {
    return this.underWay(node).size > 0;
  }

  unacknowledged(node: NodeName): readonly DispatchedAction[] {
    return this.#orders.unacknowledged(node);
  }

  /**
   * Computes a plan from the current cluster state. Dispatches the planned actions that need not
   * wait for another action.
   */
  decide(view: CoordinatorInput, now: Instant): CoordinatorDecision {
    assert(
      view.quorum || !mustStopWithoutQuorum(view.config),
      "a coordinator without a quorum gives orders only where no_quorum permits that",
    );
    const nodes = nodesWithInFlightActions(view.nodes, (name) => this.#orders.underWay(name));
    this.#updateLastActiveNodes(view, nodes);
    this.#failback.observe(view.config, nodes, now);
    const found = [
      ...this.#splitBrainResolver.resolve(view, nodes, now),
      ...this.#unitLocations.observe(view.units, nodes),
    ];
    const cleared = view.removed.clearSettings(view, nodes);
    const current = this.#splitBrains.record(
      cleared,
      view,
      this.#splitBrainResolver.kept,
      nodes,
      now,
    );
    const asked = advanceRestartsToStartPhase(
      advanceLastingMoves(endImpossibleMoves(current, view, nodes), view, nodes),
      view,
      nodes,
    );
    const { settings, ended } = this.fencing.conclude({ ...view, settings: asked }, now);
    const known = { ...view, settings };
    const cacheKey = this.#cacheKeyOf(known);
    if (this.#cleanups.hasNewRequest(settings, nodes)) this.#planner.retryNow(now);
    const awaitsCleanup = this.#cleanups.mustWait(view, nodes, view.config.deadtime, now);
    // Skip planning if a node was just confirmed as fenced. The node states were computed before
    // that confirmation, so a plan would fence the node again.
    const transition = awaitsCleanup || ended.length > 0 ? null : this.#planner.plan(
      cacheKey,
      () => plannerInputForNextPlan(this.last, buildClusterState(known, nodes, this.memory)),
      now,
    );
    if (transition === null) {
      return { begun: [], events: [...found, ...this.fencing.drain()], settings, ended };
    }
    this.fencing.fenceNodes(transition.fences, known, now);
    const prepared = this.#notices.prepare(
      transition,
      (name) => reportsOf(nodes.find((node) => node.name === name)),
      (resource, name) => this.#orders.underWay(name).has(resource),
    );
    const ordered = view.removed.order(prepared, nodes, view.definitions);
    const begun = this.#orders.dispatch(ordered, limitsOf(view.config));
    this.#notices.begin(begun, transition);
    this.#lastActiveNodes.begin(begun);
    const members = new Set(nodes.filter(isMember).map(({ name }) => name));
    const blocked = this.#reportableBlocks(
      transition.blocked.filter(({ reason }) => !isUnderWay(reason, members)),
      view.config.deadtime,
      now,
    );
    this.#splitBrainResolver.begin(begun, this.last?.input.units ?? []);
    if (begun.length > 0) this.#planner.noteDispatched(cacheKey, this.#cacheKeyOf(known));
    return {
      begun,
      events: [
        ...found,
        ...this.fencing.drain(),
        ...this.#blockedEvents(blocked, view.leaving),
        ...begun.map((action) => actionEvent(action, isFailbackAction(action, this.last))),
      ],
      settings: advanceRollingRestarts(
        advanceLastingMoves(updateRequestedMoves(settings, transition, view, nodes), view, nodes),
        transition,
        view,
        nodes,
      ),
      ended,
    };
  }

  /** True if the node is lost, and its fencing has failed or is not planned, as in maintenance. */
  leavesUnfenced(name: NodeName): boolean {
    const pending = this.fencing.progress.find(({ node }) => node === name);
    if (pending !== undefined) return pending.problem !== null;
    const node = this.last?.input.nodes.find((one) => one.name === name);
    return node?.standing === "unclean";
  }

  #cacheKeyOf(
    { config, definitions, nodes, quorum, settings, wallSeconds, outdatedReplicas, positions }:
      CoordinatorInput,
  ): PlanCacheKey {
    return [
      config,
      definitions,
      quorum,
      settings,
      JSON.stringify([outdatedReplicas, positions]),
      // Date rules are evaluated again every minute.
      Math.floor(wallSeconds / 60),
      this.#orders.version,
      this.#failback.isDue,
      [...this.#splitBrainResolver.kept].map(([unit, { node }]) => `${unit} ${node}`).join(),
      [...this.#splitBrainResolver.announce].join(),
      [...this.#lastActiveNodes.byResource].join(),
      ...nodes.flatMap((node) => [
        this.#seen.revisionOf(node, this.#orders.underWay(node.name)),
        ...planKeyOf(node),
      ]),
    ];
  }

  /**
   * The DC's own records since its election, such as where each resource last ran. They supplement
   * the nodes' reports.
   */
  get memory(): CoordinatorEpochState {
    const { kept, announce } = this.#splitBrainResolver;
    const isFailbackDue = this.#failback.isDue;
    return { kept, announce, lastHolders: this.#lastActiveNodes.byResource, isFailbackDue };
  }

  /** The actions that were ordered on the node and whose results it has not reported yet. */
  underWay(node: NodeName): ReturnType<InFlightActions["underWay"]> {
    return this.#orders.underWay(node);
  }

  /**
   * Records the node on which each resource was last active. If this partition has no quorum,
   * clears the records instead, because another partition may start the resources elsewhere.
   */
  #updateLastActiveNodes(
    { config, quorum, settings }: CoordinatorInput,
    nodes: readonly ClusterNodeState[],
  ): void {
    if (!quorum) return this.#lastActiveNodes.clear();
    const exempt = new Set(nodes.flatMap(({ name }) => {
      const exemption = leaseExemptionOf(settings, name);
      return exemption === "all"
        ? configuredInstancesOf(config).map(({ resource }) => resource.id)
        : [...exemption, ...resourceListOf(settings, "manualStart", name)];
    }));
    this.#lastActiveNodes.observe(nodes, config, exempt);
    if (exempt.size > 0) {
      this.#lastActiveNodes.forgetMovedManually(
        exempt,
        nodes,
        config,
        runtimeOverridesIn(settings),
      );
    }
  }

  /**
   * Selects which blocked resources, groups and clones to report.
   * @param gracePeriod how long a temporary block must last before it is reported.
   */
  #reportableBlocks(
    blocked: readonly BlockedUnit[],
    gracePeriod: Millis,
    now: Instant,
  ): readonly BlockedUnit[] {
    const units = new Set(blocked.map(({ unit }) => unit));
    for (const unit of this.#waitingSince.keys()) {
      if (!units.has(unit)) this.#waitingSince.delete(unit);
    }
    return blocked.filter(({ unit, passing }) => {
      const start = this.#waitingSince.get(unit) ?? now;
      this.#waitingSince.set(unit, start);
      return !passing || millisBetween(start, now) >= gracePeriod;
    });
  }

  #blockedEvents(blocked: readonly BlockedUnit[], leaving: boolean): readonly Event[] {
    const before = this.#blocked;
    this.#blocked = blocked;
    if (leaving) return [];
    const reasons = blocked.map(({ unit, reason }) => ({ unit, why: formatReasonClause(reason) }));
    const known = new Map(before.map(({ unit, reason }) => [unit, formatReasonClause(reason)]));
    const news = reasons.filter(({ unit, why }) => known.get(unit) !== why);
    const units = new Set(blocked.map(({ unit }) => unit));
    const over = before.filter(({ unit }) => !units.has(unit));
    return [
      ...news.map(({ unit, why }): Event => ({ kind: "blocked", unit, why })),
      ...over.map(({ unit }): Event => ({ kind: "unblocked", unit })),
    ];
  }
}

/**
 * True if `reason` is only a wait for a start, stop or probe in progress. Such a wait is not
 * reported as a block, because the operation's own timeout limits it.
 */
const isUnderWay = (reason: ClusterDecisionReason, members: ReadonlySet<NodeName>): boolean =>
  reason.kind === "operation" ||
  (reason.kind === "unknown" && members.has(reason.node));

const limitsOf = ({ options }: ClusterConfig): ConcurrentActionLimits => ({
  cluster: options.batchLimit === 0 ? Infinity : options.batchLimit,
  node: options.nodeActionLimit === 0 ? Infinity : options.nodeActionLimit,
});

/**
 * Returns a node's resource states, for use in clone notifications. Returns an empty object if the
 * node is offline. Returns null if the node is unreachable, so that it is not notified.
 */
function reportsOf(node: ClusterNodeState | undefined): NodeReport["resources"] | null {
  if (node === undefined || node.standing === "offline") return {};
  return isMember(node) ? node.resources : null;
}

const actionEvent = (
  { node, resource, kind, because, meta }: PlannedAction,
  failback: boolean,
): Event => ({
  kind: "action",
  node,
  resource,
  action: kind,
  because: failback ? "it fails back to a preferred node" : formatReasonClause(because),
  ...failback && { failback },
  ...DRAIN_MARK in meta && { drains: true },
});

const planKeyOf = nodeKeyFor("plan");
