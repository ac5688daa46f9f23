/**
 * Observes the results of agents. It checks that `on_fail = "stop"` keeps a resource stopped and
 * that no resource starts without the one below it, and derives how long a recovery may take.
 */
import type {
  RawAgentRunResult,
  ResourceAgentOperation,
} from "../../../src/engine/executor/mod.ts";
import type { Millis, NodeName, ResourceId } from "../../../src/model/mod.ts";
import { Violation } from "../checks/violation.ts";
import type { Excuse, Obstacle } from "./exemptions.ts";
import { START_TIMEOUT, variantOf } from "./shapes.ts";
import type { SimulatedSite } from "./site.ts";

/** The manual's delays before a retry that moves a running resource. */
const FIRST_RETRY: Millis = 300_000;
const LONGEST_RETRY: Millis = 3_600_000;

/** A failure after which `on_fail` keeps the resource stopped. */
interface Hold {
  readonly node: NodeName;
  readonly id: ResourceId;
  readonly isRenamed: boolean;
  /** Failures are part of their node's report, and are lost if it crashes. */
  hasLeft: boolean;
  /** The nodes that saw its clean shutdown, and so must keep the hold. */
  keepers?: readonly NodeName[];
}

export class FailureChecker {
  readonly #counts = new Map<NodeName, number>();
  /** The nodes on which a stop has failed, with the boot in which it did. */
  readonly #unstopped = new Map<NodeName, string>();
  /** The services that have died unnoticed, as keys such as `n1 db`. */
  readonly #dead = new Set<string>();
  #hold: Hold | null = null;

  constructor(private readonly site: SimulatedSite, private readonly excuse: Excuse) {}

  /** The failure that keeps the service down until `hb cleanup`, if any. */
  get obstacle(): Obstacle | null {
    if (this.#hold !== null) return "on_fail";
    const { isFenced, connected } = this.site;
    // A node does not fence itself.
    const isStuck = (name: NodeName): boolean => !isFenced || connected.join() === name;
    return this.#unstopped.keys().some(isStuck) ? "failed stop" : null;
  }

  /** The longest time for which past failures and failing checks may delay a start on the node. */
  delayOn(name: NodeName): Millis {
    const { runners, defects } = this.site;
    const count = this.#counts.get(name) ?? 0;
    const backoff = count === 0 ? 0 : Math.min(LONGEST_RETRY, FIRST_RETRY * 2 ** (count - 1));
    return backoff + START_TIMEOUT * runners.filter((one) => defects.failsCheck(one)).length;
  }

  hasFailedStop(name: NodeName): boolean {
    return this.#unstopped.has(name);
  }

  onCleanup(): void {
    this.#hold = null;
    this.#unstopped.clear();
    this.#counts.clear();
  }

  onColdStart(name: NodeName): void {
    if (this.#hold?.node === name) this.#hold.hasLeft = true;
    if (this.#unstopped.get(name) === this.site.cluster.host(name).boot) return;
    this.#unstopped.delete(name);
  }

  onShutdown(name: NodeName): void {
    if (this.#hold?.node === name && !this.#hold.hasLeft) this.#hold.keepers = this.site.connected;
  }

  onDeath(name: NodeName, id: ResourceId): void {
    this.#dead.add(`${name} ${id}`);
  }

  beforeStart(name: NodeName, id: ResourceId): void {
    const { site } = this;
    const below = site.exclusive[site.exclusive.indexOf(id) - 1];
    if (below && !site.holders(below).includes(name) && !this.#dead.has(`${name} ${below}`)) {
      throw new Violation(`order: ${name} starts ${id} without ${below}`);
    }
    if (this.#hold?.id !== id) return;
    if (this.#hold.isRenamed !== this.#isRenamedOn(name)) {
      this.#hold = null;
      return this.excuse("lost on_fail: rename");
    }
    const { hasLeft, node, keepers } = this.#hold;
    if (keepers?.includes(name) || (!hasLeft && site.connected.includes(node))) {
      throw new Violation(`lost: ${name} starts ${id} despite on_fail = "stop"`);
    }
    this.excuse("lost on_fail: the failed node was lost");
  }

  #isRenamedOn(name: NodeName): boolean {
    return variantOf(this.site.fileOn(name)).isRenamed;
  }

  afterAction(
    name: NodeName,
    { action, resource: { id, monitors, check } }: ResourceAgentOperation,
    outcome: RawAgentRunResult,
  ): void {
    const { cluster, defects } = this.site;
    const hasFailed = outcome.kind !== "exited" || ![0, 8].includes(outcome.status);
    if (action === "stop") this.#dead.delete(`${name} ${id}`);
    const isFlawed = action === "stop"
      ? Boolean(check) && defects.failsCheck(name)
      : hasFailed && action !== "probe";
    if (isFlawed) this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    if (!hasFailed) return;
    if (action === "stop") this.#unstopped.set(name, cluster.host(name).boot);
    if (action === "monitor" && monitors.some(({ onFail }) => onFail === "stop")) {
      this.#hold = { node: name, id, isRenamed: this.#isRenamedOn(name), hasLeft: false };
    }
  }
}
