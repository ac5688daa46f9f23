/**
 * A process that kills the daemon unless it is reset in time.
 *
 * A deadline, such as that of systemd's watchdog, also expires while the whole host is paused. It
 * then kills a healthy daemon just when that must stop its resources. If a thread waits for a
 * stalled disk, the killed process cannot even exit, so no successor stops them either. This timer
 * counts ticks instead, and a pause of any length costs it only one.
 *
 * The timer ends when its pipe closes, so it outlives neither the daemon nor an exec.
 */
import { shellProgram } from "../../base/mod.ts";
import type { Millis } from "../../model/mod.ts";
import { CHILD_PROCESS_BASE_ENV } from "../../host/facts/host.ts";
import { startChild } from "../../host/process/child.ts";
import { type FfiByteBuffer, libc, O_CLOEXEC, O_NONBLOCK } from "../../host/system/libc.ts";
import { moveToOwnScope } from "./own_unit.ts";
import SCRIPT from "./hang_timer.sh" with { type: "text" };

const TICKS = 10;
const RESET: FfiByteBuffer = Uint8Array.of(".".charCodeAt(0));

export class HangTimer {
  /** Resolves when the process has started, or has failed to. */
  readonly started: Promise<void>;
  /** The pipe's ends, or null once the timer has ended. */
  #pipe: readonly [read: number, write: number] | null;

  constructor(readonly timeout: Millis) {
    const ends = new Int32Array([-1, -1]);
    libc().pipe2(new Uint8Array(ends.buffer), O_NONBLOCK | O_CLOEXEC);
    // After a failure the descriptors are still -1, and the start fails.
    const [read = -1, write = -1] = ends;
    this.#pipe = [read, write];
    this.started = this.#start(read);
  }

  get hasEnded(): boolean {
    return this.#pipe === null;
  }

  reset(): void {
    if (this.#pipe !== null) libc().write(this.#pipe[1], RESET, 1n);
  }

  cancel(): void {
    const pipe = this.#pipe ?? [];
    this.#pipe = null;
    // A pending start still opens the pipe by its descriptor.
    void this.started.then(() => pipe.forEach((end) => libc().close(end)));
  }

  async #start(input: number): Promise<void> {
    const tick = (this.timeout / TICKS / 1000).toFixed(3);
    const child = await startChild({
      script: 'exec bash -c "$0" hang-timer "$@"',
      operands: [shellProgram(SCRIPT), String(Deno.pid), String(TICKS), tick],
      env: CHILD_PROCESS_BASE_ENV,
      stdin: `/proc/${Deno.pid}/fd/${input}`,
      stdout: "/dev/null",
      stderr: "/dev/null",
    });
    if (!child.ok) return this.cancel();
    void child.value.ended.then(() => this.cancel());
    // Whatever suspends the daemon's whole cgroup must not suspend the timer.
    void moveToOwnScope(child.value.pid, "hb-hang-timer", "hb hang detection");
  }
}
