/**
 * Detects the exit of processes that are not children of this one, with pidfd_open(2) and epoll(7).
 * One thread waits for all of them. Without pidfd_open (before Linux 5.3), it polls /proc.
 */
import type { Millis } from "../../model/mod.ts";
import { EPOLL_EVENT } from "../system/architecture.ts";
import { type FfiByteBuffer, libc } from "../system/libc.ts";
import { processStartTimeOf } from "./start_time.ts";

/** The system call number of pidfd_open(2), which is the same on all architectures. */
const SYS_PIDFD_OPEN = 434n;
const EPOLL_CLOEXEC = 0o2000000;
const EPOLL_CTL_ADD = 1;
const EPOLL_CTL_DEL = 2;
const EPOLLIN = 1;

const POLL_EVERY: Millis = 250;

const pidfdOpen = (pid: number): number => Number(libc().syscall(SYS_PIDFD_OPEN, pid, 0));

export class ProcessExitWatcher {
  readonly #watched = new Map<number, () => void>();
  #epoll = -1;

  constructor(private readonly open: (pid: number) => number = pidfdOpen) {}

  /** Calls `ended` once, when the process exits. Returns false instead if it has already exited. */
  watch(pid: number, ended: () => void): boolean {
    const startTime = processStartTimeOf(pid);
    if (startTime === null) return false;
    const process = this.open(pid);
    if (process < 0) poll(pid, startTime, ended);
    else this.#add(process, ended);
    return true;
  }

  #add(process: number, ended: () => void): void {
    if (this.#epoll < 0) {
      this.#epoll = libc().epoll_create1(EPOLL_CLOEXEC);
      void this.#listen();
    }
    const event = new DataView(new ArrayBuffer(EPOLL_EVENT.size));
    event.setUint32(0, EPOLLIN, true);
    event.setInt32(EPOLL_EVENT.dataOffset, process, true);
    this.#watched.set(process, ended);
    libc().epoll_ctl(this.#epoll, EPOLL_CTL_ADD, process, new Uint8Array(event.buffer));
  }

  async #listen(): Promise<void> {
    const event: FfiByteBuffer = new Uint8Array(EPOLL_EVENT.size);
    while (true) {
      if (await libc().epollWaitBeside(this.#epoll, event, 1, -1) < 1) continue;
      const process = new DataView(event.buffer).getInt32(EPOLL_EVENT.dataOffset, true);
      const ended = this.#watched.get(process);
      this.#watched.delete(process);
      // Remove the pidfd from epoll explicitly. Closing it is not enough, because a forked child
      // keeps a copy open until it calls exec. epoll would then keep reporting a descriptor number
      // that may have been reused.
      libc().epoll_ctl(this.#epoll, EPOLL_CTL_DEL, process, event);
      if (ended === undefined) continue;
      libc().close(process);
      ended();
    }
  }
}

function poll(pid: number, startTime: string, ended: () => void): void {
  const check = (): void => {
    if (processStartTimeOf(pid) === startTime) setTimeout(check, POLL_EVERY);
    else ended();
  };
  setTimeout(check, POLL_EVERY);
}
