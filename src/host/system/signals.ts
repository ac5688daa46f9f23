/**
 * The daemon's signals. A signal that arrives during start-up is recorded and handled afterwards.
 */
import type { Millis } from "../../model/mod.ts";
import { onHangup } from "./hangup.ts";
import { libc, SIZE_OF_SIGACTION } from "./libc.ts";
import { reexecOwnProcess } from "./own_process.ts";
import { awaitWithTimeout } from "./time_limit.ts";

const SIGTERM = 15;

/** The time that Deno is given to call a signal listener after it has caught the signal. */
const DELIVERY: Millis = 20;

export class DaemonSignals {
  readonly #shutdown = Promise.withResolvers<true>();
  #isReloadPending = false;
  #reload: () => void = () => this.#isReloadPending = true;

  constructor() {
    Deno.addSignalListener("SIGTERM", () => this.requestShutdown());
    Deno.addSignalListener("SIGINT", () => this.requestShutdown());
    onHangup(() => this.#reload());
  }

  /** Resolves at the first SIGTERM or SIGINT. */
  get shutdown(): Promise<true> {
    return this.#shutdown.promise;
  }

  requestShutdown(): void {
    this.#shutdown.resolve(true);
  }

  onReload(reload: () => void): void {
    this.#reload = reload;
    if (this.#isReloadPending) reload();
  }

  /**
   * Re-executes the daemon in this process (exec), unless a shutdown was requested.
   *
   * An exec would lose a SIGTERM that was caught but not yet handled. This method therefore first
   * stops catching SIGTERM. From then until the new program installs its handler, a SIGTERM
   * terminates the process, and hb-cleanup.service stops the resources.
   *
   * @param prepare runs immediately before the exec.
   * @returns the reason why the exec did not happen.
   */
  async reexec(prepare: () => void = () => {}): Promise<string> {
    const handler = new Uint8Array(SIZE_OF_SIGACTION);
    libc().sigaction(SIGTERM, new Uint8Array(SIZE_OF_SIGACTION), handler);
    try {
      if (await awaitWithTimeout(DELIVERY, this.shutdown)) return "hb is shutting down";
      prepare();
      return reexecOwnProcess();
    } finally {
      libc().sigaction(SIGTERM, handler, null);
    }
  }
}
