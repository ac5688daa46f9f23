/**
 * Checks that hb stops a healthy resource or fences a node only after a fault or command that
 * justifies it. `causes.ts` lists what each fault and command justifies. For example:
 *
 * - A resource failure does not justify stopping an unrelated resource.
 * - The loss of a node does not justify a stop on a node that keeps quorum.
 * - A loss of quorum does not justify stopping a stateless instance.
 * - A quick daemon restart justifies no stop and no fencing.
 *
 * All justifications expire once the cluster has had time to react to the latest fault or command.
 */
import {
  type RawAgentRunResult,
  type ResourceAgentOperation,
  resourceIdWithoutInstanceNumber,
} from "../../../src/engine/executor/mod.ts";
import { isTwoNodeCluster } from "../../../src/engine/membership/mod.ts";
import {
  type Millis,
  type NodeName,
  type ResourceId,
  statelessResourcesOf,
  unitsOf,
} from "../../../src/model/mod.ts";
import type { Effect } from "../../../src/engine/node/mod.ts";
import { type DisruptionCause, disruptionCauseOf } from "./causes.ts";
import type { SimulatedCluster } from "../cluster/cluster.ts";
import type { Fault } from "../faults/fault.ts";
import type { RunSpec } from "../generate/run_spec.ts";
import { type DependencyGraph, dependencyGraphOf } from "./dependencies.ts";
import { Violation } from "./violation.ts";

/**
 * The cluster gets this many deadtimes to react to a fault or command. `initdead` and
 * `failure_timeout` are added to that time.
 */
const REACTION = 6;

/**
 * This check is disabled if a larger fraction of datagrams is lost or late. On such a network, a
 * lease can expire at any time, so no resource stop can be called an error.
 */
const MAX_LOSS = 0.055;

