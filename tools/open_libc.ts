/**
 * Prevents false leak reports in the unit tests on Deno 2.4.2, which reports everything that a test
 * leaves open.
 *
 * It opens the C library before any test, because hb keeps that open until it exits. It also makes
 * each test wait for the zero-delay timer that hb sets after starting a child process
 * (`src/host/process/child.ts`), because the child can exit before that timer fires.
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
