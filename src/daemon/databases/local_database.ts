/** What the daemon does for one instance of a replicated database, besides running its agent. */
import type { RawAgentRunResult, ResourceAgentOperation } from "../../engine/executor/mod.ts";
import type { ClusterStatusSnapshot } from "../../engine/node/mod.ts";
import type { ClusterConfig } from "../../model/mod.ts";
import type { DatabaseInstance } from "../../views/status/mod.ts";
import type { RunAgent } from "../agent/run_agent.ts";
import type { DatabaseWatch, WatchHost } from "./database_watch.ts";

export interface LocalDatabase {
  readonly watch: DatabaseWatch;
  around(operation: ResourceAgentOperation, run: RunAgent): Promise<RawAgentRunResult>;
}

export interface LocalHost extends WatchHost {
  readonly config: () => ClusterConfig;
  readonly snapshot: () => ClusterStatusSnapshot;
  readonly instance: () => DatabaseInstance | undefined;
  /** The variables with which hb runs the agent's start. */
  readonly agentEnv: () => Readonly<Record<string, string>>;
  readonly isAgentFailing: () => boolean;
  readonly warn: (text: string) => void;
}
