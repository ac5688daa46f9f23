/**
 * Starts a child process and reports its exit, without delaying heartbeats.
 *
 * Deno.Command blocks the daemon until the child calls exec, and the child runs at normal priority.
 * On a busy host that takes 10 to 30 ms, so a burst of starts delays heartbeats. A separate thread
 * for spawning does not help. At normal priority that thread starves, and at real-time priority its
 * children preempt the daemon.
 *
 * This module instead gives the child a real-time priority, below the daemon's, until exec. A start
 * then blocks for about 1 ms. One child is started per turn of the event loop.
 *
 * After exec, the daemon resets the child's priority. The child's shell waits on a pipe for that
 * reset, so that the agent never starts at real-time priority. Sources: posix_spawn(3), sched(7),
 * vfork(2), wait(2).
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { readTextSync } from "../file/text_file.ts";
import {
  cInt,
  cString,
  cStringArray,
  type FfiByteBuffer,
  lastSystemError,
  libc,
  O_CLOEXEC,
  O_WRONLY,
  type SystemError,
  systemErrorFromErrno,
} from "../system/libc.ts";
import {
  resetChildPriority,
  type SchedulingParams,
  schedulingParamsForChild,
} from "../system/realtime.ts";
import { processStartTimeOf } from "./start_time.ts";
import { clearInterval, setInterval, setTimeout } from "../system/timers.ts";

export interface ShellSpawnOptions {
  /** The script for `sh -c`. */
  readonly script: string;
  /** The script's `$0`, `$1` and so on. */
  readonly operands: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The paths that are opened as the child's standard input, output and error. */
  readonly stdin: string;
  readonly stdout: string;
  readonly stderr: string;
}

export interface SpawnedChild {
  /** The child's PID, which is also its session and process group ID. */
  readonly pid: number;
  /** The process's start time; see `processStartTimeOf`. */
  readonly startedAt: string | null;
  /** The exit status; after signal N it is 128 + N. */
  readonly ended: Promise<number>;
}

export const SHELL_PATH = "/bin/sh";

/**
 * The child's file descriptor for a pipe from the daemon. The child's shell blocks on this pipe
 * until the daemon has lowered the child's priority.
 */
const GATE_FD = 3;
/**
 * Shell code that blocks until the daemon closes the pipe `GATE_FD`. It is prepended to the child's
 * script without a line break, so that the script's line numbers stay correct.
 */
const AWAIT_GATE = `read -r _ <&${GATE_FD}; exec ${GATE_FD}<&-; `;

/** Pending spawns, which run one per turn of the event loop. */
const queue: (() => void)[] = [];
let isTaken = false;

/** Starts a child process, after any spawns that were queued earlier. */
export async function startChild(
  start: ShellSpawnOptions,
): Promise<Result<SpawnedChild, SystemError>> {
  await turn();
  const gate = new Int32Array([-1, -1]);
  try {
    if (libc().pipe2(new Uint8Array(gate.buffer), O_CLOEXEC) !== 0) {
      return refuse(lastSystemError());
    }
    return spawn(start, gate[0] ?? -1);
  } finally {
    for (const fd of gate) if (fd >= 0) libc().close(fd);
    // Yield to the event loop, so that datagrams and heartbeats are handled before the next spawn.
    setTimeout(passOn, 0);
  }
}

function turn(): Promise<void> {
  if (isTaken) return new Promise((resolve) => queue.push(resolve));
  isTaken = true;
  return Promise.resolve();
}

function passOn(): void {
  const next = queue.shift();
  if (next === undefined) isTaken = false;
  else next();
}

function spawn(start: ShellSpawnOptions, gate: number): Result<SpawnedChild, SystemError> {
  const argv = cStringArray([SHELL_PATH, "-c", AWAIT_GATE + start.script, ...start.operands]);
  const envp = cStringArray(Object.entries(start.env).map(([name, value]) => `${name}=${value}`));
  const actions = fileActions(start, gate);
  const pid = cInt(0);
  // Listen before the spawn, so that an immediate exit is not missed.
  reaper.listen();
  const errno = libc().posix_spawn(
    pid,
    cString(SHELL_PATH),
    actions,
    attributes(schedulingParamsForChild()),
    argv,
    envp,
  );
  libc().posix_spawn_file_actions_destroy(actions);
  if (errno !== 0) {
    reaper.stopIfIdle();
    return refuse(systemErrorFromErrno(errno));
  }
  const id = new DataView(pid.buffer).getInt32(0, true);
  // Read the child's start time while the child still has its high priority. The read blocks until
  // the child completes its exec, which can be slow at normal priority.
  const startedAt = processStartTimeOf(id);
  resetChildPriority(id);
  return ok({ pid: id, startedAt, ended: reaper.awaitEnd(id) });
}

/** Sources: fcntl.h, spawn.h of glibc. */
const O_RDONLY = 0;
const O_APPEND = 0o2000;
const SIZE_OF_FILE_ACTIONS = 80;

