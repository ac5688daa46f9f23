/** Time helpers for demo and test clusters: a clock, and polling for a condition with a timeout. */
import { DemoLabError } from "./command.ts";

/** A monotonic clock in fractional milliseconds since 1970. */
export const labNow = (): number => performance.timeOrigin + performance.now();

export const sleepMillis = (millis: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, millis));

const [SHORTEST_PAUSE, LONGEST_PAUSE] = [10, 1000];

/**
 * Returns the pause after a check that took `cost` ms. A check may start a process, so a long wait
 * checks for only a tenth of its time. A check of memory stays frequent, and a short wait short.
 */
export const pauseAfter = (cost: number, waited: number): number =>
  Math.max(SHORTEST_PAUSE, Math.min(9 * cost, waited / 2, LONGEST_PAUSE));

/**
 * Calls `check` until it returns a value other than null or false, and returns that value.
 * @param what describes the awaited condition in the timeout error.
 * @param found returns diagnostic text for the timeout error.
 * @param every a fixed pause in ms, for a wait that measures time or must see a brief state.
 * @throws {DemoLabError} after `bound` ms.
 */
export async function until<Answer>(
  what: string,
  bound: number,
  check: () => Promise<Answer | null | false> | Answer | null | false,
  found: () => Promise<string> | string = () => "",
  every?: number,
): Promise<Answer> {
  const began = labNow();
  while (true) {
    const asked = labNow();
    const answer = await check();
    if (answer !== null && answer !== false) return answer;
    if (labNow() - began > bound) {
      throw new DemoLabError(
        `Timed out after ${bound} ms waiting until ${what}. ${await found()}`.trim(),
      );
    }
    await sleepMillis(every ?? pauseAfter(labNow() - asked, labNow() - began));
  }
}
