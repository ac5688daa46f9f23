import { AsyncGuard, guard } from "../../../src/host/system/guard.ts";
import { nativeTimers } from "../../../src/host/system/timers.ts";
import { stubProperty } from "./replaced.ts";

/**
 * Records the part of every bug that the daemon's guard catches, including repetitions. Until the
 * result is disposed, long timers run a hundred times faster. It then cancels those that remain.
 */
export function recordCaughtBugs(): Disposable & { readonly parts: readonly string[] } {
  const parts: string[] = [];
  let hours = 0;
  const recorder = new AsyncGuard(() => ++hours * 3_600_000, ({ part }) => parts.push(part));
  const { setTimeout } = globalThis;
  const timers: ReturnType<typeof setTimeout>[] = [];
  const stubs = [
    stubProperty(guard, "run", recorder.run.bind(recorder)),
    stubProperty(guard, "runAsync", recorder.runAsync.bind(recorder)),
    stubProperty(nativeTimers, "setTimeout", (callback: () => void, delay = 0) => {
      timers.push(setTimeout(callback, delay < 1000 ? delay : delay / 100));
      return timers.at(-1);
    }),
  ];
  return {
    parts,
    [Symbol.dispose]: () => {
      for (const stub of stubs) stub[Symbol.dispose]();
      for (const timer of timers) clearTimeout(timer);
    },
  };
}
