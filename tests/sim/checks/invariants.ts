/** Checks the safety invariants after every event, and convergence after the faults have ended. */
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import {
  compareEpochs,
  type Epoch,
  formatReasonClause,
  type Instant,
  type NodeName,
} from "../../../src/model/mod.ts";
import { planViolations } from "../../unit/engine/scheduler/verify.ts";
import type { SimulatedDaemon } from "../cluster/cluster.ts";
import { NotificationChecker } from "./notifications.ts";
import { SimulatedOperator } from "../faults/operator.ts";
import { ExclusionChecker, StartOrderChecker } from "./guarantees.ts";
import type { RunContext } from "../generate/unscheduled_run.ts";
import { findConvergenceProblem, isUnitFullyActiveOn } from "./convergence.ts";
import { Violation } from "./violation.ts";

export { Violation };

/** Observes a cluster from outside, and throws a `Violation` if an invariant fails. */
export class InvariantChecker {
  readonly operator: SimulatedOperator;
  readonly #epochs = new WeakMap<SimulatedDaemon, Epoch>();
  readonly #plans = new Map<NodeName, unknown>();
  readonly #exclusion: ExclusionChecker;
  readonly #startOrder: StartOrderChecker;
  readonly #notifications = new NotificationChecker();
  #faultsEndedAt: Instant | null = null;
  #expectsIdle = false;

  constructor(private readonly context: RunContext) {
    this.operator = new SimulatedOperator(context);
    this.#exclusion = new ExclusionChecker(context);
    this.#startOrder = new StartOrderChecker(context);
  }

  afterStep(name: NodeName, daemon: SimulatedDaemon): void {
    // Check that the epoch never decreases, but only on every 20th event. The check needs a status
    // snapshot, which takes longer than processing an event.
    if (this.context.cluster.events % 20 === 0) this.#checkEpochMonotonic(name, daemon);
    this.#checkPlan(name, daemon);
    this.#startOrder.afterStep();
    if (this.context.strict) this.#exclusion.check();
  }

  /** Called when an agent starts, with a null outcome, and again when it exits. */
  onAgent(
    name: NodeName,
    operation: ResourceAgentOperation,
    outcome: RawAgentRunResult | null,
  ): void {
    const { id } = operation.resource;
    if (operation.action === "start" && outcome === null && this.context.strict) {
      this.#startOrder.atStart(id, name);
      if (this.context.load === "world") this.#exclusion.atStart(id, name);
    }
    if (outcome === null) this.#checkLocalStopOrder(name, operation);
    else this.operator.onAgent(name, operation, outcome);
    this.#notifications.onAgent(name, operation, outcome, this.context.cluster.now);
  }

  #checkLocalStopOrder(name: NodeName, operation: ResourceAgentOperation): void {
    const { cluster } = this.context;
    const blocker = cluster.host(name).blockerOf(operation);
    if (blocker === null) return;
    if (cluster.daemons.get(name)?.node.snapshot(cluster.now).phase !== "releasing") return;
    const { action, resource } = operation;
    throw new Violation(`${action} of ${resource.id} begins while ${blocker} runs on ${name}`);
  }

  #checkEpochMonotonic(name: NodeName, daemon: SimulatedDaemon): void {
    const { epoch } = daemon.node.snapshot(this.context.cluster.now);
    if (epoch === null) return;
    const before = this.#epochs.get(daemon) ?? null;
    if (compareEpochs(epoch, before) < 0) throw new Violation(`${name}: the epoch decreased`);
    this.#epochs.set(daemon, epoch);
  }

  #checkPlan(name: NodeName, { node }: SimulatedDaemon): void {
    const plan = node.lastPlan;
    if (plan === null || plan === this.#plans.get(name)) return;
    this.#plans.set(name, plan);
    const wrong = planViolations(plan.transition, plan.input);
    if (wrong.length > 0) throw new Violation(`${name}: ${wrong.join("; ")}`);
    const [first] = plan.transition.actions;
    if (this.#expectsIdle && first !== undefined) {
      throw new Violation(
        `not settled any more: ${first.id} because ${formatReasonClause(first.because)}`,
      );
    }
  }

  /** Marks the end of the faults. Agents no longer fail from now on. */
  endFaults(): void {
    for (const host of this.context.cluster.hosts.values()) host.reliable = true;
    this.#faultsEndedAt = this.context.cluster.now;
  }

  /**
   * Declares that the cluster must now be idle. From now on, the simulation fails if the DC plans
   * any action.
   */
  expectIdle(): void {
    this.#expectsIdle = true;
  }

  /** Returns the reason why the cluster has not converged, or null if it has. */
  convergenceProblem(): string | null {
    const problem = findConvergenceProblem(this.context);
    if (problem !== null || this.#faultsEndedAt === null) return problem;
    const [missing] = this.#notifications.missing(
      this.#faultsEndedAt,
      (id, name) => isUnitFullyActiveOn(id, name, this.context),
    );
    return missing === undefined ? null : `no notification after the ${missing}`;
  }
}

/** Repairs all temporary faults, powers the hosts on and starts their daemons. */
export function repairAllFaults({ cluster }: RunContext): void {
  cluster.network.heal();
  cluster.network.restoreUsualConditions();
  cluster.transport.datagramFaults.clear();
  cluster.external.repair();
  cluster.readiness.repairAll();
  for (const name of cluster.names) {
    const host = cluster.host(name);
    // If the simulation ran a copy of this host's virtual machine, restart the original host's
    // daemon. The peers have seen the copy's newer generation number, so they reject the original
    // daemon until it restarts.
    if (host.wasCloned) cluster.kill(name);
    host.wasCloned = false;
    host.powered = true;
    host.disk.writeError = null;
    host.agentFaults.clear();
    host.faults.clear();
    cluster.thaw(name);
    cluster.resume(name);
    cluster.start(name);
  }
}
