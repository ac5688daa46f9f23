/**
 * Takes the ambient clock, chance and timers away from a test file that imports this first: what
 * reaches for them in the engine throws.
 */

const gone = (what: string) => (): never => {
  throw new Error(`the engine is pure: ${what} is not for it`);
};

Date.now = gone("Date.now");
Math.random = gone("Math.random");
performance.now = gone("performance.now");
globalThis.setTimeout = gone("setTimeout") as unknown as typeof setTimeout;
globalThis.setInterval = gone("setInterval") as unknown as typeof setInterval;
