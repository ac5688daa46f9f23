/**
 * Records which nodes ran resources at which times. The history is saved in
 * `/var/lib/hb/activity.json`, so it survives daemon restarts.
 */
import * as v from "valibot";
import type { Millis } from "../../model/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import {
  ACTIVE_NODE_HISTORY_SCHEMA,
  type ActiveNodeHistory,
  extendActiveNodeHistory,
} from "../../views/status/mod.ts";
import { replaceFileWithoutFsync, writeFileDurably } from "../../host/file/durable_file.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { bootNow, wallNow } from "../../host/system/clock.ts";
import { inBackground, PeriodicTask } from "../../host/system/periodic_task.ts";

/** Without a change, the last spans are extended this often. */
const EXTEND_INTERVAL: Millis = 10_000;
/** A longer gap between two records means that hb was not running or the host was suspended. */
const MAX_GAP: Millis = 35_000;
/** The share of the main thread's time that the records may take, in a cluster that keeps changing. */
const MAX_TIME_SHARE = 0.05;
/** The file is written this often. After a crash, the time since then counts as unknown. */
const SAVE_INTERVAL: Millis = 300_000;
/** A change is saved once the cluster has been quiet for this long, so no failover shares the disk. */
const QUIET: Millis = 5000;

/** The size limit of the file. */
const MAX_MIB = 16;

const NAME = "activity.json";

export class ActiveNodeHistoryFile {
  #activity: ActiveNodeHistory;
  #savedAt = wallNow();
  #task: PeriodicTask | undefined;
  #snapshot: (() => ClusterStatusSnapshot) | undefined;
  #isDue = false;
  #pauseEnd = 0;

  constructor(private readonly directory: string) {
    this.#activity = read(`${directory}/${NAME}`);
    globalThis.addEventListener("unload", () => this.#saveLast());
  }

  /** The history, with any change that still awaits its record. */
  list(): ActiveNodeHistory {
    if (this.#isDue) this.#record();
    return this.#activity;
  }

  /** Keeps the history until the process exits. */
  follow(snapshot: () => ClusterStatusSnapshot): void {
    this.#snapshot = snapshot;
    const job = inBackground(() => {
      this.#record();
      return EXTEND_INTERVAL;
    });
    this.#task = new PeriodicTask(job, "the activity history");
    this.#isDue = false;
    this.noteChange();
  }

  /** Records the state after the current work, because a resource or a node may have changed. */
  noteChange(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#task?.runAfter(Math.max(0, this.#pauseEnd - bootNow()));
  }

  #record(): void {
    if (this.#snapshot === undefined) return;
    const [start, now] = [bootNow(), wallNow()];
    this.#isDue = false;
    this.#activity = extendActiveNodeHistory(this.#activity, this.#snapshot(), now, MAX_GAP);
    this.#pauseEnd = start + (bootNow() - start) / MAX_TIME_SHARE;
    const changedAt = Math.max(...this.#activity.map(({ spans }) => spans.at(-1)?.from ?? 0));
    const hasChange = changedAt > this.#savedAt && now - changedAt >= QUIET;
    if (!hasChange && Math.abs(now - this.#savedAt) < SAVE_INTERVAL) return;
    this.#savedAt = now;
    // Ignore write errors. The cluster does not depend on this file, and disk problems are already
    // reported when the daemon fails to write its state file.
    writeFileDurably(this.directory, NAME, JSON.stringify(this.#activity)).catch(() => {});
  }

  #saveLast(): void {
    try {
      replaceFileWithoutFsync(`${this.directory}/${NAME}`, JSON.stringify(this.#activity), 0o600);
    } catch {
      return;
    }
  }
}

/** Returns an empty record if the file is missing or invalid. */
function read(path: string): ActiveNodeHistory {
  const text = readTextSync(path, MAX_MIB);
  try {
    const found = v.safeParse(ACTIVE_NODE_HISTORY_SCHEMA, text.ok ? JSON.parse(text.value) : []);
    return found.success ? found.output : [];
  } catch {
    return [];
  }
}
