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
import { wallNow } from "../../host/system/clock.ts";
import { PeriodicTask } from "../../host/system/periodic_task.ts";

const SAMPLE_INTERVAL: Millis = 10_000;
/** A longer gap between two samples means that hb was not running or the host was suspended. */
const MAX_SAMPLE_GAP: Millis = 35_000;
/**
 * How often activity.json is written. A crash loses at most this much history, and that period then
 * counts as unknown.
 */
const SAVE_INTERVAL: Millis = 300_000;

/** The size limit of the file. */
const MAX_MIB = 16;

const NAME = "activity.json";

export class ActiveNodeHistoryFile {
  #activity: ActiveNodeHistory;
  #savedAt = wallNow();

  constructor(private readonly directory: string) {
    this.#activity = read(`${directory}/${NAME}`);
    globalThis.addEventListener("unload", () => this.#saveLast());
  }

  list(): ActiveNodeHistory {
    return this.#activity;
  }

  /** Samples the snapshot periodically until the process exits. */
  follow(snapshot: () => ClusterStatusSnapshot): void {
    new PeriodicTask(() => {
      this.#sample(snapshot());
      return SAMPLE_INTERVAL;
    }, "the activity history").runAfter(SAMPLE_INTERVAL);
  }

  #sample(snapshot: ClusterStatusSnapshot): void {
    const now = wallNow();
    this.#activity = extendActiveNodeHistory(this.#activity, snapshot, now, MAX_SAMPLE_GAP);
    if (Math.abs(now - this.#savedAt) < SAVE_INTERVAL) return;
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
