/**
 * Import this file first to make the clock, `Math.random` and timers throw. A test then fails if
 * the engine, which must be pure, uses one of them.
 */

const forbidden = (what: string) => (): never => {
  throw new Error(`the engine must be pure and may not use ${what}`);
};

Date.now = forbidden("Date.now");
Math.random = forbidden("Math.random");
performance.now = forbidden("performance.now");
globalThis.setTimeout = forbidden("setTimeout") as unknown as typeof setTimeout;
globalThis.setInterval = forbidden("setInterval") as unknown as typeof setInterval;
