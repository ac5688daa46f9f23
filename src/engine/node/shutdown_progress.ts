/**
 * Detects that this node's shutdown has stalled because the DC cannot stop its resources.
 *
 * The DC normally stops the resources of a node that shuts down. However, it skips a stop that must
 * follow an impossible action. For example, a resource cannot be stopped after a failed stop, or
 * demoted if it is already demoted.
 *
 * The DC does not notify the node of a skipped stop, so the node checks for progress in the nodes'
 * reports. The shutdown has stalled if no related operation, fencing or drain has run for a while.
 */
import { type Executor, resourceIdWithoutInstanceNumber } from "../executor/mod.ts";
import type { Leadership, PeerReportStore } from "../coordinator/mod.ts";
import {
  type ClusterConfig,
  type Instant,
  isDraining,
  type Millis,
  millisBetween,
  type ResourceId,
  type ResourceReport,
} from "../../model/mod.ts";
import { resourcesLinkedByConstraints } from "../scheduler/mod.ts";
import type { TransientAttributes } from "./settings/attributes.ts";

/**
 * The minimum time without progress before a shutdown counts as stalled. The usual limit is twice
 * `deadtime`, but a large plan takes seconds even if `deadtime` is short.
 */
const MIN_STALL_TIME: Millis = 5000;

export class ShutdownStallDetector {
  #lastProgressAt: Instant | null = null;
  /**
   * `#active` holds the ids of this node's active resources at the last check. `#related` holds
   * those resources and all resources that constraints link to them. A stop on this node may have
   * to wait for any of these.
   */
  #active = "";
  #related: ReadonlySet<string> = new Set();

  constructor(
    private readonly executor: Executor,
    private readonly leadership: Leadership,
    private readonly reports: PeerReportStore,
    private readonly attributes: Pick<TransientAttributes, "own">,
  ) {}

  /**
   * True if this node's shutdown has made no progress for too long. This method also tracks the
   * progress. The engine must therefore call it in every step while it waits for the DC to stop
   * this node's resources.
   */
  hasStalled(config: ClusterConfig, now: Instant): boolean {
    const active = this.executor.active();
    const hasChanged = active.join() !== this.#active;
    if (hasChanged) {
      this.#related = resourcesLinkedByConstraints(
        config,
        active.map(resourceIdWithoutInstanceNumber),
      );
    }
    this.#active = active.join();
    if (this.#lastProgressAt === null || hasChanged || this.#isBusy(config, now)) {
      this.#lastProgressAt = now;
    }
    return millisBetween(this.#lastProgressAt, now) > Math.max(MIN_STALL_TIME, 2 * config.deadtime);
  }

  #isBusy({ nodes, resources }: ClusterConfig, now: Instant): boolean {
    const hasOperation = (resources: Readonly<Record<ResourceId, ResourceReport>>): boolean =>
      Object.entries(resources).some(([id, { busy }]) =>
        busy !== null && this.#related.has(resourceIdWithoutInstanceNumber(id as ResourceId))
      );
    return this.leadership.pendingFences.some(({ problem }) => problem === null) ||
      isDraining(resources, this.attributes.own) ||
      hasOperation(this.executor.changesSince(0, now).resources) ||
      nodes.some(({ name }) => hasOperation(this.reports.of(name)?.resources ?? {}));
  }
}
