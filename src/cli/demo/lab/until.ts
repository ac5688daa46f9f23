/** Time helpers for demo and test clusters: a clock, and polling for a condition with a timeout. */
import { DemoLabError } from "./command.ts";

/** A monotonic clock in fractional milliseconds since 1970. */
export const labNow = (): number => performance.timeOrigin + performance.now();

export const sleepMillis = (millis: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, millis));

/**
 * Calls `check` every `every` ms until it returns a value other than null or false, and returns
 * that value.
 * @param what describes the awaited condition in the timeout error.
 * @param found returns diagnostic text for the timeout error.
 * @throws {DemoLabError} after `bound` ms.
 */
export async function until<Answer>(
  what: string,
  bound: number,
  check: () => Promise<Answer | null | false> | Answer | null | false,
  found: () => Promise<string> | string = () => "",
  every = 20,
): Promise<Answer> {
  const began = labNow();
  while (true) {
    const answer = await check();
    if (answer !== null && answer !== false) return answer;
    if (labNow() - began > bound) {
      throw new DemoLabError(
        `Timed out after ${bound} ms waiting until ${what}. ${await found()}`.trim(),
      );
    }
    await sleepMillis(every);
  }
}
