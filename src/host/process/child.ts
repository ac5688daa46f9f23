/**
 * Starts a child process and reports its exit, without delaying heartbeats.
 *
 * Deno.Command blocks the calling thread until the child calls exec, and the child has normal
 * priority until then. On a busy host each start blocks for 10 to 30 ms, so a burst of starts
 * delays heartbeats. A separate spawning thread does not help: at normal priority it starves, and
 * at real-time priority its children preempt the engine.
 *
 *     engine's thread   posix_spawn ── blocked ─┐ gives the child its ordinary priority
 *     child             real time, until exec ──┘──► /bin/sh ─► agent
 *
 * This module gives the child a real-time priority below the engine's until exec, so a start blocks
 * for about 1 ms. It starts one child per turn of the event loop.
 *
 * The module resets the child's priority after exec. The shell may already run on another processor,
 * so it waits on a pipe until then. Sources: posix_spawn(3), sched(7), vfork(2), wait(2).
 */
import { ok, refuse, type Result } from "../../base/mod.ts";
import { readTextSync } from "../file/text_file.ts";
import {
  type Bytes,
  cInt,
  cString,
  lastRefusal,
  libc,
  O_CLOEXEC,
  O_WRONLY,
  pointerTable,
  type Refusal,
  refusalOf,
} from "../system/libc.ts";
import { childScheduling, type Scheduling, takePriority } from "../system/realtime.ts";
import { startTimeOf } from "./start_time.ts";

export interface Start {
  /** The script for `sh -c`. */
  readonly script: string;
  /** `$0`, `$1` and so on. */
  readonly operands: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Paths that are opened for its standard input, output and error output. */
  readonly stdin: string;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Child {
  /** It leads a session and a process group of its own. */
  readonly pid: number;
  /** See `startTimeOf`. */
  readonly startedAt: string | null;
  /** The exit status; after signal N it is 128 + N. */
  readonly ended: Promise<number>;
}

export const SHELL = "/bin/sh";

/** The shell reads this descriptor until the daemon closes the pipe. */
const GATE_FD = 3;
/** It has no line break, so the script after it keeps its line numbers. */
const AWAIT_GATE = `read -r _ <&${GATE_FD}; exec ${GATE_FD}<&-; `;

/** Starts that wait for their turn. */
const queue: (() => void)[] = [];
let isTaken = false;

/** Starts a program, once its turn has come. The problem is why the kernel refused. */
export async function startChild(start: Start): Promise<Result<Child, Refusal>> {
  await turn();
  const gate = new Int32Array([-1, -1]);
  try {
    if (libc().pipe2(new Uint8Array(gate.buffer), O_CLOEXEC) !== 0) return refuse(lastRefusal());
    return spawn(start, gate[0] ?? -1);
  } finally {
    for (const fd of gate) if (fd >= 0) libc().close(fd);
    // Datagrams and keepalives that are due go first.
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

function spawn(start: Start, gate: number): Result<Child, Refusal> {
  const argv = pointerTable([SHELL, "-c", AWAIT_GATE + start.script, ...start.operands]);
  const envp = pointerTable(Object.entries(start.env).map(([name, value]) => `${name}=${value}`));
  const actions = fileActions(start, gate);
  const pid = cInt(0);
  // Before the child can end, or its end would be missed.
  reaper.listen();
  const errno = libc().posix_spawn(
    pid,
    cString(SHELL),
    actions,
    attributes(childScheduling()),
    argv,
    envp,
  );
  libc().posix_spawn_file_actions_destroy(actions);
  if (errno !== 0) {
    reaper.rest();
    return refuse(refusalOf(errno));
  }
  const id = new DataView(pid.buffer).getInt32(0, true);
  // This read blocks until the child completes exec, so the child must still have its priority.
  const startedAt = startTimeOf(id);
  takePriority(id);
  return ok({ pid: id, startedAt, ended: reaper.awaitEnd(id) });
}

/** Sources: fcntl.h, spawn.h of glibc. */
const O_RDONLY = 0;
const O_APPEND = 0o2000;
const SIZE_OF_FILE_ACTIONS = 80;

function fileActions({ stdin, stdout, stderr }: Start, gate: number): Bytes {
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

/** POSIX_SPAWN_SETSIGDEF, _SETSIGMASK, _SETSCHEDULER, _SETSID (spawn.h). */
const SETSIGDEF = 0x04;
const SETSIGMASK = 0x08;
const SETSCHEDULER = 0x20;
const SETSID = 0x80;
const SIZE_OF_ATTRIBUTES = 336;
/** glibc's setter refuses a policy with a flag in it; the structure itself is part of its ABI. */
const PRIORITY_AT = 264;
const POLICY_AT = 268;

/** A session of its own, no signal blocked or ignored. */
function attributes(scheduling: Scheduling | null): Bytes {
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

/** What waitpid(2) is asked: whether it has ended, without waiting. */
const WNOHANG = 1;

/** SIGCHLD reports an end. A regular check finds those that were not reported. */
const LOOK_EVERY_MS = 1000;

/** Waits for children. Without any it does not listen, so that tests and commands can end. */
class Reaper {
  readonly #waiting = new Map<number, (status: number) => void>();
  readonly #look = () => this.#lookAtAll();
  #timer: ReturnType<typeof setInterval> | undefined;

  listen(): void {
    if (this.#timer !== undefined) return;
    Deno.addSignalListener("SIGCHLD", this.#look);
    this.#timer = setInterval(this.#look, LOOK_EVERY_MS);
  }

  /** Nothing more to listen for, if no child is left. */
  rest(): void {
    if (this.#waiting.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    Deno.removeSignalListener("SIGCHLD", this.#look);
  }

  awaitEnd(pid: number): Promise<number> {
    const { promise, resolve } = Promise.withResolvers<number>();
    this.#waiting.set(pid, resolve);
    this.#lookAt(pid);
    return promise;
  }

  #lookAtAll(): void {
    for (const pid of [...this.#waiting.keys()]) this.#lookAt(pid);
  }

  #lookAt(pid: number): void {
    const status = cInt(0);
    const found = libc().waitpid(pid, status, WNOHANG);
    if (found === 0) return;
    const resolve = this.#waiting.get(pid);
    this.#waiting.delete(pid);
    // The status was lost, so nothing is known about the end.
    resolve?.(found === pid ? exitStatusOf(new DataView(status.buffer).getInt32(0, true)) : 255);
    this.rest();
  }
}

const reaper = new Reaper();

/**
 * Waits for the children that this process had before it became this program (`reexec`). They would stay
 * zombies until its end. A kernel without CONFIG_PROC_CHILDREN does not tell them (proc(5)).
 */
export function awaitInherited(): void {
  const text = readTextSync("/proc/thread-self/children");
  for (const pid of text.ok ? text.value.split(" ").filter((word) => word !== "") : []) {
    reaper.listen();
    void reaper.awaitEnd(Number(pid));
  }
}

/** Source: wait(2): WIFEXITED, WEXITSTATUS, WTERMSIG. */
const exitStatusOf = (status: number): number =>
  (status & 0x7f) === 0 ? (status >> 8) & 0xff : 128 + (status & 0x7f);
