import { assertEquals } from "@std/assert";
import { readSections } from "../../../src/host/system/elf.ts";

/**
 * Runs a test process that requests real-time priority as the daemon does. Returns:
 * - whether the request was refused;
 * - the scheduling policies of the process's threads;
 * - the scheduling policy of a child that it starts in the same way as a resource agent.
 */
async function policies(prefix: readonly string[] = []) {
  const script = `
    import { enableRealtimePriority, protectFromSwapAndOomKiller } from "${
      import.meta.resolve("../../../src/host/system/realtime.ts")
    }";
    import { runProgram } from "${import.meta.resolve("../../../src/host/process/program.ts")}";
    const readFiles = (length) =>
      Promise.all(Array.from({ length }, () => Deno.readTextFile("/proc/self/maps")));
    // The runtime starts worker threads before and after the change.
    await readFiles(1);
    const refused = [enableRealtimePriority() ?? [], protectFromSwapAndOomKiller()].flat();
    // A busy host can delay the daemon while the new child already runs.
    const read = Deno.readTextFileSync;
    Deno.readTextFileSync = (path) => {
      if (/^.proc.[0-9]+.stat$/.test(path)) {
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
      }
      return read(path);
    };
    const looks = "cut -d ' ' -f 41 /proc/$$/stat; cut -d ' ' -f 41 /proc/self/stat";
    const { output } = await runProgram(
      { programs: ["/bin/sh"], args: ["-c", looks], env: { PATH: "/bin:/usr/bin" } },
      { timeout: 10_000 },
    );
    await readFiles(20);
    const threads = [...Deno.readDirSync("/proc/self/task")].map(({ name }) =>
      Deno.readTextFileSync("/proc/self/task/" + name + "/stat").split(") ")[1].split(" ")[38]);
    // Memory that V8 gives back is what aborts under mlockall.
    for (let i = 0; i < 20; i++) new Array(1e6).fill(i).map(String);
    console.log(JSON.stringify({ refused, threads: [...new Set(threads)], output }));`;
  const [program = "", ...args] = [...prefix, Deno.execPath(), "eval", "--ext=ts", script];
  const { stdout } = await new Deno.Command(program, { args }).output();
  const { refused, threads, output } = JSON.parse(new TextDecoder().decode(stdout));
  const wasRefused = refused.some((warning: string) =>
    warning.startsWith("Cannot set real-time priority")
  );
  return { wasRefused, threads, agents: output };
}

Deno.test("all threads get real-time priority, and agents do not", async () => {
  const { wasRefused, threads, agents } = await policies();
  assertEquals([threads, agents], [[wasRefused ? "0" : "2"], "0\n0\n"]);
});

Deno.test("all of the daemon's threads get real-time priority even if /proc belongs to another PID namespace", async () => {
  const { wasRefused } = await policies();
  const { threads } = await policies(wasRefused ? [] : ["unshare", "--pid", "--fork"]);
  assertEquals(threads, [wasRefused ? "0" : "2"]);
});

Deno.test("agents run at normal priority even if the real-time daemon lacks CAP_SYS_NICE", async () => {
  // chrt sets the real-time priority before CAP_SYS_NICE is dropped, because a process may keep
  // that priority without the capability.
  const prefix = ["chrt", "--rr", "2", "setpriv", "--bounding-set=-sys_nice"];
  const { wasRefused } = await policies();
  assertEquals((await policies(wasRefused ? [] : prefix)).agents, "0\n0\n");
});

// The executable is larger than an ordinary user's RLIMIT_MEMLOCK.
Deno.test(
  "prefetchAndLockProgramPages loads all of the executable but its relocations and unwind tables",
  {
    ignore: Deno.uid() !== 0,
  },
  async () => {
    const script = `
    import { prefetchAndLockProgramPages } from "${
      import.meta.resolve("../../../src/host/system/realtime.ts")
    }";
    const missing = () => {
      const parts = Deno.readTextFileSync("/proc/self/smaps").split(/^(?=[0-9a-f]+-[0-9a-f]+ )/m);
      const own = parts.filter((part) => part.split("\\n")[0].endsWith(Deno.execPath()));
      const sum = (what) => own.reduce((kb, part) =>
        kb + Number(part.match(new RegExp("^" + what + ": +([0-9]+)", "m"))[1]), 0);
      return sum("Size") - sum("Rss");
    };
    const before = missing();
    await prefetchAndLockProgramPages();
    console.log(JSON.stringify([before, missing()]));`;
    const { stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["eval", "--ext=ts", script],
    }).output();
    const [before, after] = JSON.parse(new TextDecoder().decode(stdout));
    const unused = (await readSections(Deno.execPath()))
      .filter(({ name }) => /^\.(rela\.dyn|eh_frame|gcc_except)/.test(name))
      .map(({ size }) => Number(size) / 1024);
    const total = unused.reduce((sum, size) => sum + size, 0);
    // Both ends of a section are rounded to 64 KiB.
    const isExact = after <= total && after >= total - 128 * unused.length;
    assertEquals([before > after, after > 1000, isExact], [true, true, true], `${after} kB`);
  },
);
