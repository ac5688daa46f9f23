/**
 * Tracks the resources whose monitors are paused for maintenance, and those that need a probe
 * afterwards.
 */
import type { ResourceId } from "../../../model/mod.ts";
import type { ResourceRecord } from "../resource_record.ts";

export type ResourceFilter = (id: ResourceId) => boolean;

export class PausedMonitors {
  #isPausedNow: ResourceFilter = () => false;
  readonly #toProbe = new Set<ResourceRecord>();

  /** @returns the records that are no longer paused. Their state is unknown now. */
  pause(paused: ResourceFilter, records: Iterable<ResourceRecord>): readonly ResourceRecord[] {
    const resumed = [...records].filter(({ id }) => this.#isPausedNow(id) && !paused(id));
    this.#isPausedNow = paused;
    for (const record of resumed) this.#toProbe.add(record);
    return resumed;
  }

  /**
   * Whether the resource's monitors are paused, or still wait for the probe that ends the pause.
   */
  isPaused(record: ResourceRecord): boolean {
    return this.#isPausedNow(record.id) || this.#toProbe.has(record);
  }

  /**
   * Whether the probe after a pause is due. After a failed stop, an administrator must clean up
   * first.
   */
  needsProbe(record: ResourceRecord): boolean {
    return this.#toProbe.has(record) && record.state !== "stopFailed";
  }

  /**
   * Records that no probe is needed any more: one has begun, or a start or stop has established the
   * state.
   */
  noteProbe(record: ResourceRecord): void {
    this.#toProbe.delete(record);
  }
}
