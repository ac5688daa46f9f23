/** Chooses the configuration with which a daemon starts. */
import { digestOfQuorumConfig, reasonToRefuseLiveConfigChange } from "../../config/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";

export interface StartupConfigState {
  /**
   * The configuration that was active before the restart, or the one in cluster.toml if none was
   * saved.
   */
  readonly config: ClusterConfig;
  /** A counter that increases with each change to the settings that determine quorum. */
  readonly number: number;
  /**
   * The configuration that the node has loaded but not yet activated, because it changes the quorum
   * settings. Null if there is none.
   */
  readonly next: {
    readonly config: ClusterConfig;
    /**
     * True during joint consensus, in which quorum requires a majority under both the active and
     * the pending configuration.
     */
    readonly joint: boolean;
    /**
     * A further configuration to apply after the pending one, or null. It is set if the quorum
     * settings in cluster.toml differ from those of the pending configuration.
     */
    readonly after: ClusterConfig | null;
  } | null;
}

/** The configuration state that the previous daemon last saved to disk. */
export interface SavedConfigState {
  readonly active: ClusterConfig;
  /** A counter that increases with each change to the settings that determine quorum. */
  readonly number: number;
  /**
   * The configuration that the node was switching to. It is set only during joint consensus, in
   * which quorum requires a majority under both the old and the new configuration.
   */
  readonly next: ClusterConfig | null;
}

/**
 * Chooses between cluster.toml and the configuration that the previous daemon saved. Normally the
 * daemon starts with cluster.toml. If the file changes the quorum settings, the daemon starts with
 * the saved configuration and applies the file later, as it does for a reload.
 *
 * A change that a running cluster cannot make is an exception. It requires stopping all hosts
 * first, so it takes effect immediately.
 */
export function chooseStartupConfig(
  file: ClusterConfig,
  saved: SavedConfigState | null,
): StartupConfigState {
  if (
    saved === null || saved.number === 0 ||
    reasonToRefuseLiveConfigChange(saved.active, file) !== null
  ) {
    return { config: file, number: 0, next: null };
  }
  const { active, number, next } = saved;
  if (next !== null) {
    const isNext = haveSameQuorumConfig(next, file);
    const config = isNext ? file : next;
    const after = isNext ? null : file;
    return { config: active, number, next: { config, joint: true, after } };
  }
  return haveSameQuorumConfig(active, file)
    ? { config: file, number, next: null }
    : { config: active, number, next: { config: file, joint: false, after: null } };
}

const haveSameQuorumConfig = (one: ClusterConfig, other: ClusterConfig): boolean =>
  digestOfQuorumConfig(one) === digestOfQuorumConfig(other);
