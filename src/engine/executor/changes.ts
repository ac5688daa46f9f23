/** What has changed of the resources here, by version: a report tells what is newer than the last one. */
import type { ResourceId } from "../../model/mod.ts";
import { busyWith, type ResourceRecord } from "./resource_record.ts";

interface Changed {
  readonly records: readonly ResourceRecord[];
  /** Removed from the configuration, and stopped. */
  readonly gone: readonly ResourceId[];
}

export class Changes {
  /** Never 0, because the changes since 0 are all resources. */
  #version = 1;
  readonly #gone = new Map<ResourceId, number>();

  /** Rises with each change that the other nodes need. */
  get version(): number {
    return this.#version;
  }

  note(record: ResourceRecord): void {
    record.changedIn = this.#version += 1;
  }

  noteGone(id: ResourceId): void {
    this.#gone.set(id, this.#version += 1);
  }

  noteBack(id: ResourceId): void {
    this.#gone.delete(id);
  }

  /** The changes since version `base`; 0: all there is. */
  since(base: number, records: Iterable<ResourceRecord>): Changed {
    return {
      records: [...records].filter(({ changedIn }) => base === 0 || changedIn > base),
      gone: [...this.#gone].filter(([, version]) => version > base).map(([id]) => id),
    };
  }
}

/** Whether nothing has changed but that operations have begun. */
export const haveOnlyBegun = ({ records, gone }: Changed): boolean =>
  gone.length === 0 && records.every((record) => busyWith(record) !== null);
