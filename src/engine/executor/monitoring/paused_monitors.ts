/** Resources whose monitors are paused (maintenance), and those to be probed after that. */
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

  /** Whether no monitor may run: they are paused, or the probe after that has not run yet. */
  isPaused(record: ResourceRecord): boolean {
    return this.#isPausedNow(record.id) || this.#toProbe.has(record);
  }

  /** Whether the probe is due. After a failed stop an administrator has to clean up first. */
  needsProbe(record: ResourceRecord): boolean {
    return this.#toProbe.has(record) && record.state !== "stopFailed";
  }

  /** A probe begins, or a start or stop has shown the state as well. */
  noteProbe(record: ResourceRecord): void {
    this.#toProbe.delete(record);
  }
}