function fileActions({ stdin, stdout, stderr }: ShellSpawnOptions, gate: number): FfiByteBuffer {
  const actions = new Uint8Array(SIZE_OF_FILE_ACTIONS);
  libc().posix_spawn_file_actions_init(actions);
  const open = (fd: number, path: string, flags: number) =>
    libc().posix_spawn_file_actions_addopen(actions, fd, cString(path), flags, 0);
  open(0, stdin, O_RDONLY);
  open(1, stdout, O_WRONLY | O_APPEND);
  if (stderr === stdout) libc().posix_spawn_file_actions_adddup2(actions, 1, 2);
  else open(2, stderr, O_WRONLY | O_APPEND);
  libc().posix_spawn_file_actions_adddup2(actions, gate, GATE_FD);
  return actions;
}

/** The flags POSIX_SPAWN_SETSIGDEF, _SETSIGMASK, _SETSCHEDULER and _SETSID (spawn.h). */
const SETSIGDEF = 0x04;
const SETSIGMASK = 0x08;
const SETSCHEDULER = 0x20;
const SETSID = 0x80;
const SIZE_OF_ATTRIBUTES = 336;
/**
 * The byte offsets of the priority and the policy in posix_spawnattr_t, whose layout is part of
 * glibc's ABI. hb writes these fields directly, because glibc's setter function rejects a policy
 * that has flags.
 */
const PRIORITY_AT = 264;
const POLICY_AT = 268;

/** Builds spawn attributes for a new session, with no signal blocked or ignored. */
function attributes(scheduling: SchedulingParams | null): FfiByteBuffer {
  const bytes = new Uint8Array(SIZE_OF_ATTRIBUTES);
  const [none, all] = [new Uint8Array(128), new Uint8Array(128).fill(0xff)];
  libc().posix_spawnattr_init(bytes);
  libc().posix_spawnattr_setsigmask(bytes, none);
  libc().posix_spawnattr_setsigdefault(bytes, all);
  const flags = SETSID | SETSIGMASK | SETSIGDEF;
  libc().posix_spawnattr_setflags(bytes, scheduling === null ? flags : flags | SETSCHEDULER);
  if (scheduling === null) return bytes;
  const view = new DataView(bytes.buffer);
  view.setInt32(PRIORITY_AT, scheduling.priority, true);
  view.setInt32(POLICY_AT, scheduling.policy, true);
  return bytes;
}

/** Makes waitpid(2) return immediately if the child is still running. */
const WNOHANG = 1;

/** Children are also polled this often, in case a SIGCHLD was missed. */
const POLL_INTERVAL_MS = 1000;

/**
 * Collects the exit statuses of child processes. It listens for SIGCHLD only while children exist,
 * so that it does not keep a test or command from exiting.
 */
class Reaper {
  readonly #waiting = new Map<number, (status: number) => void>();
  readonly #onWakeUp = () => this.#reapAll();
  #timer: ReturnType<typeof setInterval> | undefined;

  listen(): void {
    if (this.#timer !== undefined) return;
    Deno.addSignalListener("SIGCHLD", this.#onWakeUp);
    this.#timer = setInterval(this.#onWakeUp, POLL_INTERVAL_MS);
  }

  /** Stops the SIGCHLD listener and the polling timer if no child process is left. */
  stopIfIdle(): void {
    if (this.#waiting.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    Deno.removeSignalListener("SIGCHLD", this.#onWakeUp);
  }

  awaitEnd(pid: number): Promise<number> {
    const { promise, resolve } = Promise.withResolvers<number>();
    this.#waiting.set(pid, resolve);
    this.#reap(pid);
    return promise;
  }

  #reapAll(): void {
    for (const pid of [...this.#waiting.keys()]) this.#reap(pid);
  }

  #reap(pid: number): void {
    const status = cInt(0);
    const found = libc().waitpid(pid, status, WNOHANG);
    if (found === 0) return;
    const resolve = this.#waiting.get(pid);
    this.#waiting.delete(pid);
    // If waitpid failed, the exit status is unknown and is reported as 255.
    resolve?.(found === pid ? exitStatusOf(new DataView(status.buffer).getInt32(0, true)) : 255);
    this.stopIfIdle();
  }
}

const reaper = new Reaper();

/**
 * Reaps the child processes that the daemon started before it re-executed itself. Otherwise they
 * would remain zombies. This needs a kernel with CONFIG_PROC_CHILDREN, which lists them in /proc
 * (proc(5)).
 */
export function reapInheritedChildren(): void {
  const text = readTextSync("/proc/thread-self/children");
  for (const pid of text.ok ? text.value.split(" ").filter((word) => word !== "") : []) {
    reaper.listen();
    void reaper.awaitEnd(Number(pid));
  }
}

/** Converts a waitpid(2) status to the exit code, or to 128 + N after signal N. */
const exitStatusOf = (status: number): number =>
  (status & 0x7f) === 0 ? (status >> 8) & 0xff : 128 + (status & 0x7f);
