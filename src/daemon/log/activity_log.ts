/**
 * Records which nodes were active over time, and keeps that record across daemon restarts in
 * `/var/lib/hb/activity.json`.
 */
import * as v from "valibot";
import type { Millis } from "../../model/mod.ts";
import type { Snapshot } from "../../engine/node/mod.ts";
import { ACTIVITY, type Activity, withLook } from "../../views/status/mod.ts";
import { replaceSync, writeDurably } from "../../host/file/durable_file.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { wallNow } from "../../host/system/clock.ts";

const LOOKS_EVERY: Millis = 10_000;
/** A longer gap between two samples means that hb was not running or the host was suspended. */
const PATIENCE: Millis = 35_000;
/** A crash loses at most this much of the record. That period then counts as unknown. */
const SAVES_EVERY: Millis = 300_000;

/** The size limit of the file. */
const LARGEST = 16;

const NAME = "activity.json";

export class ActivityLog {
  #activity: Activity;
  #savedAt = wallNow();

  constructor(private readonly directory: string) {
    this.#activity = read(`${directory}/${NAME}`);
    globalThis.addEventListener("unload", () => this.#saveLast());
  }

  list(): Activity {
    return this.#activity;
  }

  /** Samples the snapshot periodically until the process exits. */
  follow(snapshot: () => Snapshot): void {
    setInterval(() => this.#look(snapshot), LOOKS_EVERY);
  }

  /** This is async, so that a bug in it is logged as a rejection and does not end the daemon. */
  async #look(snapshot: () => Snapshot): Promise<void> {
    const now = wallNow();
    this.#activity = withLook(this.#activity, snapshot(), now, PATIENCE);
    if (Math.abs(now - this.#savedAt) < SAVES_EVERY) return;
    this.#savedAt = now;
    // A failure is ignored. Nothing depends on this file, and a failed state write is already
    // reported.
    await writeDurably(this.directory, NAME, JSON.stringify(this.#activity)).catch(() => {});
  }

  #saveLast(): void {
    try {
      replaceSync(`${this.directory}/${NAME}`, JSON.stringify(this.#activity), 0o600);
    } catch {
      return;
    }
  }
}

/** Returns an empty record if the file is missing or invalid. */
function read(path: string): Activity {
  const text = readTextSync(path, LARGEST);
  try {
    const found = v.safeParse(ACTIVITY, text.ok ? JSON.parse(text.value) : []);
    return found.success ? found.output : [];
  } catch {
    return [];
  }
}
