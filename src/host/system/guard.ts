/** The guard for the code outside the engine, which may be asynchronous. */
import { Guard } from "../../base/mod.ts";
import { bootNow } from "./clock.ts";

export class AsyncGuard extends Guard {
  /** Like `run`, but also catches a rejection. */
  async runAsync<Value>(
    part: string,
    work: () => Value | Promise<Value>,
  ): Promise<Value | undefined> {
    try {
      return await work();
    } catch (thrown) {
      return void this.note(part, thrown);
    }
  }
}

/**
 * The guard of this process. The daemon replaces `onBug` to log the bug. In any other process, such
 * as a test, a caught bug becomes an unhandled rejection.
 */
export const guard: AsyncGuard = new AsyncGuard(
  bootNow,
  (_, thrown) => void Promise.reject(thrown),
);
