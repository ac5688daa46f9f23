/**
 * Calls a listener when a network interface, its carrier or its addresses change. The listener
 * reads the current state itself, so lost or duplicate kernel notifications are harmless.
 */
import { libc, POLLIN } from "../../host/system/libc.ts";
import { workQueue } from "../../host/system/work_queue.ts";
import { interfaceCache } from "../../host/net/interfaces.ts";
import { clearInterval, clearTimeout, setInterval, setTimeout } from "../../host/system/timers.ts";

const EFD_CLOEXEC = 0o2000000;

/**
 * Interfaces are also polled this often, for changes that the kernel does not report. A poll costs
 * a millisecond.
 */
const POLL_INTERVAL_MS = 10_000;
/** Interfaces are polled this often if the netlink socket is unavailable. */
const FALLBACK_POLL_INTERVAL_MS = 2000;
/**
 * The shortest time between two calls of the `changed` callback during a burst of interface
 * changes.
 */
const BATCH_MS = 25;
const MAX_BATCH_MS = 200;

export class NetworkInterfaceChangeWatcher {
  readonly #timer: ReturnType<typeof setInterval>;
  /** An eventfd that interrupts the poll when the monitor is closed. */
  #ending = -1;
  #isOpen = true;
  #pending: ReturnType<typeof setTimeout> | undefined;
  #quietUntil = 0;

  /** Calls `changed` after each change, and periodically. */
  constructor(private readonly changed: () => void) {
    const { socket } = interfaceCache;
    this.#timer = setInterval(
      changed,
      socket === null ? FALLBACK_POLL_INTERVAL_MS : POLL_INTERVAL_MS,
    );
    if (socket === null) return;
    this.#ending = libc().eventfd(0, EFD_CLOEXEC);
    interfaceCache.listeners.add(this.#schedule);
    this.#listen(socket);
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    clearInterval(this.#timer);
    clearTimeout(this.#pending);
    interfaceCache.listeners.delete(this.#schedule);
    libc().write(this.#ending, new Uint8Array(new BigUint64Array([1n]).buffer), 8n);
  }

  async #listen(socket: number): Promise<void> {
    const waited = new Uint8Array(new Int32Array([socket, POLLIN, this.#ending, POLLIN]).buffer);
    while (this.#isOpen) {
      await libc().pollBeside(waited, 2n, -1);
      interfaceCache.update();
    }
    libc().close(this.#ending);
  }

  /**
   * Queues a call of the `changed` callback behind any pending batch of virtual IP changes. Such a
   * batch triggers kernel notifications itself, and handling them immediately would interrupt it.
   */
  readonly #schedule = (): void => {
    this.#pending ??= setTimeout(
      () => workQueue.add("review", this.#review),
      Math.max(0, this.#quietUntil - performance.now()),
    );
  };

  readonly #review = (): void => {
    if (!this.#isOpen) return;
    this.#pending = undefined;
    const began = performance.now();
    this.changed();
    // The `changed` callback is expensive, because it checks every virtual IP. Delay the next call,
    // so that the callback uses at most about a tenth of the thread's time.
    const ended = performance.now();
    this.#quietUntil = ended + Math.min(Math.max(BATCH_MS, 9 * (ended - began)), MAX_BATCH_MS);
  };
}
