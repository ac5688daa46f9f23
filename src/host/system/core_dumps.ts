/**
 * Prevents core dumps, which would contain the cluster key. Each signal that would cause one ends
 * the process with its number as the status. The handler is _exit(2) itself, so it works while
 * JavaScript is stuck.
 *
 * Agents and their services would inherit RLIMIT_CORE or coredump_filter. PR_SET_DUMPABLE would keep
 * children without CAP_SYS_PTRACE from opening their output in /proc/PID/fd.
 */
import { SIZE_OF_SIGACTION } from "./libc.ts";

/** QUIT, ILL, TRAP, ABRT, BUS, FPE, SEGV, XCPU, XFSZ and SYS; see signal(7). */
const CORE_SIGNALS: readonly number[] = [3, 4, 5, 6, 7, 8, 11, 24, 25, 31];
const SIG_IGN = 1n;
/** The handler must also run after a stack overflow. */
const SA_ONSTACK = 0x08000000;
const FLAGS_OFFSET = 136;

export function preventCoreDumps(): void {
  // Every command calls this, and `libc()` would bind a hundred symbols.
  const { symbols: { sigaction, _exit } } = Deno.dlopen("libc.so.6", {
    sigaction: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
    _exit: { type: "pointer" },
  });
  const action = new Uint8Array(SIZE_OF_SIGACTION);
  const former = new Uint8Array(SIZE_OF_SIGACTION);
  new BigUint64Array(action.buffer)[0] = Deno.UnsafePointer.value(_exit);
  new DataView(action.buffer).setInt32(FLAGS_OFFSET, SA_ONSTACK, true);
  for (const signal of CORE_SIGNALS) {
    sigaction(signal, null, former);
    if (new BigUint64Array(former.buffer)[0] !== SIG_IGN) sigaction(signal, action, null);
  }
}
