/**
 * Keeps heartbeats on time on a busy host. This module gives the daemon real-time priority, locks
 * its code in memory, and makes the OOM killer prefer other processes.
 *
 * Only mapped files, the C heap and the stack are locked. mlockall would also lock V8's heap, but
 * V8 releases memory with a system call that fails on locked pages. V8 then aborts, sometimes only
 * after minutes. hb's systemd unit keeps V8's heap out of swap instead (MemorySwapMax=0).
 */
import { readSections } from "./elf.ts";
import { cInt, cString, lastSystemError, libc, O_CLOEXEC, O_WRONLY } from "./libc.ts";

/** The normal and the real-time round-robin scheduling policy; see sched(7). */
const SCHED_OTHER = 0;
const SCHED_RR = 2;
/** Resets a forked child to normal priority. */
const SCHED_RESET_ON_FORK = 0x40000000;

/**
 * The daemon's real-time priority. Child processes get a lower priority between fork and exec, so
 * they never preempt the daemon.
 */
const PRIORITY = 2;
const UNTIL_EXEC: SchedulingParams = { policy: SCHED_RR | SCHED_RESET_ON_FORK, priority: 1 };
const ORDINARY: SchedulingParams = { policy: SCHED_OTHER, priority: 0 };

/** Locks each page at its first use, without reading the whole file now. */
const MLOCK_ONFAULT = 1;
/**
 * The number of bytes that one mlock2 call locks. The call takes less than 0.1 ms if the pages are
 * already in the page cache.
 */
const PIECE = 1 << 20;

/**
 * The daemon's oom_score_adj. It makes the OOM killer strongly prefer other processes, but still
 * allows it to kill the daemon, which -1000 would not.
 */
const OOM_SCORE = -900;

let isRealtime = false;

const setRealtime = (thread: number): boolean =>
  libc().sched_setscheduler(thread, SCHED_RR, cInt(PRIORITY)) === 0;

/**
 * Returns the IDs of this process's threads, as seen in its own PID namespace. The directory names
 * in /proc can differ from these IDs, because /proc may belong to another PID namespace.
 */
const threadIds = (): readonly number[] =>
  Array.from(Deno.readDirSync("/proc/self/task")).flatMap(({ name }) => {
    try {
      const status = Deno.readTextFileSync(`/proc/self/task/${name}/status`);
      // A kernel without PID namespaces has no NSpid (proc(5)).
      return Number(/^NSpid:.*\s(\d+)$/m.exec(status)?.[1] ?? name);
    } catch {
      // The thread has exited.
      return [];
    }
  });

/**
 * Gives all present and future threads real-time priority. Returns null on success, or a warning.
 *
 * Deno's worker threads need the priority too, because each asynchronous file operation takes a
 * lock that they share. A normal-priority worker that holds the lock while it waits for a CPU would
 * block the main thread (priority inversion).
 *
 * Child processes must not inherit the priority, so the daemon starts them only through
 * `process/child.ts`.
 */
export function enableRealtimePriority(): string | null {
  isRealtime = setRealtime(0);
  // Ignore ESRCH, which means that a thread has exited meanwhile.
  if (
    isRealtime && threadIds().every((id) => setRealtime(id) || lastSystemError().name === "ESRCH")
  ) {
    return null;
  }
  return `Cannot set real-time priority: ${lastSystemError().text}; high CPU load may delay heartbeats ` +
    `(needs root, CAP_SYS_NICE or LimitRTPRIO=${PRIORITY} in the systemd unit). On RHEL 8, root is ` +
    "refused too if any unit enables the CPU controller with CPUAccounting=, CPUQuota= or CPUShares=";
}

/**
 * Locks the program in memory and protects it from the OOM killer. Returns a warning for each
 * failure; none is fatal.
 */
export const protectFromSwapAndOomKiller = (): string[] =>
  [lockImage(), shieldFromOomKiller()].filter((warning) => warning !== null);

/**
 * Reads the memory pages of hb's program from disk in advance, and locks them in memory. Does the
 * same for the shell that starts agents.
 *
 * Without this, a page would be read at its first use, probably during a failover. Under memory
 * pressure, that can take over a second. A background thread does the reading, and the main thread
 * only locks the pages.
 */
export async function prefetchAndLockProgramPages(): Promise<void> {
  mapShell();
  const buffer = new Uint8Array(PIECE);
  for (const range of lockableMemoryRanges(ownMaps())) await readRange(range, buffer);
  // Without the section table, the daemon only uses more memory.
  await releaseUnusedSections().catch(() => {});
}

/**
 * Only the dynamic loader reads the relocations, and only a crash of the runtime reads the tables
 * that unwind the stack. Any other part of the executable may be needed for a failover.
 */
const UNUSED_SECTIONS = [".rela.dyn", ".eh_frame", ".eh_frame_hdr", ".gcc_except_table"];
/** The largest page size of hb's processors. */
const PAGE = 65536n;
const MADV_DONTNEED = 4;

async function releaseUnusedSections(): Promise<void> {
  const executable = Deno.readLinkSync("/proc/self/exe");
  const ranges = lockableMemoryRanges(ownMaps()).filter(({ file }) => file === executable);
  for (const { name, offset, size } of await readSections("/proc/self/exe")) {
    const range = ranges.find((one) =>
      one.offset <= offset && offset + size <= one.offset + one.end - one.start
    );
    if (range === undefined || !UNUSED_SECTIONS.includes(name)) continue;
    const address = range.start + offset - range.offset;
    const start = (address + PAGE - 1n) / PAGE * PAGE;
    const length = (address + size - start) / PAGE * PAGE;
    if (length <= 0n) continue;
    libc().munlock(start, length);
    libc().madvise(start, length, MADV_DONTNEED);
    libc().mlock2(start, length, MLOCK_ONFAULT);
  }
}

