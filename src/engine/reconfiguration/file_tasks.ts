/** Runs one task on cluster.toml at a time, so that two writes never overlap. */
import type { Instant } from "../../model/mod.ts";
import type { FileResult, FileTask } from "./config_io.ts";
import type { Replica } from "./replica.ts";

type Continuation = (result: FileResult, now: Instant) => void;

export class FileTasks {
  #continuation: Continuation | null = null;

  constructor(private readonly replica: Replica) {}

  get isBusy(): boolean {
    return this.#continuation !== null;
  }

  /** Does nothing while another task runs. The caller tries again in a later step. */
  start(task: FileTask, continuation: Continuation): void {
    if (this.isBusy) return;
    this.#continuation = continuation;
    this.replica.out.push({ kind: "file", ...task });
  }

  finish(result: FileResult, now: Instant): void {
    const continuation = this.#continuation;
    this.#continuation = null;
    continuation?.(result, now);
  }
}
