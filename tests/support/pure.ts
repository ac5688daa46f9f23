/**
 * Import this file first to make the clock, `Math.random` and timers throw. A test then fails if
 * the engine, which must be pure, uses one of them.
 */

const gone = (what: string) => (): never => {
  throw new Error(`the engine is pure: ${what} is not for it`);
};

Date.now = gone("Date.now");
Math.random = gone("Math.random");
performance.now = gone("performance.now");
globalThis.setTimeout = gone("setTimeout") as unknown as typeof setTimeout;
globalThis.setInterval = gone("setInterval") as unknown as typeof setInterval;
