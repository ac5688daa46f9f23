/**
 * The DC's side of fencing: which nodes must be fenced, the progress of each, and the confirmed
 * results.
 */
import {
  doesAttemptProveNodeFenced,
  Fencer,
  type FencerInput,
  type NodeToFence,
} from "../fencing/mod.ts";
import type { Random } from "../../base/mod.ts";
import {
  type ClusterConfig,
  type ClusterDecisionReason,
  type Epoch,
  type Event,
  type FenceAction,
  type FenceOrder,
  type FencingReport,
  formatReasonClause,
  type Instant,
  isStorageFenceAttempt,
  millisBetween,
  NEVER,
  type NodeName,
  powerFenceDevicesOf,
  type RuntimeSettingsByKey,
} from "../../model/mod.ts";
import type { PlannedFencing } from "../scheduler/mod.ts";
import {
  clearFenceConfirmation,
  clearFenceRequest,
  type DaemonStillRunningPredicate,
  fenceConfirmationsIn,
  fenceRequestsIn,
} from "../settings/mod.ts";

export interface CoordinatorFencingInput extends Omit<FencerInput, "fencing"> {
  readonly self: NodeName;
  readonly config: ClusterConfig;
  readonly quorum: boolean;
  readonly settings: RuntimeSettingsByKey;
  readonly isGenerationAlive: DaemonStillRunningPredicate;
  readonly isReachable: (node: NodeName) => boolean;
  /**
   * Whether the node is absent: no member receives its heartbeats, and its lease has certainly
   * expired.
   */
  readonly isAbsent: (node: NodeName) => boolean;
  /**
   * The recent fencing attempts and the fence device states that each member reports, including
   * this node.
   */
  readonly fencingReports: readonly (readonly [NodeName, FencingReport])[];
}

/**
 * A confirmation that a node's daemon no longer runs. It applies to the given generation of the
 * daemon and to all earlier generations.
 */
export interface ConfirmedEndedGeneration {
  readonly node: NodeName;
  readonly generation: number;
  /**
   * True if no power device fenced the node: it was fenced only by a watchdog or by cutting off its
   * storage. Resources in maintenance mode may then still be running on it.
   */
  readonly mayBeRunning?: boolean;
}

export interface CompletedFencingResults {
  /** The runtime settings, with completed fence requests removed. */
  readonly settings: RuntimeSettingsByKey;
  readonly ended: readonly ConfirmedEndedGeneration[];
}

export class CoordinatorFencing {
  readonly #fencer: Fencer;
  readonly #sent = new Set<number>();
  /**
   * The `hb fence` requests that were reported as failed, by target node. The target may have been
   * powered off despite the failure. If hb later fences that node automatically, it repeats the
   * requested action, because a reboot would undo the power-off.
   */
  readonly #unconfirmed = new Map<
    NodeName,
    { readonly action: FenceAction; readonly at: Instant }
  >();
  #needs: readonly PlannedFencing[] = [];

  constructor(epoch: Epoch, random: Random) {
    this.#fencer = new Fencer(epoch, random);
  }

  /**
   * Collects the finished fencing operations: results from fence devices, and confirmations from
   * `hb fence confirm`. It runs before the DC computes each plan.
   */
  conclude(view: CoordinatorFencingInput, now: Instant): CompletedFencingResults {
    const confirmed = this.#applyConfirmations(view);
    for (const [node, report] of view.fencingReports) this.#fencer.confirm(node, report);
    this.fenceNodes(this.#needs, view, now);
    const over = [...confirmed.ended];
    let settings = withoutCompletedRequests(confirmed.settings, view);
    for (const result of this.#fencer.drain()) {
      const { target: node } = result;
      if (result.kind === "fenced") {
        const mayBeRunning = result.by.length === 0 ||
          !powerFenceDevicesOf(view.config.fencing, node).some(({ name }) =>
            result.devices.includes(name)
          );
        over.push({ node, generation: result.generation, mayBeRunning });
      }
      settings = clearFenceRequest(settings, node, view.self);
      this.#unconfirmed.delete(node);
    }
    const failed = this.#fencer.progress.filter(({ problem }) => problem !== null);
    for (const { node, action } of fenceRequestsIn(settings, view.isGenerationAlive)) {
      if (!failed.some((one) => one.node === node)) continue;
      settings = clearFenceRequest(settings, node, view.self);
      this.#unconfirmed.set(node, { action, at: now });
    }
    return { settings, ended: over };
  }

  /**
   * Starts or continues the fencing of two sets of nodes: those that the last plan wants fenced
   * (`fences`), and those that administrators asked to fence.
   */
  fenceNodes(fences: readonly PlannedFencing[], view: CoordinatorFencingInput, now: Instant): void {
    this.#needs = fences;
    const { fencing, deadtime } = view.config;
    for (const [node, { at }] of this.#unconfirmed) {
      // Discard a failed fence request if its target is still reachable `deadtime` after the
      // failure. That proves that the target was not powered off.
      if (view.isReachable(node) && millisBetween(at, now) >= deadtime) {
        this.#unconfirmed.delete(node);
      }
    }
    const meant = fences.map((need) => {
      const action = this.#unconfirmed.get(need.node)?.action ?? need.action;
      return action === "on" ? need : { ...need, action };
    });
    this.#fencer.want(needsFrom(meant, view), { ...view, fencing }, now);
  }

  drain(): readonly Event[] {
    return this.#fencer.drainEvents();
  }

  /**
   * Applies the confirmations from `hb fence confirm`. A confirmation takes effect once the DC has
   * quorum and the confirmed node's lease has expired. If that node still sends heartbeats, the
   * confirmation is wrong and is discarded.
   */
  #applyConfirmations(
    { settings, quorum, isGenerationAlive, isReachable, isAbsent, self }: CoordinatorFencingInput,
  ): CompletedFencingResults {
    const asked = quorum
      ? fenceConfirmationsIn(settings, isGenerationAlive).filter(({ node }) =>
        isReachable(node) || isAbsent(node)
      )
      : [];
    return {
      settings: asked.reduce((all, { node }) => clearFenceConfirmation(all, node, self), settings),
      ended: asked.filter(({ node }) => !isReachable(node)),
    };
  }

