/**
 * Connects the engine to its split-brain safeguards: fence devices, the arbiter's vote, ping nodes
 * and the watchdog. Each safeguard has its own class; this file passes inputs to them and collects
 * their effects.
 */
import { ArbiterLease, type ArbiterLeaseStatus } from "../../arbiter/mod.ts";
import {
  type ConfirmedEndedGeneration,
  DampenedPingCounts,
  type Leadership,
  type PeerReportStore,
} from "../../coordinator/mod.ts";
import {
  doesAttemptProveNodeFenced,
  FenceExecutor,
  type ReasonNotToUnfence,
  type Unfencer,
} from "../../fencing/mod.ts";
import { type Membership, PingNodeReachabilityTracker } from "../../membership/mod.ts";
import type { Random } from "../../../base/mod.ts";
import {
  type ClusterConfig,
  distrustsVmWatchdog,
  type Epoch,
  type Event,
  type FenceAttempt,
  type FenceOrder,
  type FencingReport,
  type Instant,
  isStorageFenceAttempt,
  MAX_SENT_EXPLANATION_LENGTH,
  maxWatchdogResetDelay,
  type Millis,
  NEVER,
  type NodeName,
  type NodeReport,
  type PingNodeName,
  resourcesHeldByVmWatchdog,
  safetyPolicyOf,
  type SbdDaemonReport,
  truncateWithEllipsis,
  VM_WATCHDOG_PROBLEM,
  VM_WATCHDOG_REMEDY,
  type WallTime,
  type WatchdogDeviceStatus,
} from "../../../model/mod.ts";
import { ArbiterVoteRequestPolicy, type ArbiterVoteRequestPolicyInput } from "./arbiter_need.ts";
import type { DeadlineGettersByComponent } from "../deadlines.ts";
import type { Effect } from "../effect.ts";
import type { EngineInput } from "../input.ts";
import type { NodeEntries } from "../node_entries.ts";
import { WatchdogFeeder } from "./watchdog_feeding.ts";

export type SplitBrainSafeguardInput = Extract<
  EngineInput,
  { readonly kind: "fenceFinished" | "arbiterAnswered" | "pingAnswered" | "watchdog" | "sbd" }
>;

export interface SplitBrainSafeguardsContext extends ArbiterVoteRequestPolicyInput {
  /** True if a resource on this node has missed the deadline by which it had to stop. */
  readonly overdue: boolean;
}

interface Parts {
  readonly self: NodeName;
  readonly membership: Membership;
  readonly reports: PeerReportStore;
  readonly leadership: Leadership;
  readonly entries: NodeEntries;
}

export class Safeguards {
  readonly #fenceExecutor: FenceExecutor;
  readonly #pings: PingNodeReachabilityTracker;
  readonly #pingScores: DampenedPingCounts;
  readonly #watchdog: WatchdogFeeder;
  readonly #arbiterNeed: ArbiterVoteRequestPolicy;
  #arbiter: ArbiterLease | null = null;
  /**
   * This node's fencing attempts as of the last update. Comparing with this list shows which
   * attempts have finished since then.
   */
  #seen: readonly FenceAttempt[];
  #sbd: readonly SbdDaemonReport[] = [];
  #events: Event[] = [];
  readonly deadlines: DeadlineGettersByComponent = {
    "fence executor": () => this.#fenceExecutor.deadline(),
    "ping nodes": () => this.#pings.deadline(),
    reach: () => this.#pingScores.deadline(),
    arbiter: () => this.#arbiter?.deadline() ?? NEVER,
    "need of the arbiter": () => this.#arbiterNeed.deadline,
    watchdog: () => this.#watchdog.deadline,
  };

