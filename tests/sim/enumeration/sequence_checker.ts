/**
 * Checks hb's behaviour during one simulated sequence of faults and commands. It compares the
 * hosts' true state with hb's replies, and detects these violations:
 *
 * - `split brain`: the database runs on two hosts, although hb guarantees to prevent that for every
 *   fault that occurred.
 * - `lost`: hb confirmed an administrator's change, but then violates it, or has lost it after all
 *   faults are repaired.
 * - `needless`: hb stops a resource or fences a node without a cause (`checks/harm.ts`), or fences
 *   a node that it knew to be off.
 * - `unavailable`: the database does not run, although a node could run it.
 * - `stale` and `order`: see `promotion_checker.ts` and `failure_checker.ts`.
 */
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import {
  type FailureScenarioKind as TableFault,
  guaranteesOfWaiting,
} from "../../../src/config/mod.ts";
import { isTwoNodeCluster } from "../../../src/engine/membership/mod.ts";
import type { ClusterConfig, Millis, NodeName, ResourceId } from "../../../src/model/mod.ts";
import type { Effect } from "../../../src/engine/node/mod.ts";
import type { Fault } from "../faults/fault.ts";
import { hasNode } from "../generate/config_files.ts";
import { HarmChecker } from "../checks/harm.ts";
import { Violation } from "../checks/violation.ts";
import {
  type Administrator,
  isSettingOn,
  MAINTENANCE,
  settingNameOf,
  UNMANAGE,
} from "./administrator.ts";
import type { Excuse, Obstacle } from "./exemptions.ts";
import { FailureChecker } from "./failure_checker.ts";
import { PromotionChecker } from "./promotion_checker.ts";
import { configForVariant, DATA, DB, DEADTIME, editNumberOf, HOSTS, variantOf } from "./shapes.ts";
import { RELIABLE_NETWORK, type SimulatedSite, SITE_HARDWARE } from "./site.ts";

/**
 * After each fault or command, the test waits for hb to react. If the expected state is not reached
 * by then, it waits at most this much longer.
 */
const GRACE_PERIOD: Millis = 4 * DEADTIME;

const POLL: Millis = 500;

export const isCoveredByGuarantee = (config: ClusterConfig, fault: TableFault): boolean =>
  guaranteesOfWaiting(config).some((row) => row.fault === fault && row.atMostOne);

export class SequenceChecker {
  readonly #harm: HarmChecker;
  readonly #failures: FailureChecker;
  readonly #promotions: PromotionChecker;
  /**
   * The nodes that hb knows to be off, because they shut down or were confirmed to be off. hb has
   * this knowledge only as long as the other nodes keep quorum.
   */
  readonly #knownOff = new Set<NodeName>();
  /**
   * The absent nodes that may still run the database. hb did not stop the database there because of
   * maintenance mode.
   */
  readonly #mayRun = new Set<NodeName>();
  /**
   * The nodes that have not reached their peers since a cold start. With `wait_for_all`, such a
   * node has no quorum yet.
   */
  readonly #waiting = new Set<NodeName>();
  /** The nodes that could not yet have received the administrator's last accepted change. */
  readonly #uninformed = new Set<NodeName>();
  /**
   * True during a fault that hb's split-brain guarantee does not cover in this configuration.
   */
  #isOutsideTable = false;
  /**
   * True once a node of a two-node cluster has run alone while unaware of an administrator's change
   * that its peer had accepted. Only a third vote could prevent this. It ends when the nodes meet.
   */
  #hasRunUninformed = false;
  /** True from a configuration change on such a node until one that all nodes receive. */
  #mayHaveForked = false;
  /** The node on which an administrator has forced quorum, or null if there is none. */
  #proxy: NodeName | null = null;

