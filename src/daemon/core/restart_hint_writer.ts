/**
 * Writes the restart hint, a file in /run that lets a restarted daemon send its first heartbeat
 * immediately. See `early_heartbeat.ts`.
 */
import { ConfigDigests } from "../../config/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import { writeEarlyHeartbeatData } from "../state/restart_hint.ts";
import type { StateDirectoryWriter } from "../state/state.ts";
import type { LoadedConfigAndKeys } from "./cluster_files.ts";

export class EarlyHeartbeatDataWriter {
  /**
   * The generation number that the next daemon process will use. Null until it has been reserved.
   */
  #generation: number | null = null;

  constructor(
    private readonly store: StateDirectoryWriter,
    /** The runtime directory in /run. */
    private readonly runtime: string,
    /** hb's version. */
    private readonly version: string,
  ) {}

  async prepare(config: ClusterConfig, files: LoadedConfigAndKeys): Promise<void> {
    if (config.heartbeat !== null) return;
    this.#generation = await this.store.reserveNextGeneration();
    this.note(config, files);
  }

  /**
   * Rewrites the file that lets a restarted daemon send its first heartbeat immediately. Call this
   * whenever the active configuration, cluster.toml or the keys file changes.
   */
  note(config: ClusterConfig, { keys, self, marks }: LoadedConfigAndKeys): void {
    const generation = this.#generation;
    if (generation === null || marks.config === null || marks.keys === null) return;
    writeEarlyHeartbeatData(this.runtime, {
      version: this.version,
      generation,
      succeeds: generation - 1,
      cluster: config.name,
      self,
      configDigest: new ConfigDigests(keys).ofConfig(config),
      links: config.links,
      encrypt: config.encrypt,
      config: marks.config,
      keys: marks.keys,
    });
  }
}
