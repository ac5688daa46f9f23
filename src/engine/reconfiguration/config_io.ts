/**
 * Types for the messages about cluster.toml between the engine and the daemon: inputs to the
 * engine, and requests (effects) from it.
 */
import type { AgentTraitsMap, HealthCheckAttempt } from "../executor/mod.ts";
import type {
  ClusterConfig,
  ClusterKeys,
  ConfigRevision,
  HealthCheck,
  HealthCheckResult,
} from "../../model/mod.ts";

interface FileChange {
  readonly text: string;
  /**
   * The hashes that the existing cluster.toml may have. The change fails if the file has any other
   * hash. Null disables this check.
   */
  readonly replaces: readonly string[] | null;
}

/**
 * A health check that the new configuration changes. This node tests it against the locally running
 * service before it accepts the configuration.
 */
export interface ChangedHealthCheckToTest extends HealthCheckAttempt {
  readonly check: HealthCheck;
}

export type ConfigFileStageOrInstallTask =
  /**
   * Validates the new configuration text for this host, and saves it durably in a temporary file
   * beside cluster.toml. Then runs the changed health checks (`trials`) to test them.
   */
  | { readonly action: "stage"; readonly trials?: readonly ChangedHealthCheckToTest[] } & FileChange
  /**
   * Atomically replaces cluster.toml with `text`, and reloads it. The old file is kept as a backup,
   * with `backup` as the suffix of its name.
   */
  | { readonly action: "install"; readonly backup: string } & FileChange
  /** Validates `text` and activates it without reading or writing cluster.toml. */
  | { readonly action: "activate"; readonly text: string }
  /** Removes the temporary copy of cluster.toml that the action "stage" wrote. */
  | { readonly action: "discard" };

export interface ConfigFileTaskResult {
  /** Null on success. */
  readonly problem: string | null;
  /** The hash of cluster.toml before the task, or null if it was not read. */
  readonly found: string | null;
  /**
   * The results of test-running the changed health checks, in the same order as the `trials` list
   * of the request.
   */
  readonly checks?: readonly HealthCheckResult[];
}

export type ReconfigurationEngineInput =
  /**
   * The daemon has reloaded cluster.toml and found it valid. Some changes become active
   * immediately, and others only after all nodes have loaded the file.
   */
  | {
    readonly kind: "reconfigure";
    readonly config: ClusterConfig;
    readonly keys: ClusterKeys;
    readonly agents: AgentTraitsMap;
    /** The text of cluster.toml. Null after the task "activate", which loads no file. */
    readonly text: string | null;
  }
  /**
   * The daemon's response to the engine's request (kind `file`) to stage, install or discard a new
   * cluster.toml.
   */
  | { readonly kind: "fileAnswered" } & ConfigFileTaskResult
  /**
   * The daemon's response to the engine's request (kind `config`) to save the configuration to
   * disk. `problem` is null on success.
   */
  | { readonly kind: "configKept"; readonly serial: number; readonly problem: string | null };

export type ReconfigurationEffect =
  /**
   * Requests that the daemon save the active configuration. During joint consensus, it also saves
   * the next configuration. The daemon sets up its links and the arbiter from `working`, a merge of
   * the two configurations.
   */
  | {
    readonly kind: "config";
    readonly serial: number;
    readonly working: ClusterConfig;
    readonly active: ClusterConfig;
    readonly number: number;
    readonly next: ClusterConfig | null;
  }
  /**
   * Requests that the daemon stage, install or discard a new cluster.toml. Only one such request is
   * pending at a time. The daemon responds with a `fileAnswered` input.
   */
  | { readonly kind: "file" } & ConfigFileStageOrInstallTask
  /**
   * Notifies the daemon of the version of cluster.toml that is now loaded. The engine sends this at
   * startup and after each change.
   */
  | { readonly kind: "revision"; readonly revision: ConfigRevision; readonly text: string };
