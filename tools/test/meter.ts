/**
 * Measures a job's processor time. The kernel adds a child's time to its parent's only if the
 * parent waits for it, which omits daemons and booted hosts. A cgroup counts those too.
 */
import { runCommand } from "../command.ts";

/** The mount points of cgroup v2: alone, or beside v1. */
const TREES: readonly string[] = ["/sys/fs/cgroup/unified", "/sys/fs/cgroup"];

/** Booted hosts leave cgroups below the job's. Killed processes take a moment to end. */
const REMOVE = `for _ in 1 2 3 4 5; do find "$0" -depth -type d -delete && break; sleep 1; done`;

const open = new Set<string>();

/** Removes the cgroups of interrupted jobs after the runner has exited. */
export function abandonMeters(): void {
  for (const cgroup of open) {
    const args = ["-c", REMOVE, cgroup];
    new Deno.Command("sh", { args, stdout: "null", stderr: "null", detached: true }).spawn()
      .unref();
  }
}

export class Meter {
  private constructor(private readonly cgroup: string) {}

  /** Returns null if this user may not create a cgroup. */
  static open(): Meter | null {
    for (const tree of TREES) {
      try {
        const own = /^0::(.*)$/m.exec(Deno.readTextFileSync("/proc/self/cgroup"))?.[1];
        Deno.statSync(`${tree}${own}/cgroup.controllers`);
        const cgroup = `${tree}${own}/hb-job-${crypto.randomUUID().slice(0, 8)}`;
        Deno.mkdirSync(cgroup);
        open.add(cgroup);
        return new Meter(cgroup);
      } catch { /* The tree is absent or read-only. */ }
    }
    return null;
  }

  /** A process that writes its ID to this file is counted, and so are its descendants. */
  get entrance(): string {
    return `${this.cgroup}/cgroup.procs`;
  }

  /** Removes the cgroup, and returns its seconds. */
  async close(): Promise<number> {
    const stat = await Deno.readTextFile(`${this.cgroup}/cpu.stat`);
    await runCommand(["sh", "-c", REMOVE, this.cgroup]);
    open.delete(this.cgroup);
    return Number(/^usage_usec (\d+)$/m.exec(stat)?.[1]) / 1e6;
  }
}
