/** Runs one task on cluster.toml at a time, so that two writes never overlap. */
import type { Instant } from "../../model/mod.ts";
import type { ConfigFileStageOrInstallTask, ConfigFileTaskResult } from "./config_io.ts";
import type { ConfigTransactionReplica } from "./replica.ts";

type Continuation = (result: ConfigFileTaskResult, now: Instant) => void;

export class ConfigFileTaskRunner {
  #continuation: Continuation | null = null;

  constructor(private readonly replica: ConfigTransactionReplica) {}

  get isBusy(): boolean {
    return this.#continuation !== null;
  }

  /**
   * Starts a task on cluster.toml. Does nothing while another task runs, so the caller must try
   * again later.
   */
  start(task: ConfigFileStageOrInstallTask, continuation: Continuation): void {
    if (this.isBusy) return;
    this.#continuation = continuation;
    this.replica.out.push({ kind: "file", ...task });
  }

  finish(result: ConfigFileTaskResult, now: Instant): void {
    const continuation = this.#continuation;
    this.#continuation = null;
    continuation?.(result, now);
  }
}
