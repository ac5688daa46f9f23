/**
 * Saves the last status in /run, so that `hb status` can show it when no daemon is running. The
 * write is delayed by a few seconds, so that a burst of events costs one write.
 */
import { toEscapedJson } from "../../base/mod.ts";
import type { StatusDocument } from "../../views/status/mod.ts";
import { replaceFileWithoutFsync } from "../../host/file/durable_file.ts";
import { guard } from "../../host/system/guard.ts";
import { clearTimeout, setTimeout } from "../../host/system/timers.ts";

const AFTER = 5000;

/**
 * The status is not saved if the cluster has more resources than this, because writing it would
 * delay the engine.
 */
const MAX_RESOURCES = 1000;

export class LastStatusFile {
  readonly #path: string;
  #timer: ReturnType<typeof setTimeout> | null = null;

  constructor(directory: string, private readonly document: () => StatusDocument) {
    this.#path = `${directory}/status.json`;
  }

  /** Schedules a write, unless one is already pending. */
  note(): void {
    if (this.#timer !== null) return;
    const timer = setTimeout(() => this.write(), AFTER);
    Deno.unrefTimer(timer);
    this.#timer = timer;
  }

  write(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    guard.run("the saved status", () => this.#save());
  }

  #save(): void {
    const document = this.document();
    const count = document.snapshot.units.reduce((sum, unit) => sum + unit.resources.length, 0);
    if (count > MAX_RESOURCES) return;
    try {
      replaceFileWithoutFsync(this.#path, toEscapedJson(document), 0o644);
    } catch {
      // If the write fails, the previous status file remains, and its timestamp shows its age.
    }
  }
}
