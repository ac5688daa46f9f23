/**
 * Timers that never fire after they have been cancelled. Use them instead of the global functions
 * wherever a timer can be cancelled.
 *
 * Deno 2.4.2, the fallback runtime, collects the due timers at the start of an event loop turn, and
 * then runs the handlers of completed I/O. If such a handler cancels one of those timers, Deno
 * still fires it. A timer that closes a socket would then close one that is in use again.
 */

type Timer = ReturnType<typeof globalThis.setTimeout>;

/** Deno resolves these globals by inspecting the stack, which takes longer than the call itself. */
export const nativeTimers = {
  setTimeout: globalThis.setTimeout,
  clearTimeout: globalThis.clearTimeout,
  setInterval: globalThis.setInterval,
};

/** The timers that may still fire. */
const active = new Set<Timer>();

export function setTimeout(callback: (value: void) => unknown, delay = 0): Timer {
  const timer: Timer = nativeTimers.setTimeout.call(globalThis, () => {
    if (active.delete(timer)) callback();
  }, delay);
  active.add(timer);
  return timer;
}

export function clearTimeout(timer: Timer | undefined): void {
  if (timer !== undefined && active.delete(timer)) {
    nativeTimers.clearTimeout.call(globalThis, timer);
  }
}

export function setInterval(callback: () => unknown, interval: number): Timer {
  const timer: Timer = nativeTimers.setInterval.call(globalThis, () => {
    if (active.has(timer)) callback();
  }, interval);
  active.add(timer);
  return timer;
}

export const clearInterval = clearTimeout;
