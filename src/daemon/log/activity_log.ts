/** Remembers who was active when, over restarts of the daemon: `/var/lib/hb/activity.json`. */
import * as v from "valibot";
import type { Millis } from "../../model/mod.ts";
import type { Snapshot } from "../../engine/node/mod.ts";
import { ACTIVITY, type Activity, withLook } from "../../views/status/mod.ts";
import { replaceSync, writeDurably } from "../../host/file/durable_file.ts";
import { readTextSync } from "../../host/file/text_file.ts";
import { wallNow } from "../../host/system/clock.ts";

const LOOKS_EVERY: Millis = 10_000;
/** After a longer time without a look hb did not run, or its host slept. */
const PATIENCE: Millis = 35_000;
/** A crash loses so much of it, which then counts as not known. */
const SAVES_EVERY: Millis = 300_000;

/** In MiB. */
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

  /** Looks from now on, until the process ends. */
  follow(snapshot: () => Snapshot): void {
    setInterval(() => this.#look(snapshot), LOOKS_EVERY);
  }

  /** Asynchronous, so that a bug in it is told and ends nothing. */
  async #look(snapshot: () => Snapshot): Promise<void> {
    const now = wallNow();
    this.#activity = withLook(this.#activity, snapshot(), now, PATIENCE);
    if (Math.abs(now - this.#savedAt) < SAVES_EVERY) return;
    this.#savedAt = now;
    // Nothing depends on it. Who cannot save the state is told so already.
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

/** What cannot be read is not known. */
function read(path: string): Activity {
  const text = readTextSync(path, LARGEST);
  try {
    const found = v.safeParse(ACTIVITY, text.ok ? JSON.parse(text.value) : []);
    return found.success ? found.output : [];
  } catch {
    return [];
  }
}
