/** What this life leaves ready on /run, so that the next one can speak at once (`early_heartbeat.ts`). */
import { Digests } from "../../config/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import { leaveNextLife } from "../state/restart_hint.ts";
import type { StateStore } from "../state/state.ts";
import type { ClusterFiles } from "./cluster_files.ts";

export class RestartHintWriter {
  /** The generation that is reserved for the next life; null: none yet. */
  #generation: number | null = null;

  constructor(
    private readonly store: StateStore,
    /** The directory on /run. */
    private readonly runtime: string,
    /** Of hb. */
    private readonly version: string,
  ) {}

  async prepare(config: ClusterConfig, files: ClusterFiles): Promise<void> {
    if (config.heartbeat !== null) return;
    this.#generation = await this.store.keepFree();
    this.note(config, files);
  }

  /** The configuration in force or the files have changed. */
  note(config: ClusterConfig, { keys, self, marks }: ClusterFiles): void {
    const generation = this.#generation;
    if (generation === null || marks.config === null || marks.keys === null) return;
    leaveNextLife(this.runtime, {
      version: this.version,
      generation,
      succeeds: generation - 1,
      cluster: config.name,
      self,
      configDigest: new Digests(keys).ofConfig(config),
      links: config.links,
      encrypt: config.encrypt,
      config: marks.config,
      keys: marks.keys,
    });
  }
}