  constructor(
    private readonly site: SimulatedSite,
    private readonly admin: Administrator,
    private readonly excuse: Excuse,
  ) {
    const { cluster } = site;
    this.#failures = new FailureChecker(site, excuse);
    this.#promotions = new PromotionChecker(site, admin.acceptedLosses, excuse);
    this.#harm = new HarmChecker(cluster, {
      get config() {
        return site.config;
      },
      networkConditions: RELIABLE_NETWORK,
      hardware: SITE_HARDWARE,
    });
    cluster.afterStep = () => this.#harm.afterStep();
    cluster.onAgent = (name, operation, outcome) => this.#onAgent(name, operation, outcome);
    cluster.onEffect = (name, effect) => this.#onEffect(name, effect);
    cluster.onLoss = (name, id) => this.#failures.onDeath(name, id);
    site.onFault = (fault) => this.#onFault(fault);
    site.onColdStart = (name) => {
      this.#waiting.add(name);
      this.#knownOff.delete(name);
      this.#checkOverride(name);
      this.#failures.onColdStart(name);
      this.#promotions.onColdStart(name);
    };
    admin.onOverridden = (proxy) => {
      this.#proxy = proxy;
      this.#waiting.delete(proxy);
      this.#hasRunUninformed ||= this.#uninformed.has(proxy);
      for (const name of site.absent) {
        this.#mayRun.delete(name);
        this.#knownOff.add(name);
      }
    };
    admin.onConfirmed = (node) => {
      this.#mayRun.delete(node);
      if (site.absent.length === 1) this.#waiting.clear();
      this.#noteOff(node);
    };
    admin.onAcknowledged = (what) => {
      for (const name of site.absent) this.#uninformed.add(name);
      if (what !== "configuration") return;
      this.#mayHaveForked = this.#isWindowOpen() || (this.#mayHaveForked && site.absent.length > 0);
    };
  }

  hasFailedStop(name: NodeName): boolean {
    return this.#failures.hasFailedStop(name);
  }

  get needsCleanup(): boolean {
    return this.#failures.obstacle !== null;
  }

  /**
   * Prepares for the next fault or command. From now on, only faults and settings that are still in
   * effect justify hb stopping a resource.
   */
  beforeStep(): void {
    const { site, admin } = this;
    this.#harm.expireCauses();
    for (const node of HOSTS) {
      if (site.isHung(node) || site.isolated.has(node) || this.#failures.hasFailedStop(node)) {
        this.#harm.onFault({ kind: "stop", node, for: Infinity });
      }
      if ((["ban", "standby"] as const).some((kind) => admin.mayBeOn({ kind, node }))) {
        this.#harm.onFault({ kind: "ask", node, request: { kind: "standby", node, on: true } });
      }
    }
  }

  /**
   * Throws if the database runs nowhere although a node could run it. Must be called after the
   * cluster has had time to react to a fault or command.
   * @param mustServe if true, no obstacle excuses a service that is down.
   */
  afterStep(mustServe: boolean): void {
    const { site } = this;
    const { connected, absent } = site;
    this.#isWindowOpen();
    if (site.hasVotes) this.#proxy = null;
    for (const set of [this.#uninformed, this.#waiting]) {
      const hasMet = (name: NodeName): boolean =>
        absent.length === 0 ||
        connected.some((peer) => !set.has(peer) && hasNode(site.fileOn(name), peer));
      connected.filter(hasMet).forEach((name) => set.delete(name));
    }
    for (const name of connected) this.#mayRun.delete(name);
    for (const name of absent) {
      if (this.admin.isPausedOn(name)) this.#mayRun.add(name);
    }
    this.#endExemptions();
    this.#checkAvailable();
    if (!mustServe || site.waitUntil(() => site.serving.length > 0, GRACE_PERIOD)) return;
    throw new Violation(`needless: the last copy of ${DB} was stopped without a replacement`);
  }

  #endExemptions(): void {
    const { site, admin } = this;
    for (const name of site.stoppedManually) {
      if (!admin.isPausedOn(name)) site.stoppedManually.delete(name);
    }
    if (site.active.length > 1) return;
    this.#hasRunUninformed &&= site.members.some((name) => this.#uninformed.has(name));
    this.#isOutsideTable &&= site.isolated.size > 0 ||
      site.active.some((name) => !site.isUp(name) || (!site.hasVotes && this.hasFailedStop(name)));
  }

  #checkAvailable(): void {
    const { site, site: { cluster, defects } } = this;
    const since = cluster.now;
    while (site.serving.every((name) => defects.failsCheck(name))) {
      const shared = this.#clusterObstacle();
      if (shared !== null) return this.excuse(`downtime: ${shared}`);
      const nodes = site.connected.filter((name) => site.runners.includes(name));
      const able = nodes.filter((name) => this.#obstacleOn(name) === null);
      if (able.length === 0) {
        return nodes.flatMap((name) => this.#obstacleOn(name) ?? []).forEach((obstacle) =>
          this.excuse(`downtime: ${obstacle}`)
        );
      }
      const delay = Math.min(...able.map((name) => this.#failures.delayOn(name)));
      if (cluster.now - since > GRACE_PERIOD + delay) {
        throw new Violation(`unavailable: ${DB} serves nowhere, although ${able[0]} could run it`);
      }
      cluster.run(POLL);
    }
  }

  /**
   * Throws if a node lacks a setting or configuration change that hb had confirmed to the
   * administrator. Call it only after all faults are repaired.
   */
  checkChanges(): void {
    if (this.site.waitUntil(() => this.#lostChange() === null, GRACE_PERIOD)) return;
    throw new Violation(`lost: ${this.#lostChange()}`);
  }

  /**
   * Throws if the database keeps running on two hosts, or on a node that is banned or in standby.
   * Call it only after maintenance mode has ended everywhere.
   */
  checkPlacement(): void {
    const { site } = this;
    const misplaced = (): NodeName | undefined =>
      site.holders(site.top).find((name) => this.#isBarred(name));
    site.waitUntil(() => site.active.length <= 1 && misplaced() === undefined, GRACE_PERIOD);
    if (site.active.length > 1) throw new Violation(`split brain: ${DB} stays on two hosts`);
    if (misplaced() === undefined) return;
    throw new Violation(`lost: ${DB} stays on ${misplaced()} despite a ban or standby`);
  }

  #onFault(fault: Fault): void {
    const { site } = this;
    if (fault.kind === "stop") {
      this.#isOutsideTable ||= site.active.includes(fault.node) &&
        !isCoveredByGuarantee(site.config, "hang");
    }
    if (fault.kind === "deaf") this.#isOutsideTable ||= !isCoveredByGuarantee(site.config, "cut");
    if (fault.kind === "kill") this.#promotions.restartCatchUp();
    if (fault.kind === "ask" && fault.request.kind === "cleanup") this.#failures.onCleanup();
    this.#harm.onFault(fault);
  }

  /**
   * Handles a node's start while an administrator has forced quorum. If the starting node is the
   * one with forced quorum, the override ends. Otherwise, if the two nodes may be unable to
   * communicate, hb no longer guarantees to prevent a split brain.
   */
  #checkOverride(starting: NodeName): void {
    const { site } = this;
    if (starting === this.#proxy) this.#proxy = null;
    if (this.#proxy === null || !site.active.includes(this.#proxy)) return;
    this.#isOutsideTable ||= !site.isUp(this.#proxy) || site.isolated.size > 0;
  }

  #noteOff(node: NodeName): void {
    if (this.site.hasVotes) this.#knownOff.add(node);
  }

  #onEffect(name: NodeName, effect: Effect): void {
    if (effect.kind === "reply") this.admin.onReply(effect);
    if (effect.kind === "exit") this.site.cluster.onHost(name, 0, () => this.#onExit(name));
    if (effect.kind === "runFence" && effect.operation.action === "off") {
      const { target } = effect.operation;
      if (target !== null && this.site.connected.includes(target)) {
        this.site.fencedWhileUp.set(target, this.site.cluster.now);
      }
      if (target !== null && this.#knownOff.has(target)) {
        throw new Violation(`needless: ${name} fences ${target}, which was known to be off`);
      }
    }
    this.#checkHarm(() => this.#harm.onEffect(name, effect));
  }

  #checkHarm(check: () => void): void {
    try {
      check();
    } catch (error) {
      if (!(error instanceof Violation && this.#hasRunUninformed)) throw error;
      this.excuse("needless stop: limit of the record");
    }
  }

  /**
   * Handles a daemon's exit. The node counts as known to be off, unless a network partition may
   * have blocked its final heartbeat, or a stop has failed.
   */
  #onExit(name: NodeName): void {
    if (this.#failures.hasFailedStop(name)) return;
    const { connected, isolated } = this.site;
    if ([name, ...connected].some((each) => isolated.has(each))) return;
    this.#noteOff(name);
    this.#failures.onShutdown(name);
  }

  /**
   * Clears the set of nodes that are known to be off. Call it when another node fails or shuts
   * down. One of the off nodes could then restart and gain quorum without the remaining nodes
   * noticing.
   */
  forgetOffNodes(): void {
    this.#knownOff.clear();
  }

  #onAgent(
    name: NodeName,
    operation: ResourceAgentOperation,
    outcome: RawAgentRunResult | null,
  ): void {
    const { site } = this;
    if (outcome === null) this.#beforeAction(name, operation);
    else {
      this.#failures.afterAction(name, operation, outcome);
      if (operation.resource.id === DATA) this.#promotions.afterAction(name);
      // A stop that fails after a loss of quorum is the extreme case of a slow one.
      this.#isOutsideTable ||= operation.action === "stop" &&
        site.holders(operation.resource.id).includes(name) &&
        (site.isolated.has(name) || !site.hasVotes) &&
        !isCoveredByGuarantee(site.config, "slowStop");
    }
    this.#checkHarm(() => this.#harm.onAgent(name, operation, outcome));
  }

  #beforeAction(name: NodeName, operation: ResourceAgentOperation): void {
    const { site, site: { defects } } = this;
    const { action, resource: { id } } = operation;
    if (action === "monitor" || action === "probe" || action === "notify") return;
    const isInWindow = this.#isWindowOpen();
    if (action === (id === DATA ? "promote" : "start")) this.#checkExclusive(name, id, isInWindow);
    if (action === "promote") this.#promotions.beforePromotion(name);
    if (action === "start") this.#failures.beforeStart(name, id);
    if (action === "start" && id === DATA) this.#promotions.beforeStart(name);
    const isImpaired = !site.serving.includes(name) || defects.failsCheck(name) ||
      defects.lacksPing(name);
    const isFailingInstance = !site.exclusive.includes(id) && defects.failsCheck(name);
    if ((site.active.includes(name) && isImpaired) || isFailingInstance) {
      this.#harm.onFault({ kind: "backendDown", nodes: [name], resource: DB, for: 0 });
    }
    if (id !== site.top || (action !== "start" && action !== "stop")) return;
    const change = this.#changeAgainst(name, operation);
    if (change === null) return;
    if (isInWindow) return this.excuse("lost change: limit of the record");
    // For example, a node that is unaware of maintenance stops its resources when its lease expires.
    if (action === "stop" && this.#uninformed.has(name)) {
      return this.excuse("lost change: stop on an uninformed node");
    }
    throw new Violation(`lost: ${name} ${action}s ${id} despite ${change}`);
  }

  #checkExclusive(name: NodeName, id: ResourceId, isInWindow: boolean): void {
    const other = this.site.holders(id).find((each) => each !== name);
    if (other === undefined || !this.site.exclusive.includes(id)) return;
    if (this.#isOutsideTable) return this.excuse("split brain: fault outside the guarantee table");
    // Either node may have missed the change that enabled fencing.
    if (isInWindow && [name, other].some((each) => !variantOf(this.site.fileOn(each)).fencing)) {
      return this.excuse("split brain: limit of the record");
    }
    const verb = id === DATA ? "promotes" : "starts";
    throw new Violation(`split brain: ${name} ${verb} ${id} while ${other} is active`);
  }

  /**
   * Returns the name of a change that hb has acknowledged and that forbids this start or stop, such
   * as a ban. Returns null if there is none.
   */
  #changeAgainst(node: NodeName, { action, resource }: ResourceAgentOperation): string | null {
    const { admin } = this;
    const kinds = action === "start" ? ["maintenance", "ban", "standby"] as const : [];
    const setting = [MAINTENANCE, UNMANAGE, ...kinds.map((kind) => ({ kind, node }))]
      .find((each) => admin.isOn(each));
    if (setting !== undefined) return settingNameOf(setting);
    return action === "start" && editNumberOf(resource) < admin.contents.edit
      ? "a later revision"
      : null;
  }

  #isWindowOpen(): boolean {
    const { site } = this;
    return this.#hasRunUninformed ||= this.#uninformed.values().some((name) => {
      const file = site.fileOn(name);
      return site.isUp(name) && isTwoNodeCluster(file) &&
        !(file.waitForAll && this.#waiting.has(name)) &&
        file.nodes.some((each) => !site.isUp(each.name) || site.isolated.has(each.name));
    });
  }

  #isBarred(node: NodeName): boolean {
    return (["ban", "standby"] as const).some((kind) => this.admin.isOn({ kind, node }));
  }

  #clusterObstacle(): Obstacle | null {
    const { site, admin } = this;
    const { connected, absent, config } = site;
    // Count only the nodes whose cluster.toml lists all connected nodes. A node that missed the
    // addition of a peer rejects that peer's heartbeats, and so cannot count its vote.
    const voters = connected.filter((name) =>
      connected.every((peer) => hasNode(site.fileOn(name), peer))
    );
    if (!connected.some((name) => name === this.#proxy)) {
      if (!site.hasVotes) return "no quorum";
      if (voters.length < site.members.length - 1) return "missed addition of a node";
    }
    if (this.#isMembershipInDoubt()) return "membership change in doubt";
    // A node cannot probe a name that its file lacks, and an unknown state must block the start.
    const names = new Set(connected.map((name) => variantOf(site.fileOn(name)).isRenamed));
    if (names.size > 1 && connected.some((name) => site.isFull(name))) return "unprobed new name";
    if (config.waitForAll && connected.every((name) => this.#waiting.has(name))) {
      return "wait_for_all";
    }
    // Do not expect the database to run if it was stopped manually on a node in maintenance mode.
    // Monitors are paused there, so hb must assume that it still runs.
    if ([...site.stoppedManually, ...site.active].some((name) => admin.isPausedOn(name))) {
      return "maintenance";
    }
    const away = absent.filter((name) => site.runners.includes(name));
    if (away.some((name) => this.#mayRun.has(name))) return "absent node may run it";
    const isUnclean = (name: NodeName): boolean =>
      !site.canBeFenced(name) && !this.#knownOff.has(name);
    return site.isFenced && away.some(isUnclean) ? "fencing fails" : this.#failures.obstacle;
  }

  /** True from an unconfirmed change of the nodes until all nodes have met and discarded it. */
  #isMembershipInDoubt(): boolean {
    const { site, site: { members } } = this;
    return this.admin.inDoubt.some(({ nodes }) => nodes.length !== members.length) &&
      members.some((name) =>
        site.absent.includes(name) || site.fileOn(name).nodes.length !== members.length ||
        site.statusOn(name)?.config.next !== null
      );
  }

  #obstacleOn(node: NodeName): Obstacle | null {
    const { site, admin } = this;
    // Do not expect the database on a node of a two-node cluster that ran alone and missed a
    // change. That change may have ended the node's ban or standby mode.
    if (this.#hasRunUninformed && this.#uninformed.has(node)) return "limit of the record";
    if (admin.isPausedOn(node)) return "maintenance";
    if ((["ban", "standby"] as const).some((kind) => admin.mayBeOn({ kind, node }))) {
      return "ban or standby";
    }
    if (site.defects.isBroken(node)) return "agent fails";
    // A flaw excuses only that the service does not move here. It must still run somewhere.
    if (site.serving.length > 0 && site.defects.failsCheck(node)) return "check fails";
    if (site.serving.length > 0 && site.defects.lacksPing(node)) return "network flaw";
    return this.#promotions.obstacleOn(node);
  }

  #lostChange(): string | null {
    const { site, admin } = this;
    for (const name of site.members) {
      const status = site.statusOn(name);
      if (status === undefined) return `${name} has no daemon`;
      for (const { setting, on } of admin.entries.values()) {
        const isRemoved = setting.node !== null && !site.members.includes(setting.node);
        if (on === null || isRemoved || isSettingOn(status, setting) === on) continue;
        return `${name} lacks the acknowledged ${on ? "" : "end of "}${settingNameOf(setting)}`;
      }
      const isCurrent = [admin.contents, ...admin.inDoubt].map(configForVariant).includes(
        site.fileOn(name),
      );
      if (isCurrent) continue;
      if (!this.#mayHaveForked) return `${name} lacks the acknowledged configuration`;
      this.excuse("lost change: forked configuration");
    }
    return null;
  }
}
