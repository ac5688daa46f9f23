/** Detects a cluster.toml that was changed on disk but not loaded. */
import type { Millis } from "../../model/mod.ts";
import { readText } from "../../host/file/text_file.ts";
import { PeriodicTask } from "../../host/system/periodic_task.ts";

/**
 * How often cluster.toml is compared with the loaded text. A difference must last for two polls, so
 * that the pause between copying a file and reloading it causes no warning.
 */
const POLL_INTERVAL: Millis = 3000;

export class ConfigFileDriftWatcher {
  readonly #task = new PeriodicTask(() => this.#poll(), "the comparison of cluster.toml");
  /**
   * Set while cluster.toml on disk differs from the text that the daemon has loaded. It holds the
   * loaded text, and the number of consecutive polls that found a difference.
   */
  #difference: { readonly loaded: string; readonly polls: number } | null = null;

  constructor(private readonly path: string, private readonly loadedText: () => string) {}

  get exists(): boolean {
    return this.#pollsWith(this.loadedText()) >= 2;
  }

  start(): void {
    this.#task.runAfter(POLL_INTERVAL);
  }

  close(): void {
    this.#task.close();
  }

  /**
   * Compares cluster.toml with the loaded text. A missing or unreadable file counts as different,
   * because hb could not start with it.
   */
  async #poll(): Promise<Millis> {
    const loaded = this.loadedText();
    const file = await readText(this.path);
    const isSame = file.ok && file.value === loaded;
    this.#difference = isSame ? null : { loaded, polls: this.#pollsWith(loaded) + 1 };
    return POLL_INTERVAL;
  }

  #pollsWith(loaded: string): number {
    return this.#difference?.loaded === loaded ? this.#difference.polls : 0;
  }
}
