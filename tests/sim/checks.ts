/** Checks the safety invariants after every event, and convergence after the faults have ended. */
import type { Operation, Outcome } from "../../src/engine/executor/mod.ts";
import {
  compareEpochs,
  type Epoch,
  type Instant,
  type NodeName,
  reasonText,
} from "../../src/model/mod.ts";
import { verify } from "../unit/engine/scheduler/verify.ts";
import type { Daemon } from "./cluster.ts";
import { NoticeWatch } from "./notices.ts";
import { Operator } from "./operator.ts";
import { Promises, Sequence } from "./promises.ts";
import type { Stage } from "./scene.ts";
import { isWholeOn, unsettled } from "./settled.ts";
import { Violation } from "./violation.ts";

export { Violation };

/** Observes a cluster from outside, and throws a `Violation` if an invariant fails. */
export class Watch {
  readonly operator: Operator;
  readonly #epochs = new WeakMap<Daemon, Epoch>();
  readonly #plans = new Map<NodeName, unknown>();
  readonly #promises: Promises;
  readonly #sequence: Sequence;
  readonly #notices = new NoticeWatch();
  #calmSince: Instant | null = null;
  #still = false;

  constructor(private readonly scene: Stage) {
    this.operator = new Operator(scene);
    this.#promises = new Promises(scene);
    this.#sequence = new Sequence(scene);
  }

  afterStep(name: NodeName, daemon: Daemon): void {
    // Check the epoch only every 20 events, because a snapshot costs more than a step.
    if (this.scene.cluster.events % 20 === 0) this.#epochsNeverGoBack(name, daemon);
    this.#plansAreSound(name, daemon);
    this.#sequence.afterStep();
    if (this.scene.strict) this.#promises.check();
  }

  /** Called when an agent starts, with a null outcome, and again when it exits. */
  onAgent(name: NodeName, operation: Operation, outcome: Outcome | null): void {
    const { id } = operation.resource;
    if (operation.action === "start" && outcome === null && this.scene.strict) {
      this.#sequence.atStart(id, name);
      if (this.scene.load === "world") this.#promises.atStart(id, name);
    }
    if (outcome === null) this.#releaseKeepsOrder(name, operation);
    else this.operator.onAgent(name, operation, outcome);
    this.#notices.onAgent(name, operation, outcome, this.scene.cluster.now);
  }

  #releaseKeepsOrder(name: NodeName, operation: Operation): void {
    const { cluster } = this.scene;
    const blocker = cluster.host(name).blockerOf(operation);
    if (blocker === null) return;
    if (cluster.daemons.get(name)?.node.snapshot(cluster.now).phase !== "releasing") return;
    const { action, resource } = operation;
    throw new Violation(`${action} of ${resource.id} begins while ${blocker} runs on ${name}`);
  }

  #epochsNeverGoBack(name: NodeName, daemon: Daemon): void {
    const { epoch } = daemon.node.snapshot(this.scene.cluster.now);
    if (epoch === null) return;
    const before = this.#epochs.get(daemon) ?? null;
    if (compareEpochs(epoch, before) < 0) throw new Violation(`${name}: its epoch went back`);
    this.#epochs.set(daemon, epoch);
  }

  #plansAreSound(name: NodeName, { node }: Daemon): void {
    const plan = node.lastPlan;
    if (plan === null || plan === this.#plans.get(name)) return;
    this.#plans.set(name, plan);
    const wrong = verify(plan.transition, plan.input);
    if (wrong.length > 0) throw new Violation(`${name}: ${wrong.join("; ")}`);
    const [first] = plan.transition.actions;
    if (this.#still && first !== undefined) {
      throw new Violation(`not settled any more: ${first.id} because ${reasonText(first.because)}`);
    }
  }

  /** Marks the end of the faults. Agents no longer fail from now on. */
  calm(): void {
    for (const host of this.scene.cluster.hosts.values()) host.reliable = true;
    this.#calmSince = this.scene.cluster.now;
  }

  /** Makes any further planned action a violation. */
  nothingMore(): void {
    this.#still = true;
  }

  /** Returns the reason why the cluster has not converged, or null if it has. */
  settled(): string | null {
    const problem = unsettled(this.scene);
    if (problem !== null || this.#calmSince === null) return problem;
    const [missing] = this.#notices.missing(
      this.#calmSince,
      (id, name) => isWholeOn(id, name, this.scene),
    );
    return missing === undefined ? null : `no notice after the ${missing}`;
  }
}

/** Repairs all temporary faults, powers the hosts on and starts their daemons. */
export function mend({ cluster }: Stage): void {
  cluster.network.heal();
  cluster.network.clearUp();
  cluster.mail.mishandlings.clear();
  cluster.outside.mend();
  cluster.readiness.repairAll();
  for (const name of cluster.names) {
    const host = cluster.host(name);
    // Peers reject a daemon whose generation is older than its clone's, so restart it.
    if (host.hadTwin) cluster.kill(name);
    host.hadTwin = false;
    host.powered = true;
    host.disk.refuses = null;
    host.mishaps.clear();
    host.faults.clear();
    cluster.thaw(name);
    cluster.resume(name);
    cluster.start(name);
  }
}
