/**
 * The DC's work in one epoch.
 *
 *     reports ─► split-brain check ─► moves, restarts ─► fencing ─► plan ─► orders, events
 *
 * Invariant: without quorum, the DC dispatches actions only if `no_quorum` permits it.
 */
import { assert, type Random } from "../../base/mod.ts";
import {
  type ClusterConfig,
  type ClusterNodeState,
  earliest,
  type Epoch,
  type Event,
  type Instant,
  isMember,
  isQuorumBound,
  type Millis,
  type NodeName,
  type NodeReport,
  type Reason,
  reasonText,
  type Settings,
  since,
  type Unit,
  type UnitName,
} from "../../model/mod.ts";
import {
  type Action,
  type Blocked,
  instancesIn,
  nextInput,
  type Placement,
  readinessKey,
} from "../scheduler/mod.ts";
import { exemptionOf, overridesIn } from "../settings/mod.ts";
import { InFlightActions, type Limits, Notices } from "../transition/mod.ts";
import type { Order } from "../wire/mod.ts";
import { LastActiveNodes, Places, SplitBrainResolver } from "./active_nodes.ts";
import { type CleanupView, CleanupWait } from "./cleanup_wait.ts";
import {
  type CoordinatorMemory,
  pictureOf,
  type PictureSources,
  type SeenNode,
  withOrders,
} from "./cluster_state.ts";
import {
  CoordinatorFencing,
  type CoordinatorFencingView,
  type EndedLife,
} from "./coordinator_fencing.ts";
import { FailbackDelay } from "./failback_delay.ts";
import { endMoves, endRestarts, settleMoves } from "./moves_and_restarts.ts";
import { type Basis, type Planned, Planner } from "./planner.ts";
import { RemovedResources } from "./removed_resources.ts";
import { awaitRenames } from "./renamed_resources.ts";
import { SeenResources } from "./seen_resources.ts";
import { SplitBrainRecorder } from "./split_brain_recorder.ts";

export interface CoordinatorView
  extends PictureSources, CleanupView, Omit<CoordinatorFencingView, "fencing"> {
  readonly units: readonly Unit[];
  readonly nodes: readonly SeenNode[];
  readonly cutOffFor: (node: NodeName) => number | null;
  /** This node is shutting down. Blocked resources are then expected, and are not logged. */
  readonly leaving: boolean;
}

export interface Decision {
  /** The actions to dispatch now. */
  readonly begun: readonly Action[];
  readonly events: readonly Event[];
  /** The runtime settings, with finished moves and restarts removed. */
  readonly settings: Settings;
  /** The generations that were just confirmed as fenced. */
  readonly ended: readonly EndedLife[];
}

export class Coordinator {
  readonly #orders: InFlightActions;
  readonly #notices = new Notices();
  readonly #severalHolders = new SplitBrainResolver();
  readonly #splitBrains = new SplitBrainRecorder();
  readonly #lastHolders = new LastActiveNodes();
  readonly #places = new Places();
  #blocked: readonly Blocked[] = [];
  /** Since when each unit has been blocked. */
  readonly #waitingSince = new Map<UnitName, Instant>();
  readonly #planner = new Planner();
  readonly #cleanups = new CleanupWait();
  readonly #failback = new FailbackDelay();
  readonly #removed = new RemovedResources();
  readonly #seen = new SeenResources();
  readonly fencing: CoordinatorFencing;

  /** Whether the partition had a quorum when the votes were last counted. */
  hasQuorum = false;

  constructor(readonly epoch: Epoch, random: Random, readonly since: Instant) {
    this.#orders = new InFlightActions(epoch);
    this.fencing = new CoordinatorFencing(epoch, random);
  }

  /** The blocked units, except those whose obstacle is expected to clear by itself. */
  get blocked(): readonly Blocked[] {
    return this.#blocked;
  }

  get placements(): readonly Placement[] {
    return this.last?.transition.placements ?? [];
  }

  /** The last plan and its input. */
  get last(): Planned | null {
    return this.#planner.last;
  }

