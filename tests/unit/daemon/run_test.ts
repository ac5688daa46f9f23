/**
 * Tests the supervision of [[run]] programs with real processes: their user, their termination, and
 * that only one copy runs.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { restartDelayAfterExits } from "../../../src/daemon/programs/supervised_program.ts";
import { processStartTimeOf } from "../../../src/host/process/start_time.ts";
import { eventually } from "../../support/eventually.ts";
import { run, supervisorTest } from "./run_rig.ts";

const isAlive = (pid: string | undefined): boolean => processStartTimeOf(Number(pid)) !== null;

supervisorTest(
  "a program's output is logged, and closing the supervisor kills the program and its children",
  async (fixture) => {
    const { logged, newSupervisor, file, read } = fixture;
    const programs = newSupervisor();
    // The program's child ignores SIGTERM.
    const script = `sh -c 'trap "" TERM; echo $$ >${file}; sleep 1000; sleep 1000' & echo up; wait`;
    programs.start([run("watch", script)]);
    await eventually(
      () => logged.includes("watch: up") && read().length === 1,
      "both programs run",
    );
    assertEquals(programs.views.map(({ name, state, ends }) => [name, state, ends]), [[
      "watch",
      "runs",
      0,
    ]]);
    const [child] = read();
    assert(isAlive(child));
    await programs.close();
    assertEquals(isAlive(child), false);
  },
);

supervisorTest(
  "excessive output is truncated in the log, but the last lines are kept",
  async ({ logged, newSupervisor }) => {
    newSupervisor().start([run("loud", "seq 20000; printf 'the end'; exit 100")]);
    await eventually(
      () => logged.some((text) => text.includes("will not be restarted")),
      "the program's exit is logged",
    );
    assertEquals(logged.slice(-3, -1), ["loud: 20000", "loud: the end"]);
    assertEquals(logged[0], "loud: 1");
    assert(
      logged.length < 5000 && logged.some((text) => /^loud: … \d+ more lines$/.test(text)),
    );
  },
);

supervisorTest(
  "a program that exits is restarted, unless it exits with status 100",
  async (fixture) => {
    const { logged, newSupervisor, file, read } = fixture;
    const programs = newSupervisor();
    programs.start([
      run("watch", `echo x >>${file}; [ $(wc -l <${file}) = 1 ] && exit 3; exit 100`),
    ]);
    await eventually(() => programs.views[0]?.state === "over", "the second exit");
    assertEquals(read(), ["x", "x"]);
    assertMatch(
      logged.join("\n"),
      /^\S+ program watch exited: exit status 3; restarting in 1 s\n\S+ program watch .*will not be restarted: exit status 100$/,
    );
  },
);

supervisorTest(
  "after a [[run]] program exits, its supervisor leaks no AbortSignal listener",
  async ({ newSupervisor }) => {
    const listeners = new Set<unknown>();
    const { prototype } = AbortSignal;
    const { addEventListener, removeEventListener } = prototype;
    prototype.addEventListener = function (...args: Parameters<typeof addEventListener>): void {
      listeners.add(args[1]);
      addEventListener.apply(this, args);
    };
    prototype.removeEventListener = function (...args: Parameters<typeof addEventListener>): void {
      listeners.delete(args[1]);
      removeEventListener.apply(this, args);
    };
    try {
      const programs = newSupervisor();
      programs.start([run("once", "exit 100")]);
      await eventually(() => programs.views[0]?.state === "over", "the program exits");
      assertEquals(listeners.size, 0);
    } finally {
      Object.assign(prototype, { addEventListener, removeEventListener });
    }
  },
);

supervisorTest(
  "a reconfiguration restarts changed programs, keeps unchanged ones and stops removed ones",
  async ({ newSupervisor, file, read }) => {
    const programs = newSupervisor();
    const scriptFor = (what: string) => `echo ${what} $$ >>${file}; exec sleep 1000`;
    programs.start([run("one", scriptFor("one")), run("two", scriptFor("two"))]);
    await eventually(() => read().length === 2, "both");
    const before = new Map(read().map((line) => line.split(" ") as [string, string]));
    programs.configure([run("one", scriptFor("new")), run("two", scriptFor("two"))]);
    await eventually(() => read().length === 3, "the new program");
    assertEquals([isAlive(before.get("one")), isAlive(before.get("two"))], [false, true]);
    programs.configure([]);
    await eventually(() => !isAlive(before.get("two")), "none");
  },
);

supervisorTest(
  "a restarted daemon stops the [[run]] programs that the previous daemon left running before it starts them again",
  async (fixture) => {
    const { newSupervisor, file, read } = fixture;
    const script = `trap 'echo end $$ >>${file}; exit' TERM; echo begin $$ >>${file}
    while :; do sleep 0.1; done`;
    // Simulate a daemon crash: leave the first supervisor open, and start a second one.
    newSupervisor().start([run("watch", script), run("gone", "exec sleep 1000")]);
    await eventually(() => read().length === 1, "the program runs");
    const second = newSupervisor();
    second.start([run("watch", script)]);
    await eventually(() => read().length >= 3, "the new program runs");
    const words = read().map((line) => line.split(" ")[0]);
    assertEquals(words.slice(0, 3), ["begin", "end", "begin"]);
  },
);

Deno.test("if a [[run]] program keeps exiting, the delay before its restart doubles up to five minutes", () => {
  assertEquals(
    [1, 2, 3, 9, 10, 2000].map(restartDelayAfterExits),
    [1, 2, 4, 256, 300, 300].map((s) => s * 1000),
  );
});
