/**
 * Tracks which resources have their monitors paused for maintenance, and which still need a probe
 * after such a pause.
 */
import type { ResourceId } from "../../../model/mod.ts";
import type { ExecutorResourceState } from "../resource_record.ts";

export type ResourceIdPredicate = (id: ResourceId) => boolean;

export class PausedMonitors {
  #isPausedNow: ResourceIdPredicate = () => false;
  readonly #toProbe = new Set<ExecutorResourceState>();

  /**
   * Pauses the monitors of exactly the resources that match `paused`.
   * @returns the resources that are no longer paused. They need a probe, because their state is
   * unknown.
   */
  pause(
    paused: ResourceIdPredicate,
    records: Iterable<ExecutorResourceState>,
  ): readonly ExecutorResourceState[] {
    const resumed = [...records].filter(({ id }) => this.#isPausedNow(id) && !paused(id));
    this.#isPausedNow = paused;
    for (const record of resumed) this.#toProbe.add(record);
    return resumed;
  }

  isInMaintenance({ id }: ExecutorResourceState): boolean {
    return this.#isPausedNow(id);
  }

  requireProbe(record: ExecutorResourceState): void {
    this.#toProbe.add(record);
  }

  /**
   * Whether the resource's monitors are paused. After maintenance ends, they stay paused until the
   * resource is probed.
   */
  isPaused(record: ExecutorResourceState): boolean {
    return this.#isPausedNow(record.id) || this.#toProbe.has(record);
  }

  /**
   * Whether the resource must be probed because its monitors have just resumed. A resource whose
   * stop has failed is not probed until an administrator has cleaned it up.
   */
  needsProbe(record: ExecutorResourceState): boolean {
    return this.#toProbe.has(record) && record.state !== "stopFailed";
  }

  /**
   * Records that the resource no longer needs a probe after maintenance. Call it when a probe
   * begins, or when a start or stop has established the resource's state.
   */
  noteProbe(record: ExecutorResourceState): void {
    this.#toProbe.delete(record);
  }
}