  /** Computes the next stage of a large plan. Returns true if `decide` can be skipped for now. */
  goOn(now: Instant): boolean {
    return this.#planner.goOn(now);
  }

  /** The time at which `decide` must run even if nothing changes. */
  deadline(now: Instant): Instant {
    return earliest(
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
    this.#orders.noteSaid(node, now);
  }

  giveUp(node: NodeName, before: Instant): void {
    this.#orders.giveUp(node, before);
  }

  /** Whether the node has outstanding orders. */
  isBusy(node: NodeName): boolean {
    return this.underWay(node).size > 0;
  }

  unacknowledged(node: NodeName): readonly Order[] {
    return this.#orders.unacknowledged(node);
  }

  /**
   * Plans from the current cluster state, and dispatches the actions that have no pending
   * prerequisites.
   */
  decide(view: CoordinatorView, now: Instant): Decision {
    assert(
      view.quorum || !isQuorumBound(view.config),
      "a coordinator without a quorum gives orders only where no_quorum permits that",
    );
    const nodes = withOrders(view.nodes, (name) => this.#orders.underWay(name));
    this.#noteHolders(view, nodes);
    this.#failback.observe(view.config, nodes, now);
    const found = [
      ...this.#severalHolders.resolve(view, nodes, now),
      ...this.#places.see(view.units, nodes),
    ];
    this.#removed.configure(view.config);
    const cleared = this.#removed.clearSettings(view, nodes);
    const current = this.#splitBrains.record(cleared, view, this.#severalHolders.kept, nodes, now);
    const asked = endRestarts(endMoves(current, view, nodes), view, nodes);
    const { settings, ended } = this.fencing.conclude({ ...view, settings: asked }, now);
    const known = { ...view, settings };
    const basis = this.#basisOf(known);
    if (this.#cleanups.hasNewRequest(settings, nodes)) this.#planner.retryNow(now);
    const isHeld = this.#cleanups.holds(view, nodes, view.config.deadtime, now);
    // `nodes` predates the confirmations in `ended`, so a plan would fence a node that was just
    // confirmed off.
    const transition = isHeld || ended.length > 0 ? null : this.#planner.plan(
      basis,
      () => nextInput(this.last, pictureOf(known, nodes, this.memory)),
      now,
    );
    if (transition === null) {
      return { begun: [], events: [...found, ...this.fencing.drain()], settings, ended };
    }
    this.fencing.pursue(transition.fences, known, now);
    const prepared = this.#notices.prepare(
      transition,
      (name) => reportsOf(nodes.find((node) => node.name === name)),
      (resource, name) => this.#orders.underWay(name).has(resource),
    );
    const ordered = this.#removed.orderStops(awaitRenames(prepared, { ...view, nodes }), nodes);
    const begun = this.#orders.release(ordered, limitsOf(view.config));
    this.#notices.begin(begun, transition);
    this.#lastHolders.begin(begun);
    const members = new Set(nodes.filter(isMember).map(({ name }) => name));
    const blocked = this.#tellable(
      transition.blocked.filter(({ reason }) => !isUnderWay(reason, members)),
      view.config.deadtime,
      now,
    );
    this.#severalHolders.begin(begun, this.last?.input.units ?? []);
    if (begun.length > 0) this.#planner.noteBegun(basis, this.#basisOf(known));
    return {
      begun,
      events: [
        ...found,
        ...this.fencing.drain(),
        ...this.#tellBlocked(blocked, view.leaving),
        ...begun.map(tellAction),
      ],
      settings: settleMoves(settings, transition, view, nodes),
      ended,
    };
  }

