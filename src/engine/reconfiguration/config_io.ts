/** The engine's inputs and effects that concern configuration files. */
import type { AgentTraitsMap, CheckAttempt } from "../executor/mod.ts";
import type {
  CheckResult,
  ClusterConfig,
  ClusterKeys,
  HealthCheck,
  Revision,
} from "../../model/mod.ts";

interface FileChange {
  readonly text: string;
  /** The task fails unless cluster.toml has one of these hashes. Null allows any file. */
  readonly replaces: readonly string[] | null;
}

/** A changed health check, to be run against this node's instance of the service. */
export interface CheckTrial extends CheckAttempt {
  readonly check: HealthCheck;
}

export type ConfigFileTask =
  /**
   * Validates the text for this host, writes it durably beside cluster.toml, and runs the health
   * check trials.
   */
  | { readonly action: "stage"; readonly trials?: readonly CheckTrial[] } & FileChange
  /** Stages the text, backs up cluster.toml with the suffix `backup`, replaces it and reloads. */
  | { readonly action: "install"; readonly backup: string } & FileChange
  /** Removes the staged file. */
  | { readonly action: "discard" };

export interface ConfigFileResult {
  /** Null on success. */
  readonly problem: string | null;
  /** The hash of cluster.toml before the task, or null if it was not read. */
  readonly found: string | null;
  /** The results of the trials, in their order. */
  readonly checks?: readonly CheckResult[];
}

export type ConfigInput =
  /** A reload found a valid file. It becomes active now, or after all nodes have loaded it. */
  | {
    readonly kind: "reconfigure";
    readonly config: ClusterConfig;
    readonly keys: ClusterKeys;
    readonly agents: AgentTraitsMap;
    readonly text: string;
  }
  /** The result of a `file` effect. */
  | { readonly kind: "fileAnswered" } & ConfigFileResult
  /** The result of a `config` effect. `problem` is null on success. */
  | { readonly kind: "configKept"; readonly serial: number; readonly problem: string | null };

export type ConfigEffect =
  /**
   * Saves the active configuration and, in the joint state, the next one. Links and the arbiter use
   * `working`, which is compatible with both.
   */
  | {
    readonly kind: "config";
    readonly serial: number;
    readonly working: ClusterConfig;
    readonly inForce: ClusterConfig;
    readonly number: number;
    readonly next: ClusterConfig | null;
  }
  /** Runs a file task. The engine waits for `fileAnswered` before it starts another. */
  | { readonly kind: "file" } & ConfigFileTask
  /** Reports the loaded revision at the start and after each change. */
  | { readonly kind: "revision"; readonly revision: Revision; readonly text: string };
