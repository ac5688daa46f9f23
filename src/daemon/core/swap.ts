/**
 * Detects whether the daemon's memory can be swapped out. The systemd setting `MemorySwapMax=0`
 * prevents that, but only with cgroup v2.
 */
import { readTextSync } from "../../host/file/text_file.ts";

/**
 * Returns a warning if the daemon's memory can be swapped out, or null. That is the case if the
 * host has swap and uses cgroup v1 for memory control.
 */
export function missingSwapProtectionWarning(
  cgroups: string = contentOf("/proc/self/cgroup"),
  swaps: string = contentOf("/proc/swaps"),
): string | null {
  if (!/^\d+:[^:]*\bmemory\b/m.test(cgroups) || !/^\//m.test(swaps)) return null;
  return "Swap protection unavailable: this host uses swap and cgroup v1, so memory pressure may " +
    "delay heartbeats. Disable swap, or boot with systemd.unified_cgroup_hierarchy=1";
}

/**
 * Reads a /proc file. Returns "" if it is missing, as it is on a kernel without swap or cgroups.
 */
function contentOf(path: string): string {
  const text = readTextSync(path);
  return text.ok ? text.value : "";
}
