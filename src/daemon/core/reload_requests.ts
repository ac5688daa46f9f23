/**
 * Reports the result of a reload to `systemctl reload hb`. The client is the ExecReload= command in
 * `config/hb.service`.
 *
 * The client creates the directory RUNTIME/reload/DAEMON_PID/NAME, sends SIGHUP and waits until the
 * directory is gone. After a successful reload, the daemon removes the directory. After a refused
 * reload, it renames the directory to NAME.failed. If the parent directory is missing, the client
 * only sends the signal.
 *
 * The client is a shell command and not hb, because the reload may fail precisely because the
 * installed hb executable is broken. The protocol uses empty directories, because they can be
 * created even if /run is full.
 */
const FAILED = ".failed";

export class SystemdReloadResponder {
  readonly #root: string;
  readonly #directory: string;

  constructor(runtime: string, private readonly warn: (text: string) => void) {
    this.#root = `${runtime}/reload`;
    this.#directory = `${this.#root}/${Deno.pid}`;
  }

  open(): void {
    this.close();
    this.#attempt(() => Deno.mkdirSync(this.#directory, { recursive: true, mode: 0o700 }));
  }

  /**
   * Removes the directories that represent pending reload requests. Every waiting `systemctl
   * reload` takes this as success. Call this before executing another hb binary, because an older
   * version would never answer the requests.
   */
  close(): void {
    this.#attempt(() => Deno.removeSync(this.#root, { recursive: true }));
  }

  pending(): readonly string[] {
    const entries = this.#attempt(() => [...Deno.readDirSync(this.#directory)]) ?? [];
    return entries.map(({ name }) => name).filter((name) => !name.endsWith(FAILED));
  }

  answer(names: readonly string[], succeeded: boolean): void {
    for (const name of names) {
      const path = `${this.#directory}/${name}`;
      this.#attempt(() => succeeded ? Deno.removeSync(path) : Deno.renameSync(path, path + FAILED));
    }
  }

  #attempt<Value>(action: () => Value): Value | null {
    try {
      return action();
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) {
        this.warn(`Cannot report reload results to systemctl: ${(error as Error).message}`);
      }
      return null;
    }
  }
}