  constructor(
    private config: ClusterConfig,
    private readonly parts: Parts,
    attempts: readonly FenceAttempt[],
    unfenced: readonly string[],
    random: Random,
    now: Instant,
  ) {
    this.#fenceExecutor = new FenceExecutor(
      parts.self,
      config.fencing,
      attempts,
      random,
      now,
      unfenced,
    );
    this.#seen = this.#fenceExecutor.report.attempts;
    this.#pings = new PingNodeReachabilityTracker(config.pings, now);
    this.#pingScores = new DampenedPingCounts(config);
    this.#watchdog = new WatchdogFeeder(now);
    this.#arbiterNeed = new ArbiterVoteRequestPolicy(parts.membership, parts.leadership, now);
    this.#configureArbiter(config, now);
  }

  configure(config: ClusterConfig, now: Instant): void {
    this.config = config;
    this.#fenceExecutor.configure(config.fencing, now);
    this.#pings.configure(config.pings, now);
    this.#pingScores.configure(config, now);
    this.#configureArbiter(config, now);
  }

  #configureArbiter({ arbiter }: ClusterConfig, now: Instant): void {
    if (arbiter === null) this.#arbiter = null;
    else if (this.#arbiter === null) {
      const left = this.#arbiterNeed.inheritedUntil(now);
      this.#arbiter = new ArbiterLease(arbiter, this.parts.self, left, now);
      this.#emit(...this.#arbiter.tick(now));
    } else this.#emit(...this.#arbiter.configure(arbiter, now));
  }

  handleInput(input: SplitBrainSafeguardInput, now: Instant): void {
    switch (input.kind) {
      case "fenceFinished": {
        const { operation, outcome, wall, took } = input;
        return this.#fenceExecutor.finished(operation, outcome, wall, took, now);
      }
      case "arbiterAnswered":
        return this.#emit(...this.#arbiter?.answered(input.request, input.answer, now) ?? []);
      case "pingAnswered":
        this.parts.membership.isolation.noteReply(input.ping, now);
        return this.#pings.answered(input.ping, now);
      case "sbd":
        return this.#noteSbd(input.reports);
      case "watchdog":
        this.#watchdog.report = clipped(input.state);
    }
  }

  /** True if a reply from this ping node only postpones timeouts. */
  isRoutineReply(ping: PingNodeName): boolean {
    return this.#pings.states[ping] === true && !this.parts.membership.isolation.needsPeer;
  }

  #noteSbd(reports: readonly SbdDaemonReport[]): void {
    if (JSON.stringify(reports) === JSON.stringify(this.#sbd)) return;
    this.#sbd = reports;
    for (const { device, problem } of reports) this.#emit({ kind: "sbd", device, problem });
  }

  /** The state of a node's sbd daemon, from its last report. A pausing watchdog is a problem. */
  sbdOf(node: NodeName): readonly SbdDaemonReport[] {
    return this.#reportedSbdOf(node).map((report) => {
      const device = this.config.fencing.devices.find(({ name }) => name === report.device);
      const mayPause = report.isVirtual === true && distrustsVmWatchdog(this.config, node, device);
      return report.problem === null && mayPause
        ? { ...report, problem: `${VM_WATCHDOG_PROBLEM}; ${VM_WATCHDOG_REMEDY}` }
        : report;
    });
  }

  #reportedSbdOf(node: NodeName): readonly SbdDaemonReport[] {
    return node === this.parts.self ? this.#sbd : this.parts.reports.lastOf(node)?.sbd ?? [];
  }

  /** Executes fence orders from the DC, which may be this node. */
  executeFenceOrders(
    orders: readonly FenceOrder[],
    epoch: Epoch,
    wall: WallTime,
    now: Instant,
  ): void {
    for (const fence of orders) {
      this.#fenceExecutor.order(fence, { epoch, serial: fence.serial }, wall, now);
    }
  }

  get unfencer(): Unfencer {
    return this.#fenceExecutor.unfencer;
  }

  unfence(obstacle: ReasonNotToUnfence | null, now: Instant): void {
    this.#fenceExecutor.unfence(obstacle, now);
  }

  /** Extends the ping timeouts by the time for which this process was paused. */
  discountPause(length: Millis, now: Instant): void {
    this.#pings.discountPause(length, now);
  }

  /**
   * Gives up the arbiter's vote after a long pause of this process, because the vote may have been
   * lost meanwhile.
   */
  startOver(now: Instant): void {
    this.#emit(...this.#arbiter?.resetAfterPause(now) ?? []);
    this.parts.membership.setArbiter(null);
  }

  /**
   * Processes the timeouts of fence agents, ping nodes and the arbiter. Call it before any decision
   * that uses their results.
   */
  tick(now: Instant): void {
    this.#fenceExecutor.tick(now);
    this.#emit(...this.#pings.tick(now), ...this.#arbiter?.tick(now) ?? []);
    this.#lendVote();
    const { membership: { isolation, takeoverHold }, reports } = this.parts;
    this.#emit(
      ...isolation.tick(this.config, (node) => reports.lastOf(node)?.pings ?? {}, now),
      ...takeoverHold.tick(this.config, now),
    );
  }

  #lendVote(): void {
    const until = this.#arbiter?.until ?? null;
    this.parts.membership.setArbiter(until);
  }

  /**
   * The node that owns the arbiter's vote can share it with its peers. Returns how long the peers
   * may count this node's arbiter vote towards their quorum. Returns null if this node does not own
   * the vote or does not share it.
   */
  lend(config: ClusterConfig, now: Instant): Millis | null {
    return this.#arbiterNeed.lend(this.#arbiter?.until ?? null, config, now);
  }

  /**
   * Updates four things: the list of fenced nodes, the ping scores, whether this node requests the
   * arbiter's vote, and the watchdog. Call it after the DC election, because the last two depend on
   * quorum and on which node is the DC.
   */
  settle({ config, leaves, overdue, runs }: SplitBrainSafeguardsContext, now: Instant): void {
    const { leadership } = this.parts;
    this.#recordOwnFencings(config, now);
    this.#updatePingScores(now);
    const wants = this.#arbiterNeed.settle({ config, leaves, runs }, now);
    this.#emit(...this.#arbiter?.want(wants, now) ?? []);
    this.#lendVote();
    const { quorum: { held: quorum }, hadQuorum } = leadership;
    this.#watchdog.settle({ config, overdue, quorum, hadQuorum }, now);
  }

  /**
   * Records which nodes this node has fenced successfully. It does not rely on the DC to record
   * them, because the DC that requested the fencing may have failed since.
   */
  #recordOwnFencings({ fencing }: ClusterConfig, now: Instant): void {
    const { attempts } = this.#fenceExecutor.report;
    if (attempts === this.#seen) return;
    for (const attempt of attempts) {
      const isNew = this.#seen.every(({ id, state }) => id !== attempt.id || state === "underWay");
      if (isNew && doesAttemptProveNodeFenced(fencing, attempt)) {
        const mayBeRunning = isStorageFenceAttempt(fencing, attempt);
        this.recordFenced(
          [{ node: attempt.target, generation: attempt.generation, mayBeRunning }],
          now,
        );
      }
    }
    this.#seen = attempts;
  }

  #updatePingScores(now: Instant): void {
    const { self, membership, reports } = this.parts;
    this.#pingScores.note(self, this.#pings.states, now);
    for (const name of membership.names) {
      const report = membership.peer(name).kind === "alive" ? reports.of(name) : null;
      if (report === null) this.#pingScores.forget(name);
      else this.#pingScores.note(name, report.pings, now);
    }
    this.#pingScores.tick(now);
  }

  /** Records that these nodes were fenced, so that they are not fenced again. */
  recordFenced(fenced: readonly ConfirmedEndedGeneration[], now: Instant): void {
    for (const { node, generation, mayBeRunning } of fenced) {
      this.parts.entries.noteFenced(node, generation, mayBeRunning ? "fenced" : "off", now);
    }
  }

  /**
   * Returns the longest time that a node's watchdog needs to reset it after its lease expires. The
   * watchdog fires only if the node's resources have not stopped.
   *
   * Returns null if no reset is guaranteed. That is the case if the node last reported no armed
   * watchdog, if that watchdog can pause, or if the node may run resources without a lease.
   */
  watchdogOf(node: NodeName, config: ClusterConfig): Millis | null {
    const watchdog = this.#reportedWatchdogOf(node);
    if (!safetyPolicyOf(config).needsLease || watchdog?.armed !== true) return null;
    const device = config.fencing.devices.find(({ agent, targets }) =>
      agent.kind === "watchdog" && Object.hasOwn(targets, node)
    );
    return watchdog.isVirtual === true && distrustsVmWatchdog(config, node, device)
      ? null
      : maxWatchdogResetDelay(watchdog.timeout);
  }

  /** True if only a watchdog could prove the node's stop, and that watchdog can pause. */
  hasOnlyVmWatchdog(node: NodeName, config: ClusterConfig): boolean {
    return [this.#reportedWatchdogOf(node), ...this.#reportedSbdOf(node)]
      .some((report) => report?.isVirtual) && resourcesHeldByVmWatchdog(config, node).length > 0;
  }

  #reportedWatchdogOf(node: NodeName): WatchdogDeviceStatus | null {
    const { self, reports } = this.parts;
    return node === self ? this.#watchdog.report : reports.lastOf(node)?.watchdog ?? null;
  }

  pingScoreOf(node: NodeName): number | null {
    return this.#pingScores.of(node);
  }

  get fencing(): FencingReport {
    return this.#fenceExecutor.report;
  }

  get reported(): Pick<NodeReport, "fencing" | "watchdog" | "sbd" | "pings"> {
    return {
      fencing: this.#fenceExecutor.report,
      watchdog: this.#watchdog.report,
      ...this.#sbd.length > 0 && { sbd: this.#sbd },
      pings: this.#pings.states,
    };
  }

  arbiterView(now: Instant): ArbiterLeaseStatus | null {
    return this.#arbiter?.view(now) ?? null;
  }

  drain(): readonly Effect[] {
    const events = this.#events.splice(0);
    const pings = [this.#pings.takePing(), this.parts.membership.isolation.takePing()];
    return [
      ...events.map((event) => ({ kind: "report", event }) as const),
      ...this.#fenceExecutor.drain(),
      ...(this.#arbiter?.drain() ?? []).map((request) =>
        ({ kind: "askArbiter", request }) as const
      ),
      ...this.#watchdog.drain(),
      ...pings.includes(true) ? [{ kind: "ping" } as const] : [],
    ];
  }

  #emit(...events: readonly Event[]): void {
    this.#events.push(...events);
  }
}

/** Truncates the watchdog's error message, because peers reject longer texts. */
const clipped = (report: WatchdogDeviceStatus): WatchdogDeviceStatus =>
  report.problem === null
    ? report
    : { ...report, problem: truncateWithEllipsis(report.problem, MAX_SENT_EXPLANATION_LENGTH) };
