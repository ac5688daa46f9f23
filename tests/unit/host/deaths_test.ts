/** Tests detecting the exit of processes that need not be children of this one. */
import { assert, assertEquals } from "@std/assert";
import { libc } from "../../../src/host/system/libc.ts";
import { ProcessExitWatcher } from "../../../src/host/process/exit_watcher.ts";
import { until } from "../../../src/cli/demo/lab/mod.ts";
import { testInOwnProcess } from "../../support/own_process.ts";

const F_DUPFD = 0;

/** Returns this process's open pidfds. */
const watched = (): readonly number[] =>
  [...Deno.readDirSync("/proc/self/fd")].flatMap(({ name }) => {
    try {
      return Deno.readLinkSync(`/proc/self/fd/${name}`).includes("pidfd") ? Number(name) : [];
    } catch {
      return [];
    }
  });

testInOwnProcess(
  import.meta,
  "a process exit is reported, and its pidfd closed, only once even if a forked child shares the pidfd",
  async () => {
    const process = new Deno.Command("sleep", { args: ["60"] }).spawn();
    const deaths = new ProcessExitWatcher();
    const others = watched();
    let ended = 0;
    deaths.watch(process.pid, () => ended += 1);
    const [own = -1] = watched().filter((fd) => !others.includes(fd));
    assert(own >= 0);
    // Keep a duplicate of the pidfd open. This imitates a forked child, which holds its parent's
    // descriptors until it calls exec.
    const held = libc().fcntl(own, F_DUPFD, 0);
    process.kill("SIGKILL");
    await process.status;
    await until("the exit is reported", 10_000, () => ended > 0);
    // Reuse the descriptor's number for another open file.
    const next = libc().fcntl(held, F_DUPFD, own);
    assertEquals(next, own);
    const more = new Deno.Command("sleep", { args: ["60"] }).spawn();
    let isOver = false;
    deaths.watch(more.pid, () => isOver = true);
    more.kill("SIGKILL");
    await more.status;
    await until("the next exit is reported", 10_000, () => isOver);
    assertEquals(ended, 1);
    assert(watched().includes(next), "the descriptor was closed");
    libc().close(next);
    libc().close(held);
  },
  { sanitizeOps: false },
);

testInOwnProcess(import.meta, "an exit is detected on a kernel without pidfd_open", async () => {
  const process = new Deno.Command("sleep", { args: ["60"] }).spawn();
  const others = watched();
  let hasEnded = false;
  new ProcessExitWatcher(() => -1).watch(process.pid, () => hasEnded = true);
  assertEquals([watched(), hasEnded], [others, false]);
  process.kill("SIGKILL");
  await process.status;
  await until("the exit is reported", 30_000, () => hasEnded);
}, { sanitizeOps: false });
