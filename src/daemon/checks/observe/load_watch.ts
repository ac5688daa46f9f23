/**
 * Finds out whether a running server has loaded its present files.
 *
 * The files' times alone would mislead: a restore or a repeated copy renews them without changing
 * the content, and a removed file has none. The watch therefore dates each change of the content.
 */
import type { ResourceId } from "../../../model/mod.ts";
import type { ScannedFiles } from "./scan_format.ts";

/** The uncertainty of a process's start time, in seconds. */
const PRECISION = 0.1;

/** All times are seconds since 1970. */
export interface Sighting {
  /** Identifies the selection of files. */
  readonly request: string;
  readonly files: NonNullable<ScannedFiles["loadable"]>;
  /** A time before the scan. */
  readonly at: number;
}

interface Content extends Sighting {
  /** When the files got this content. */
  readonly since: number;
  /** The digest of the files that the server runs with, or null if hb never saw them. */
  readonly loaded: string | null;
}

export class LoadWatch {
  readonly #last = new Map<ResourceId, Content>();

  /**
   * @param loadedAt when the server last loaded its files, or null if that is unknown.
   * @param latest a later time at which it may have. httpd also starts workers without a reload.
   */
  isLoaded(
    id: ResourceId,
    seen: Sighting,
    loadedAt: number | null,
    latest: number | null = loadedAt,
  ): boolean | undefined {
    const known = this.#last.get(id);
    const last = known?.request === seen.request ? known : undefined;
    const next = { ...seen, since: dateOf(seen, last) };
    const read = [next, last].find((one) => one && (loadedAt ?? 0) + PRECISION >= one.since);
    const loaded = read?.files.digest ?? last?.loaded ?? null;
    this.#last.set(id, { ...next, loaded });
    if (loadedAt === null) return undefined;
    if (loaded === seen.files.digest) return true;
    return (latest ?? 0) >= next.since ? undefined : false;
  }
}

function dateOf({ files }: Sighting, last: Content | undefined): number {
  if (last?.files.digest === files.digest) return last.since;
  return last === undefined || files.modified > last.at
    ? files.modified
    : Math.max(files.changed, last.at);
}
