/** A timeout for promises. */
import type { Millis } from "../../model/mod.ts";
import { clearTimeout, setTimeout } from "./timers.ts";

/** Resolves to the promise's value, or to null if `limit` passes or `signal` is aborted first. */
export async function awaitWithTimeout<Value>(
  limit: Millis,
  value: Promise<Value>,
  signal?: AbortSignal,
): Promise<Value | null> {
  const { promise: giveUp, resolve } = Promise.withResolvers<null>();
  const stop = () => resolve(null);
  const timer = setTimeout(stop, limit);
  signal?.addEventListener("abort", stop);
  if (signal?.aborted) stop();
  try {
    return await Promise.race([value, giveUp]);
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", stop);
  }
}
