/**
 * Protects the writes that only this node's Redis files have, before a resynchronization.
 *
 * Invariant: the agent replaces files only if the primary has their data, or hb has kept them.
 */
import type { Result } from "../../../base/mod.ts";
import {
  compareCopies,
  type DataCopy,
  includesCopy,
  type RedisReport,
  type ResourceId,
  UNKNOWN_COPY,
} from "../../../model/mod.ts";

export interface Resynchronization {
  readonly own: RedisReport;
  /** Absent if no primary runs. */
  readonly primary: RedisReport | undefined;
  /** The clone has `promote_outdated`. */
  readonly isCache: boolean;
  readonly hasIgnoredDump: boolean;
}

function mayLoseWrites({ own, primary, isCache, hasIgnoredDump }: Resynchronization): boolean {
  if (own.isPrimary || own.isLinked) return false;
  if (hasIgnoredDump) return true;
  if (primary === undefined) return false;
  const [source, files] = [primary.copy ?? UNKNOWN_COPY, copyOfFiles(own)];
  if (files.kind === "empty" || includesCopy(source, files)) return false;
  return !isCache || compareCopies(files, source) !== "unknown";
}

/** An append-only file that was enabled at run time has the data that was in memory. */
const copyOfFiles = ({ logged, copy, stored }: RedisReport): DataCopy =>
  (logged === undefined ? stored : copy) ?? UNKNOWN_COPY;

export class LostWrites {
  /** The data that was kept last, as text. One resynchronization has several operations. */
  #kept: string | null = null;

  /** @param keepFiles returns the directory with the kept files, or "" if there are none. */
  constructor(
    private readonly id: ResourceId,
    private readonly keepFiles: () => Promise<Result<string, string>>,
    private readonly warn: (text: string) => void,
  ) {}

  /** Returns why the agent must not run, or null. */
  async keep(facts: Resynchronization): Promise<string | null> {
    const isAtRisk = mayLoseWrites(facts);
    const data = JSON.stringify(copyOfFiles(facts.own));
    if (!isAtRisk) this.#kept = null;
    if (!isAtRisk || this.#kept === data) return null;
    const why = `${this.id} may have saved writes on this node that its primary lacks`;
    const kept = await this.keepFiles();
    if (!kept.ok) return `${why}, and hb cannot keep its files; move them away: ${kept.problem}`;
    this.#kept = data;
    this.warn(
      kept.value === ""
        ? `No data files kept: ${why}, but hb found no files`
        : `Data files kept: ${why}. They are in ${kept.value}; delete it when you no longer need it`,
    );
    return null;
  }
}
