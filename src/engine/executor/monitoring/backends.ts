/**
 * Decides whether a backend (`model/config/backends.ts`) on this node explains a failed check.
 *
 * Only hb's planned work on a backend does. The crash of a backend is a fault of the site, and a
 * crash loop would otherwise silence the check forever.
 */
import { type Instant, type Millis, millisBetween } from "../../../model/mod.ts";
import { type ExecutorResourceState, pendingActionOf } from "../resource_record.ts";

/** nginx avoids an upstream server for 10 s after a refused connection. */
const RECONNECTION: Millis = 15_000;

export interface Backend {
  readonly record: ExecutorResourceState;
  readonly startTimeout: Millis;
}

/**
 * - `changing`: hb stops or starts it.
 * - `warming`: it has started, but the proxy may not reach it yet.
 * - `absent`: it is stopped, so its start may still come.
 * - `settled`: it explains nothing.
 */
export type BackendState = "changing" | "warming" | "absent" | "settled";

export function stateOfBackend({ record, startTimeout }: Backend, now: Instant): BackendState {
  const { config, failedAt, startedAt, state } = record;
  if (failedAt !== null && millisBetween(failedAt, now) < startTimeout) return "settled";
  const action = pendingActionOf(record);
  if (action === "stop" || action === "start") return "changing";
  if (state !== "started" || startedAt === null) return "absent";
  // Without a check of its own, the start ended before the backend listened.
  const limit = config?.check === undefined ? startTimeout : RECONNECTION;
  return millisBetween(startedAt, now) < limit ? "warming" : "settled";
}
