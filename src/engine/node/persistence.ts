/**
 * Decides when to save the state that outlives the daemon, and tracks which writes have succeeded.
 */
import type { Executor } from "../executor/mod.ts";
import {
  type Event,
  type InheritedLease,
  type Instant,
  instantAfter,
  MAX_SENT_EXPLANATION_LENGTH,
  type Millis,
  NEVER,
  type NodeName,
  type PendingStateFileWriteReport,
  type RuntimeSettingsByKey,
  truncateWithEllipsis,
} from "../../model/mod.ts";
import type { Effect } from "./effect.ts";
import type { EngineInput } from "./input.ts";
import type { PeerGenerationRecordsByNode } from "./node_entries.ts";
import type { SavedState } from "./saved_state.ts";

/** The pause before a failed write is repeated. */
const RETRY_DELAY: Millis = 5000;

/**
 * The fields of `SavedState` that the caller supplies. They are compared by identity, so the caller
 * must reuse each object until its content changes.
 */
type Contents = Required<Omit<SavedState, "boot" | "resources">>;

export class SavedStateWriteTracker {
  /** The contents of the most recently started write of the state file. */
  #latest: Contents | null = null;
  #executorVersion = -1;
  /**
   * The time at which to retry a failed write. No timer is needed, because `save` is called for
   * every heartbeat and checks this time.
   */
  #retryAt: Instant = NEVER;
  /** The lease as last written. Undefined before the first write. */
  #lease: InheritedLease | null | undefined;
  /** The error of the last write, or null if it succeeded. */
  problem: string | null = null;
  /** The writes in progress. They end in the order in which they began. */
  readonly #writing: Contents[] = [];
  /** The runtime settings in the last completed write, and that write's error, if any. */
  written: { readonly settings: RuntimeSettingsByKey; readonly problem: string | null } | null =
    null;
  /** The runtime settings that are on the disk. Null until this daemon has saved them. */
  savedSettings: RuntimeSettingsByKey | null = null;
  #unsaved:
    | { readonly of: readonly unknown[]; readonly value: PendingStateFileWriteReport | undefined }
    | null = null;

  /**
   * @param savedEntries the peer records from the state file. They show which peers have shut down
   * or were fenced.
   */
  constructor(private readonly boot: string, private savedEntries: PeerGenerationRecordsByNode) {}

  /**
   * Returns a request to write the state file if the state has changed, or if it is time to retry a
   * failed write.
   */
  save(contents: Contents, executor: Executor, now: Instant): readonly Effect[] {
    const isSame = this.#executorVersion === executor.savedVersion &&
      Object.entries(contents).every(([key, value]) =>
        this.#latest?.[key as keyof Contents] === value
      );
    if (isSame && now < this.#retryAt) return [];
    this.#retryAt = NEVER;
    this.#executorVersion = executor.savedVersion;
    this.#latest = contents;
    this.#writing.push(contents);
    return [{
      kind: "persist",
      state: { boot: this.boot, ...contents, resources: executor.saved() },
    }];
  }

  /**
   * Returns the peers that are running again, although the state file may still record them as shut
   * down or fenced.
   */
  unsavedReturns(entries: PeerGenerationRecordsByNode): readonly NodeName[] {
    const onDisk = [this.savedEntries, ...this.#writing.map(({ nodes }) => nodes)];
    return (Object.keys(entries) as NodeName[]).filter((node) =>
      entries[node]?.ending === undefined &&
      onDisk.some((saved) => saved[node]?.ending !== undefined)
    );
  }

  /**
   * Returns the changes that this node has not yet written to disk, for its report to the DC. They
   * are changed runtime settings, and peers that have come back after a shutdown or fencing.
   * Returns undefined if everything is saved. The result object is reused until its content
   * changes.
   */
  unsaved(
    settings: RuntimeSettingsByKey,
    entries: PeerGenerationRecordsByNode,
  ): PendingStateFileWriteReport | undefined {
    const { savedSettings: saved, written } = this;
    const returns = this.unsavedReturns(entries);
    // Report a write error only if that write tried to save the current settings. Newer settings
    // get a write of their own, which may still succeed.
    const problem = written?.settings === settings ? written.problem : null;
    const of = [settings, saved, returns.join(), problem];
    if (this.#unsaved?.of.every((part, index) => part === of[index])) return this.#unsaved.value;
    const keys = Object.keys(settings).filter((key) => saved?.[key] !== settings[key]);
    const value = keys.length === 0 && returns.length === 0 ? undefined : {
      ...saved !== null && { settings: keys },
      returns,
      problem: problem && truncateWithEllipsis(problem, MAX_SENT_EXPLANATION_LENGTH),
    };
    this.#unsaved = { of, value };
    return value;
  }

  /**
   * Returns a request to save the lease, so that the daemon can keep using it after a restart.
   * Returns no request if the only change is an extension of less than `keepalive`.
   */
  saveLease(lease: InheritedLease | null, keepalive: Millis): readonly Effect[] {
    const isUnsaved = this.#latest?.settings !== this.savedSettings;
    const [before, left] = [this.#lease, lease && isUnsaved ? { ...lease, isUnsaved } : lease];
    if (before !== undefined && isSavedLeaseCurrent(before, left, keepalive)) return [];
    this.#lease = left;
    return [{ kind: "lease", left }];
  }

  note(
    { problem, keepsEntries }: EngineInput & { kind: "persisted" },
    now: Instant,
  ): readonly Event[] {
    const { settings = {}, nodes = {} } = this.#writing.shift() ?? {};
    this.#retryAt = problem === null ? NEVER : instantAfter(now, RETRY_DELAY);
    this.written = { settings, problem };
    if (problem === null) [this.savedSettings, this.savedEntries] = [settings, nodes];
    else if (!keepsEntries) this.savedEntries = {};
    const before = this.problem;
    this.problem = problem && truncateWithEllipsis(problem, MAX_SENT_EXPLANATION_LENGTH);
    if (problem !== null && before === null) return [{ kind: "stateNotSaved", problem }];
    return problem === null && before !== null ? [{ kind: "stateSaved" }] : [];
  }
}

/**
 * True if the saved lease does not need to be written again. Its expiry must not be later than that
 * of the current lease, and must be less than one `keepalive` interval earlier.
 */
function isSavedLeaseCurrent(
  before: InheritedLease | null,
  now: InheritedLease | null,
  keepalive: Millis,
): boolean {
  if (before === null || now === null) return before === now;
  const fits = (old: Instant | null | undefined, until: Instant | null | undefined) =>
    old === until || ((old ?? -Infinity) <= (until ?? -Infinity) &&
      (until ?? -Infinity) < (old ?? -Infinity) + keepalive);
  const names = Object.keys({ ...before.peers, ...now.peers }) as NodeName[];
  return before.generation === now.generation && fits(before.arbiter, now.arbiter) &&
    fits(before.lent, now.lent) && before.isPeerFailing === now.isPeerFailing &&
    before.isUnsaved === now.isUnsaved && before.proxyFor?.join() === now.proxyFor?.join() &&
    names.every((name) => fits(before.peers[name], now.peers[name]));
}