  get progress(): Fencer["progress"] {
    return this.#fencer.progress;
  }

  /** Stops waiting for fencing results from a node that has left the partition. */
  drop(node: NodeName): void {
    this.#fencer.drop(node);
  }

  unacknowledged(node: NodeName): readonly FenceOrder[] {
    return this.#fencer.unacknowledged(node);
  }

  /**
   * Returns the fencing commands to send to a peer. By default, only new commands are returned. If
   * `again` is true, all commands that the peer has not acknowledged are returned.
   */
  toSend(node: NodeName, again: boolean): readonly FenceOrder[] {
    const orders = this.unacknowledged(node);
    const news = orders.filter(({ serial }) => !this.#sent.has(serial));
    for (const { serial } of news) this.#sent.add(serial);
    return again ? orders : news;
  }

  /**
   * Returns the next future time at which fencing has work to do, or `NEVER`. Calls to fence
   * devices that are already due need no timer, because the DC makes them after it computes its
   * next plan.
   */
  deadline(now: Instant): Instant {
    const due = this.#fencer.deadline();
    return due > now ? due : NEVER;
  }
}

/**
 * Removes completed fence requests from the runtime settings. They can remain there if an earlier
 * DC fenced the node but could not remove the request.
 */
function withoutCompletedRequests(
  settings: RuntimeSettingsByKey,
  { isGenerationAlive, fencingReports, self, config }: CoordinatorFencingInput,
): RuntimeSettingsByKey {
  const attempts = fencingReports.flatMap(([, report]) => report.attempts);
  return fenceRequestsIn(settings, isGenerationAlive).reduce(
    (all, { node, action, requestedAt }) => {
      const isDone = attempts.some((attempt) =>
        attempt.target === node && attempt.wall >= requestedAt * 1000 &&
        (attempt.action === action ||
          (action === "reboot" && isStorageFenceAttempt(config.fencing, attempt))) &&
        doesAttemptProveNodeFenced(config.fencing, attempt)
      );
      return isDone ? clearFenceRequest(all, node, self) : all;
    },
    settings,
  );
}

const FAILURES: readonly ClusterDecisionReason["kind"][] = ["notStoppedThere", "failedThere"];

/**
 * Returns the nodes to fence. A node is always included if an administrator asked to fence it. The
 * nodes that the plan wants to fence are included only if the DC has quorum or `no_quorum` is
 * "ignore".
 */
function needsFrom(
  fences: readonly PlannedFencing[],
  view: CoordinatorFencingInput,
): readonly NodeToFence[] {
  const mayFence = view.quorum || view.config.noQuorum === "ignore";
  const requests = fenceRequestsIn(view.settings, view.isGenerationAlive);
  const asked = new Set(requests.map(({ node }) => node));
  return [
    ...requests.map(({ node, action }) => ({
      node,
      action,
      because: "an administrator requested it",
      delay: 0,
      byOperator: true,
    })),
    ...fences.filter(({ node, waits }) => mayFence && !waits && !asked.has(node))
      .map((need) => ({
        ...need,
        because: formatReasonClause(need.because),
        byOperator: false,
        needsPowerOff: FAILURES.includes(need.because.kind),
      })),
  ];
}
