/**
 * Returns the result of a reload to `systemctl reload hb` (ExecReload= in `config/hb.service`).
 *
 * The client creates the directory RUNTIME/reload/DAEMON_PID/NAME, sends SIGHUP and waits until the
 * directory is gone. The daemon removes it after a successful reload, and renames it to NAME.failed
 * after a refused one. If the parent directory is missing, the client only sends the signal.
 *
 * The client is a shell command because the installed executable may be the reason for the refusal.
 * Empty directories can be created even if /run is full.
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