export class HarmChecker {
  readonly #dependencies: DependencyGraph;
  readonly #reaction: Millis;
  #isActive: boolean;
  #causes: DisruptionCause[] = [];
  #expiresAt = -Infinity;
  /**
   * For each node whose daemon is down, the time at which it went down. A quick daemon restart does
   * not count as down.
   */
  readonly #absent = new Map<NodeName, number>();
  /** Nodes that had no running daemon at some time during the current period of faults. */
  readonly #missed = new Set<NodeName>();
  /** Nodes that were asked to shut down cleanly and have not started again. */
  readonly #leaving = new Set<NodeName>();
  /** For each node, the time at which the latest quick restart of its daemon ends. */
  readonly #restartEnds = new Map<NodeName, number>();
  /**
   * The resources that have failed so far. A later `hb cleanup` or automatic retry may recover
   * them, so any resource stops needed for that recovery are acceptable.
   */
  readonly #failed = new Set<string>();

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly spec: Pick<
      RunSpec,
      "config" | "networkConditions" | "hardware" | "permanentFaults"
    >,
  ) {
    const { config, networkConditions: { loss, late = 0 } } = spec;
    const expiry = Math.max(...config.resources.map(({ failureTimeout }) => failureTimeout));
    this.#dependencies = dependencyGraphOf(config);
    this.#reaction = config.initdead + expiry + REACTION * config.deadtime;
    // Disable the check if too many datagrams are lost or late. Also disable it if the nodes run
    // different hb versions, because they then cannot read some messages, even when retransmitted.
    this.#isActive = loss + late <= MAX_LOSS && spec.hardware.versions === undefined;
    for (const name of cluster.names) this.#absent.set(name, cluster.now);
    if (spec.permanentFaults === undefined) return;
    const { at, ways, withoutArbiter } = spec.permanentFaults;
    const unreliable = ways.flatMap(({ from, to }) => [from, to]);
    const arbiter = withoutArbiter.length > 0 ? { arbiter: true } as const : {};
    cluster.at(
      cluster.now + at as typeof cluster.now,
      () => this.#add({ unreliable, ...arbiter, for: Infinity }),
    );
  }

  /** Stops checking, because the faults are over and the simulator begins to repair the hosts. */
  end(): void {
    this.#isActive = false;
  }

  /**
   * Marks the cluster's reaction to all earlier faults and commands as finished. Any later stop or
   * fencing needs a new fault or command to justify it.
   */
  expireCauses(): void {
    this.#expiresAt = -Infinity;
  }

  /**
   * Records which resource stops and fencing actions are acceptable after this fault. Call it
   * before injecting the fault.
   */
  onFault(fault: Fault): void {
    const cause = disruptionCauseOf(fault, this.cluster);
    if (cause !== null) this.#add(cause);
    else if (fault.kind === "kill") this.#noteRestart(fault.node, fault.for);
    if (fault.kind === "leave") this.#leaving.add(fault.node);
    if (fault.kind === "ask" && fault.request.kind === "cleanup") {
      this.#add({ resources: [...this.#failed] });
    }
  }

  /**
   * Records a quick restart of a node's daemon. The new daemon inherits the lease, so the restart
   * normally justifies no resource stop. The lease may still expire in two cases:
   * - The daemon restarts again before it has renewed the lease.
   * - A peer has just failed and is not yet declared dead.
   */
  #noteRestart(node: NodeName, length: Millis): void {
    const { now, config: { deadtime } } = this.cluster;
    const hasJustFailed = [...this.#absent].some(([name, since]) =>
      !this.#leaving.has(name) && now - since < 1.5 * deadtime
    );
    const previous = this.#restartEnds.get(node) ?? -Infinity;
    const hasPeer = this.cluster.daemons.keys().some((name) => name !== node);
    if ((hasPeer && now - previous < deadtime / 2) || hasJustFailed) {
      this.#add({ unreliable: [node], for: length });
    }
    this.#restartEnds.set(node, now + length);
  }

  afterStep(): void {
    if (!this.#isActive) return;
    const { names, daemons, now, config } = this.cluster;
    for (const name of names) {
      const isAbsent = !daemons.has(name) && now > (this.#restartEnds.get(name) ?? -Infinity);
      if (isAbsent === this.#absent.has(name)) continue;
      this.#add({});
      this.#missed.add(name);
      if (isAbsent) {
        this.#absent.set(name, now);
        const unreliable = [...this.#restartEnds].filter(([, end]) => now - end < config.keepalive);
        this.#add({ unreliable: unreliable.map(([node]) => node) });
      } else {
        this.#absent.delete(name);
        this.#leaving.delete(name);
      }
    }
  }

  /**
   * Records a resource failure that an agent or a health check detected. The stops needed to
   * recover that resource are then acceptable.
   */
  #recordFailure(
    node: NodeName,
    { resource, action }: Pick<ResourceAgentOperation, "resource" | "action">,
  ): void {
    const policies = [...Object.values(resource.onFail), ...resource.monitors.map((m) => m.onFail)];
    const mayFence = action === "stop" || action === "demote" || policies.includes("fence");
    this.#failed.add(resourceIdWithoutInstanceNumber(resource.id));
    this.#add({
      resources: [resourceIdWithoutInstanceNumber(resource.id)],
      unreliable: mayFence ? [node] : [],
      evacuated: policies.includes("standby") ? [node] : [],
    });
  }

  onAgent(
    name: NodeName,
    operation: ResourceAgentOperation,
    outcome: RawAgentRunResult | null,
  ): void {
    if (!this.#isActive) return;
    const { action, resource: { id } } = operation;
    if (outcome !== null) {
      if (this.#hasFailed(name, operation, outcome)) this.#recordFailure(name, operation);
      return;
    }
    const isStop = action === "stop" || action === "demote" || action === "migrate_to";
    if (!isStop || !this.cluster.host(name).running.has(id) || this.#mayStop(id, name)) return;
    throw new Violation(`needless: ${action} of the healthy ${id} on ${name}`);
  }

  #hasFailed(
    name: NodeName,
    { action, role, resource }: ResourceAgentOperation,
    outcome: RawAgentRunResult,
  ): boolean {
    if (outcome.kind !== "exited") return true;
    const { running, misreported } = this.cluster.host(name);
    if (misreported.has(resource.id)) return true;
    if (action === "probe") return ![0, 7, 8].includes(outcome.status);
    if (action === "start" && !running.has(resource.id)) return true;
    return outcome.status !== (action === "monitor" && role === "promoted" ? 8 : 0);
  }

  /** Records that a service has died or lost its IP address, which justifies its recovery. */
  onLoss(name: NodeName, id: ResourceId): void {
    const resource = this.spec.config.resources.find((each) =>
      each.id === resourceIdWithoutInstanceNumber(id)
    );
    if (resource !== undefined) this.#recordFailure(name, { resource, action: "monitor" });
  }

  onEffect(name: NodeName, effect: Effect): void {
    if (!this.#isActive) return;
    if (effect.kind === "panic") this.onSelfFence(name, effect.why);
    if (effect.kind !== "runFence") return;
    const { action, target } = effect.operation;
    if (target === null || (action !== "off" && action !== "reboot")) return;
    if (!this.#mayFence(target)) throw new Violation(`needless: ${name} fences ${target}`);
    this.#add({ unreliable: [target], for: effect.operation.timeout });
  }

  onSelfFence(name: NodeName, why: string): void {
    if (!this.#isActive || this.#mayLoseLease(name)) return;
    throw new Violation(`needless: ${name} fences itself: ${why}`);
  }

  #add(cause: DisruptionCause): void {
    this.#expire();
    this.#causes.push(cause);
    const end = this.cluster.now + (cause.for ?? 0) + this.#reaction;
    this.#expiresAt = Math.max(this.#expiresAt, end);
  }

  #expire(): void {
    if (this.cluster.now <= this.#expiresAt) return;
    this.#causes = [];
    this.#missed.clear();
  }

  #any(holds: (cause: DisruptionCause) => boolean | undefined): boolean {
    this.#expire();
    return this.#causes.some(holds);
  }

  #isUnreliable(node: NodeName): boolean {
    return this.#any(({ unreliable }) => unreliable?.includes(node));
  }

  #wasAbsent(node: NodeName): boolean {
    this.#expire();
    return this.#absent.has(node) || this.#missed.has(node);
  }

  /**
   * Returns true if fencing the node is justified. A node that shut down cleanly may be fenced only
   * if another node has also failed or left.
   */
  #mayFence(node: NodeName): boolean {
    if (this.#mayLoseLease(node)) return true;
    if (!this.#absent.has(node) || !this.#leaving.has(node)) return this.#wasAbsent(node);
    return this.cluster.names.some((name) =>
      name !== node && (this.#isUnreliable(name) || this.#wasAbsent(name))
    );
  }

  #mayLoseLease(node: NodeName): boolean {
    const { config, hardware } = this.spec;
    if (this.#isUnreliable(node)) return true;
    const others = config.nodes.filter(({ name }) => name !== node);
    if (isTwoNodeCluster(config)) return others.some(({ name }) => this.#isUnreliable(name));
    const lost = others.filter(({ name }) => this.#isUnreliable(name) || this.#wasAbsent(name));
    const votesOf = (nodes: typeof config.nodes): number =>
      nodes.reduce((sum, { votes }) => sum + votes, 0);
    const arbiter = config.arbiter === null ? 0 : 1;
    // Assume that the arbiter's vote is unavailable if the arbiter is slow or has a fault. Assume
    // the same if a node is unreliable, because the arbiter may have granted its vote to that node.
    const mayLackArbiter = hardware.slowestArbiter > 0 ||
      this.#any((cause) => cause.arbiter || (cause.unreliable ?? []).length > 0);
    const missing = votesOf(lost) + (mayLackArbiter ? arbiter : 0);
    return missing * 2 >= votesOf(config.nodes) + arbiter;
  }

  #mayStop(id: ResourceId, node: NodeName): boolean {
    const { tied, isPinned } = this.#dependencies.of(resourceIdWithoutInstanceNumber(id));
    const { config } = this.spec;
    // With utilization, another resource can displace even a stateless instance.
    const staysUp = statelessResourcesOf(config).has(id) &&
      config.options.placementStrategy === "default";
    if (!isPinned && !staysUp && this.#any(() => true)) return true;
    if (this.#any(({ resources }) => resources?.some((name) => tied.has(name)))) return true;
    if (this.#any(({ evacuated }) => evacuated?.includes(node))) return true;
    if (this.#leaving.has(node)) return true;
    return !staysUp && (this.#mayLoseLease(node) || this.#isDuplicate(id, node));
  }

  /**
   * Returns true if another host, which has a fault, also runs this resource or a member of its
   * group. The DC may resolve this split brain by stopping the resource on either host.
   */
  #isDuplicate(id: ResourceId, node: NodeName): boolean {
    const { cluster } = this;
    const unit = unitsOf(cluster.config).find(({ members }) => members.some((m) => m.id === id));
    if (unit === undefined || unit.clone !== null) return false;
    return [...cluster.hosts].some(([name, { running }]) =>
      name !== node && this.#isUnreliable(name) && unit.members.some((m) => running.has(m.id))
    );
  }
}