async function readRange(
  { start, end, file: path, offset }: LockableRange,
  buffer: Uint8Array,
): Promise<void> {
  if (path === null) return;
  try {
    using file = await Deno.open(path);
    await file.seek(offset, Deno.SeekMode.Start);
    for (let at = start; at < end;) {
      // Do not read past the end of the mapped range, because locking memory beyond it would fail.
      const read = await file.read(buffer.subarray(0, Number(end - at)));
      if (read === null) break;
      libc().mlock2(at, BigInt(read), 0);
      at += BigInt(read);
    }
  } catch {
    // The file has been replaced, so it cannot be prefetched. Each mapped page will still be locked
    // when it is first used.
  }
}

/**
 * The shell that starts agents (`process/program.ts`). hb locks it in memory, because spawning an
 * agent blocks the main thread until the kernel has loaded the shell.
 */
const SHELL = "/bin/sh";

/** Flags of mmap(2). */
const PROT_READ = 1;
const MAP_SHARED = 1;

/**
 * Maps /bin/sh into this process, so that its pages can be locked in memory with the daemon's. A
 * failure is ignored: the kernel then reads the shell from disk when needed.
 */
function mapShell(): void {
  const file = libc().open(cString(SHELL), O_CLOEXEC, 0);
  if (file < 0) return;
  libc().mmap(0n, BigInt(Deno.statSync(SHELL).size), PROT_READ, MAP_SHARED, file, 0n);
  libc().close(file);
}

export interface SchedulingParams {
  readonly policy: number;
  readonly priority: number;
}

/**
 * Returns the scheduling policy and priority that a child process needs between fork and exec. Null
 * if the child can inherit them from this thread.
 */
export function schedulingParamsForChild(): SchedulingParams | null {
  if (!isRealtime) return null;
  // The permission to use real-time priority can be revoked while the daemon runs, which would make
  // the spawn fail. So test the permission again.
  return setRealtime(0) ? UNTIL_EXEC : ORDINARY;
}

/**
 * Resets a child process to normal priority. The first attempt also clears SCHED_RESET_ON_FORK,
 * which needs CAP_SYS_NICE. If that fails, the second attempt leaves the flag set.
 */
export function resetChildPriority(pid: number): void {
  if (!isRealtime || libc().sched_setscheduler(pid, SCHED_OTHER, cInt(0)) === 0) return;
  libc().sched_setscheduler(pid, SCHED_OTHER | SCHED_RESET_ON_FORK, cInt(0));
}

function lockImage(): string | null {
  let refused = 0;
  let why = "";
  for (const { start, end } of lockableMemoryRanges(ownMaps())) {
    if (libc().mlock2(start, end - start, MLOCK_ONFAULT) === 0) continue;
    refused++;
    why = lastSystemError().text;
  }
  if (refused === 0) return null;
  return `Cannot lock ${refused} memory regions: ${why}; memory pressure may delay heartbeats ` +
    "(needs root, CAP_IPC_LOCK or LimitMEMLOCK=infinity in the systemd unit)";
}

const ownMaps = (): string => Deno.readTextFileSync("/proc/self/maps");

interface LockableRange {
  readonly start: bigint;
  readonly end: bigint;
  /** The mapped file, or null for the C heap and the stack. */
  readonly file: string | null;
  /** The offset of the range in the file. */
  readonly offset: bigint;
}

/**
 * Parses /proc/PID/maps (proc(5)), and returns the readable ranges of files, the C heap and the
 * stack.
 */
export function lockableMemoryRanges(maps: string): readonly LockableRange[] {
  return maps.split("\n").flatMap((line) => {
    const [, start, end, readable, offset, name = ""] =
      /^([0-9a-f]+)-([0-9a-f]+) (.)\S+ (\S+) \S+ \S+\s*(.*)$/.exec(line) ?? [];
    if (start === undefined || end === undefined || readable !== "r") return [];
    const file = name.startsWith("/") ? name : null;
    if (file === null && name !== "[heap]" && name !== "[stack]") return [];
    return [{ start: hex(start), end: hex(end), file, offset: hex(offset ?? "0") }];
  });
}

const hex = (digits: string): bigint => BigInt(`0x${digits}`);

/**
 * Lowers this process's OOM score. Containers often deny this write, and Deno's file API takes 30
 * ms to throw the resulting exception. The function therefore writes through libc.
 */
function shieldFromOomKiller(): string | null {
  const file = "/proc/self/oom_score_adj";
  if (Number(Deno.readTextFileSync(file)) <= OOM_SCORE) return null;
  const score = cString(String(OOM_SCORE));
  const fd = libc().open(cString(file), O_WRONLY | O_CLOEXEC, 0);
  const written = fd < 0 ? -1n : libc().write(fd, score, BigInt(score.length - 1));
  const { text } = lastSystemError();
  if (fd >= 0) libc().close(fd);
  if (written >= 0n) return null;
  return `Cannot protect the daemon from the OOM killer: ${text} (needs root, or ` +
    "OOMScoreAdjust=-900 in the systemd unit)";
}
