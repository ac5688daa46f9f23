/**
 * Stops the resources that a previous daemon left running, without joining the cluster.
 *
 * The peers see this node as unreachable, so the node must act as if it had lost quorum. It uses
 * the same stop order as in that case, and the same exceptions for maintenance mode and unmanaged
 * resources. Every other configured resource gets a stop operation, because the saved state may not
 * record the latest start.
 */
import {
  type AgentTraitsMap,
  deriveResourceExecutorConfig,
  Executor,
  type ExecutorEffect,
  type FinishedOperation,
  type LocalStopOrDemoteStep,
  localStopOrder,
  resourceIdWithoutInstanceNumber,
  type SavedResourceStates,
} from "../../executor/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  isIpAddressAgent,
  type NodeName,
  type ResourceId,
} from "../../../model/mod.ts";
import { leaseExemptionOf } from "../../settings/mod.ts";
import type { SavedState } from "../saved_state.ts";
import { RuntimeSettings } from "../settings/runtime_settings.ts";

export class LeftoverResourceStopper {
  readonly #executor: Executor;
  readonly #order: readonly LocalStopOrDemoteStep[];
  readonly #isSpared: (id: ResourceId) => boolean;
  readonly #before: SavedResourceStates;
  readonly #virtualIps: ReadonlySet<ResourceId>;
  #hasMetadata = false;

  constructor(
    private readonly config: ClusterConfig,
    private readonly self: NodeName,
    saved: SavedState | null,
    boot: string,
    now: Instant,
  ) {
    this.#before = saved?.boot === boot ? saved.resources : {};
    // The third argument is a stub for the function that hashes resource definitions. Only reports
    // to other nodes use those hashes, and this class sends no reports.
    this.#executor = new Executor(
      deriveResourceExecutorConfig(config, null, self),
      this.#before,
      () => "",
    );
    this.#order = localStopOrder(config);
    this.#virtualIps = new Set(
      config.resources.filter(({ agent }) => isIpAddressAgent(agent)).map(({ id }) => id),
    );
    const { unmanaged, settings } = new RuntimeSettings(
      self,
      saved?.settings ?? {},
      {},
      now,
    );
    unmanaged.update(config, settings, self);
    const exempt = leaseExemptionOf(settings, self);
    const isPublished = (id: ResourceId) => exempt === "all" || exempt.includes(id);
    // Leave a resource running only if the peers know that it stays on this node even without a
    // lease. Peers that do not know this would start a second copy. See `LeaseExemption`.
    this.#isSpared = (id) =>
      (unmanaged.onAllNodes(id) || isPublished(id)) &&
      !saved?.unacknowledged?.includes(id);
  }

  /**
   * Supplies the agents' meta-data, which contains the stop timeouts. Until this is called, only
   * virtual IPs are stopped.
   */
  takeAgents(agents: AgentTraitsMap, now: Instant): void {
    this.#executor.configure(deriveResourceExecutorConfig(this.config, agents, this.self), now);
    this.#hasMetadata = true;
  }

  finished(end: FinishedOperation, now: Instant): void {
    this.#executor.finished(end, now);
  }

  /** Begins the stop operations that can run now. `isDone` is true once all have finished. */
  step(now: Instant): { readonly effects: readonly ExecutorEffect[]; readonly isDone: boolean } {
    const mustWait = (id: ResourceId) =>
      !this.#hasMetadata && !this.#virtualIps.has(resourceIdWithoutInstanceNumber(id));
    const isIdle = this.#executor.stopLocally(
      this.#order,
      (id) => this.#isSpared(id) || mustWait(id),
    );
    return { effects: this.#executor.drain(now), isDone: isIdle && this.#hasMetadata };
  }

  /** The resources whose stop failed. */
  get failed(): readonly ResourceId[] {
    return this.#executor.stuck();
  }

  /**
   * Returns the resource states to save for the next daemon. A resource that had no saved state is
   * omitted, so the next daemon probes it. Such a resource was stopped only as a precaution, and a
   * failure of that stop must not raise its fail count.
   */
  saved(): SavedResourceStates {
    const entries = Object.entries(this.#executor.saved());
    return Object.fromEntries(entries.filter(([id]) => Object.hasOwn(this.#before, id)));
  }
}
