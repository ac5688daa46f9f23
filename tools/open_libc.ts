/**
 * Prevents false resource leak errors in the unit tests. Deno 2.4.2 reports everything that a test
 * leaves open as a leak.
 *
 * - This module opens the C library before any test, because hb never closes that library.
 * - It makes each test wait for pending zero-delay timers. hb sets one after starting a child
 *   process (`src/host/process/child.ts`), and the child can exit before that timer fires.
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
