/** Evicts a program's pages as memory pressure does. Dropping the page cache spares mapped pages. */
import { lockableMemoryRanges } from "../../src/host/system/realtime.ts";

const [PIDFD_OPEN, PROCESS_MADVISE, MADV_PAGEOUT] = [434n, 440n, 21n];

/** Pages out the process's mappings of the file. The kernel refuses that for locked mappings. */
export function pageOut(pid: number, file: string): void {
  const libc = Deno.dlopen("libc.so.6", {
    syscall: { parameters: ["i64", "i64", "buffer", "i64", "i64", "i64"], result: "i64" },
    close: { parameters: ["i32"], result: "i32" },
  });
  const pidfd = libc.symbols.syscall(PIDFD_OPEN, BigInt(pid), null, 0n, 0n, 0n);
  if (pidfd < 0n) throw new Error(`Cannot open a pidfd for process ${pid}`);
  for (const range of lockableMemoryRanges(Deno.readTextFileSync(`/proc/${pid}/maps`))) {
    if (range.file !== file) continue;
    const vector = new BigUint64Array([range.start, range.end - range.start]);
    libc.symbols.syscall(PROCESS_MADVISE, pidfd, vector, 1n, MADV_PAGEOUT, 0n);
  }
  libc.symbols.close(Number(pidfd));
  libc.close();
}
