/** The engine's inputs and effects that concern configuration files. */
import type { Agents } from "../agent/mod.ts";
import type { ClusterConfig, Keys } from "../model/mod.ts";

export type ConfigInput =
  /** A reload found a valid file. It becomes active now, or after all nodes have loaded it. */
  | {
    readonly kind: "reconfigure";
    readonly config: ClusterConfig;
    readonly keys: Keys;
    readonly agents: Agents;
    readonly text: string;
  }
  /** The result of a `file` effect. `problem` is null on success. */
  | {
    readonly kind: "fileAnswered";
    readonly digest: string;
    readonly take: boolean;
    readonly problem: string | null;
  }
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
  /** Validates a distributed cluster.toml. With `take`, backs up the local file, replaces it and reloads. */
  | {
    readonly kind: "file";
    readonly digest: string;
    readonly text: string;
    readonly take: boolean;
  };
