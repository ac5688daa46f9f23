/**
 * Reads a process's start time. Together with the PID, it identifies the process even if the PID is
 * reused (proc(5), stat).
 */

/** Returns the start time in clock ticks since boot, or null if the process has exited. */
export function processStartTimeOf(pid: number): string | null {
  try {
    const stat = Deno.readTextFileSync(`/proc/${pid}/stat`);
    // The name is in parentheses, and may itself contain spaces and parentheses.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return fields[0] === "Z" ? null : fields[19] ?? null;
  } catch {
    return null;
  }
}
