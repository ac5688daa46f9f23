/** The engine's inputs and effects that concern configuration files. */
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

/** A changed health check, to be run against this node's instance of the service. */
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
   * Replaces cluster.toml with `text`, by way of a temporary file, and reloads it. The old file is
   * kept as a backup, whose name ends with the value of `backup`.
   */
  | { readonly action: "install"; readonly backup: string } & FileChange
  /** Removes the temporary copy of cluster.toml that the action "stage" wrote. */
  | { readonly action: "discard" };

export interface ConfigFileTaskResult {
  /** Null on success. */
  readonly problem: string | null;
  /** The hash of cluster.toml before the task, or null if it was not read. */
  readonly found: string | null;
  /**
   * The results of the changed health checks that the task tried out, in the order in which the
   * task lists them.
   */
  readonly checks?: readonly HealthCheckResult[];
}

export type ReconfigurationEngineInput =
  /**
   * The daemon has reloaded cluster.toml and found it valid. The new configuration becomes active
   * either at once or after all nodes have loaded it.
   */
  | {
    readonly kind: "reconfigure";
    readonly config: ClusterConfig;
    readonly keys: ClusterKeys;
    readonly agents: AgentTraitsMap;
    readonly text: string;
  }
  /** The result of a task on cluster.toml that a `file` effect requested. */
  | { readonly kind: "fileAnswered" } & ConfigFileTaskResult
  /**
   * The daemon's answer to a `config` effect, which asked it to save the configuration to disk.
   * `problem` is null on success.
   */
  | { readonly kind: "configKept"; readonly serial: number; readonly problem: string | null };

export type ReconfigurationEffect =
  /**
   * Asks the daemon to save the active configuration, and during joint consensus also the next one.
   * `working` is a merged configuration that is compatible with both. The daemon uses it to set up
   * the links and the arbiter.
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
   * Asks the daemon to run a `ConfigFileStageOrInstallTask` on cluster.toml. The engine requests no
   * further task until the result arrives as a `fileAnswered` input.
   */
  | { readonly kind: "file" } & ConfigFileStageOrInstallTask
  /**
   * Tells the daemon which revision of cluster.toml the engine has loaded. The engine emits this
   * effect at startup and after each change.
   */
  | { readonly kind: "revision"; readonly revision: ConfigRevision; readonly text: string };
