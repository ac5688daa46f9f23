/**
 * Loaded before the unit tests on Deno 2.4.2, which reports everything that a test leaves open as a
 * leak. hb keeps the C library open until it exits. A short child process can also exit before the
 * zero-delay timer that spaces starts (`src/host/process/child.ts`), so each test waits for that timer.
 */
import { libc } from "../src/host/system/libc.ts";

libc();

type TestBody = Deno.TestDefinition["fn"];

// Captured here because tests/support/pure.ts replaces the global `setTimeout`.
const startTimer = setTimeout;

const withTimerWait = (fn: TestBody): TestBody => async (context) => {
  await fn(context);
  await new Promise((resolve) => startTimer(resolve, 0));
};

function wrapArgument(argument: string | TestBody | Partial<Deno.TestDefinition>): unknown {
  if (typeof argument === "function") return withTimerWait(argument);
  if (typeof argument === "string" || argument.fn === undefined) return argument;
  return { ...argument, fn: withTimerWait(argument.fn) };
}

Object.assign(Deno, {
  test: new Proxy(Deno.test, {
    apply: (test, self, args) => Reflect.apply(test, self, args.map(wrapArgument)),
  }),
});
