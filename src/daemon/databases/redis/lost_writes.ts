/**
 * Protects the writes that only this node's Redis files have, before a resynchronization.
 *
 * Invariant: the agent replaces files only if the primary has their data, or hb has kept them. The
 * exception is a primary or a file that hb cannot read, which would otherwise block every replica.
 */
import type { Result } from "../../../base/mod.ts";
import {
  compareCopies,
  type DataCopy,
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

/** `unreadable` means that hb lacks the facts, and `loss` that they do not rule one out. */
type Risk = "none" | "unreadable" | "loss";

function riskOf({ own, primary, isCache, hasIgnoredDump }: Resynchronization): Risk {
  if (own.isPrimary || own.isLinked) return "none";
  if (hasIgnoredDump) return "loss";
  if (primary === undefined) return "none";
  const [source, files] = [primary.copy ?? UNKNOWN_COPY, copyOfFiles(own)];
  const comparison = compareCopies(files, source);
  if (files.kind === "empty" || comparison === "behind" || comparison === "equal") return "none";
  if (isCache && comparison === "unknown") return "none";
  return source.kind === "unknown" || files.kind === "unknown" ? "unreadable" : "loss";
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
    const risk = riskOf(facts);
    const data = JSON.stringify(copyOfFiles(facts.own));
    if (risk === "none") this.#kept = null;
    if (risk === "none" || this.#kept === data) return null;
    const why = `${this.id} may have saved writes on this node that its primary lacks`;
    const kept = await this.keepFiles();
    if (!kept.ok && risk === "loss") {
      return `${why}, and hb cannot keep its files; move them away: ${kept.problem}`;
    }
    if (kept.ok) this.#kept = data;
    this.warn(describe(kept, why));
    return null;
  }
}

function describe(kept: Result<string, string>, why: string): string {
  if (!kept.ok) return `No data files kept: ${why}, but hb cannot link them: ${kept.problem}`;
  return kept.value === ""
    ? `No data files kept: ${why}, but hb found no files`
    : `Data files kept: ${why}. They are in ${kept.value}; delete it when you no longer need it`;
}
