/**
 * Assigns a version number to each change of a local resource. A report to the DC can then contain
 * only the changes since the previous report.
 */
import type { ResourceId } from "../../model/mod.ts";
import { type ExecutorResourceState, pendingActionOf } from "./resource_record.ts";

interface Changed {
  readonly records: readonly ExecutorResourceState[];
  /** Resources that were removed from the configuration and have stopped. */
  readonly gone: readonly ResourceId[];
}

export class ResourceReportDeltaTracker {
  /**
   * Counts the changes to local resources. It starts at 1, because version 0 is reserved for
   * requesting the state of all resources.
   */
  #version = 1;
  readonly #gone = new Map<ResourceId, number>();

  /** Increases with each change that must be reported to the other nodes. */
  get version(): number {
    return this.#version;
  }

  note(record: ExecutorResourceState): void {
    record.changedIn = this.#version += 1;
  }

  noteRemoved(id: ResourceId): void {
    this.#gone.set(id, this.#version += 1);
  }

  noteAdded(id: ResourceId): void {
    this.#gone.delete(id);
  }

  /**
   * Returns the resources that changed or were removed since version `base`. If `base` is 0, every
   * resource counts as changed.
   */
  since(base: number, records: Iterable<ExecutorResourceState>): Changed {
    return {
      records: [...records].filter(({ changedIn }) => base === 0 || changedIn > base),
      gone: [...this.#gone].filter(([, version]) => version > base).map(([id]) => id),
    };
  }
}

/**
 * True if no resource was removed, and every resource that changed still has an operation in
 * progress.
 */
export const areAllChangedResourcesBusy = ({ records, gone }: Changed): boolean =>
  gone.length === 0 && records.every((record) => pendingActionOf(record) !== null);
