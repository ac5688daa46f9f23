/**
 * Derives a record's *floor*: a point in the data that every current replica has on its disk.
 *
 * A copy below the floor was restored or erased, which shows even if no other copy is reachable.
 * The floor trails the data by at least `DELAY`, so that an intact disk has it after a power loss,
 * and so that the nodes rarely save a record.
 */
import {
  compareCopies,
  type DataCopy,
  dataCopy,
  includesCopy,
  type Instant,
  lineageOf,
  type Millis,
  millisBetween,
} from "../../../model/mod.ts";

/** Twice the time for which Linux keeps dirty pages. */
const DELAY: Millis = 60_000;

export interface Disks {
  /** The data that the primary serves. */
  readonly served: DataCopy;
  readonly primary: DataCopy;
  readonly replicas: readonly DataCopy[];
}

export class Floor {
  #next: { readonly copy: DataCopy; readonly seenAt: Instant } | null = null;

  /** Returns undefined if the primary's files have no place in its lineage. */
  update(last: DataCopy | undefined, disks: Disks, now: Instant): DataCopy | undefined {
    if (disks.served.kind === "unknown" || disks.primary.kind === "unknown") return last;
    const oldest = oldestOf(disks);
    if (oldest?.kind !== "data") return oldest;
    const historyOf = (copy: DataCopy): string | undefined => lineageOf(copy)[0]?.history;
    if (!last || historyOf(last) !== historyOf(oldest) || !includesCopy(oldest, last)) {
      this.#next = { copy: oldest, seenAt: now };
      return headOf(oldest, 0);
    }
    const { copy, seenAt } = this.#next ??= { copy: oldest, seenAt: now };
    if (millisBetween(seenAt, now) < DELAY) return last;
    this.#next = { copy: oldest, seenAt: now };
    // A server's last position can lie beyond its last write, as after a switch of WAL segments.
    return compareCopies(oldest, copy) === "ahead" ? headOf(copy) : last;
  }
}

function oldestOf({ served, primary, replicas }: Disks): DataCopy | undefined {
  if (!includesCopy(served, primary) && !includesCopy(primary, served)) return undefined;
  return replicas.reduce((oldest, copy) => includesCopy(oldest, copy) ? copy : oldest, primary);
}

/** The copy without its ancestors, up to `end`. */
export function headOf(copy: DataCopy, end?: number): DataCopy {
  const [head] = lineageOf(copy);
  return copy.kind === "data" && head
    ? dataCopy({ history: head.history, end: end ?? head.end }, [], copy.identity)
    : copy;
}