  #basisOf({ config, definitions, nodes, quorum, settings, wallSeconds }: CoordinatorView): Basis {
    return [
      config,
      definitions,
      quorum,
      settings,
      // Date rules are evaluated again every minute.
      Math.floor(wallSeconds / 60),
      this.#orders.version,
      this.#failback.isDue,
      [...this.#severalHolders.kept].map(([unit, { node }]) => `${unit} ${node}`).join(),
      [...this.#severalHolders.announce].join(),
      [...this.#lastHolders.byResource].join(),
      ...nodes.flatMap((node) => [
        this.#seen.revisionOf(node, this.#orders.underWay(node.name)),
        node.standing,
        node.unclean?.kind,
        node.fenceProblem,
        node.reach,
        node.unfencing,
        readinessKey(node),
        node.sameConfig,
        node.resources === null,
        JSON.stringify(node.attributes),
      ]),
    ];
  }

  /** What this coordinator remembers besides the nodes' reports. */
  get memory(): CoordinatorMemory {
    const { kept, announce } = this.#severalHolders;
    const isFailbackDue = this.#failback.isDue;
    return { kept, announce, lastHolders: this.#lastHolders.byResource, isFailbackDue };
  }

  /** The node's outstanding orders: those whose results it has not reported yet. */
  underWay(node: NodeName): ReturnType<InFlightActions["underWay"]> {
    return this.#orders.underWay(node);
  }

  /**
   * The last active nodes are reliable only with quorum, because otherwise another DC may start
   * resources.
   */
  #noteHolders(
    { config, quorum, settings }: CoordinatorView,
    nodes: readonly ClusterNodeState[],
  ): void {
    if (!quorum) return this.#lastHolders.clear();
    const exempt = new Set(nodes.flatMap(({ name }) => {
      const exemption = exemptionOf(settings, name);
      return exemption === "all"
        ? instancesIn(config).map(({ resource }) => resource.id)
        : exemption;
    }));
    this.#lastHolders.see(nodes, config, exempt);
    if (exempt.size > 0) {
      this.#lastHolders.forgetMovedManually(exempt, nodes, config, overridesIn(settings));
    }
  }

  /** Filters out transient obstacles until they have lasted for `patience`. */
  #tellable(blocked: readonly Blocked[], patience: Millis, now: Instant): readonly Blocked[] {
    const units = new Set(blocked.map(({ unit }) => unit));
    for (const unit of this.#waitingSince.keys()) {
      if (!units.has(unit)) this.#waitingSince.delete(unit);
    }
    return blocked.filter(({ unit, passing }) => {
      const start = this.#waitingSince.get(unit) ?? now;
      this.#waitingSince.set(unit, start);
      return !passing || since(start, now) >= patience;
    });
  }

  #tellBlocked(blocked: readonly Blocked[], leaving: boolean): readonly Event[] {
    const before = this.#blocked;
    this.#blocked = blocked;
    if (leaving) return [];
    const told = blocked.map(({ unit, reason }) => ({ unit, why: reasonText(reason) }));
    const known = new Map(before.map(({ unit, reason }) => [unit, reasonText(reason)]));
    const news = told.filter(({ unit, why }) => known.get(unit) !== why);
    const units = new Set(blocked.map(({ unit }) => unit));
    const over = before.filter(({ unit }) => !units.has(unit));
    return [
      ...news.map(({ unit, why }): Event => ({ kind: "blocked", unit, why })),
      ...over.map(({ unit }): Event => ({ kind: "unblocked", unit })),
    ];
  }
}

/**
 * A running start, stop or probe is not reported as an obstacle, because its own timeout ends it.
 */
const isUnderWay = (reason: Reason, members: ReadonlySet<NodeName>): boolean =>
  reason.kind === "operation" || reason.kind === "before" ||
  (reason.kind === "unknown" && members.has(reason.node));

const limitsOf = ({ options }: ClusterConfig): Limits => ({
  cluster: options.batchLimit === 0 ? Infinity : options.batchLimit,
  node: options.nodeActionLimit === 0 ? Infinity : options.nodeActionLimit,
});

/**
 * A node's resources for clone notifications. Empty for an offline node, and null for an
 * unreachable one, which is not notified.
 */
function reportsOf(node: ClusterNodeState | undefined): NodeReport["resources"] | null {
  if (node === undefined || node.standing === "offline") return {};
  return isMember(node) ? node.resources : null;
}

const tellAction = ({ node, resource, kind, because }: Action): Event => ({
  kind: "action",
  node,
  resource,
  action: kind,
  because: reasonText(because),
});
