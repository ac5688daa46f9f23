/**
 * Describes the back-off before hb retries a resource on a node where it has failed. That node runs
 * the back-off timer, but the DC decides whether to retry.
 */
import * as v from "valibot";
import { type Infer, WALL_CLOCK_TIMESTAMP_SCHEMA } from "../schema.ts";

export const FAILED_RESOURCE_RETRY_STATUS_SCHEMA = v.object({
  /**
   * Why the resource is kept off this node:
   * - `failures`: its fail count is too high.
   * - `probe`: a probe failed, and the node repeats the probe by itself.
   * - `check`: its health check has failed and has not passed here since.
   */
  cause: v.picklist(["failures", "probe", "check"]),
  /**
   * The stage of the back-off:
   * - `waiting`: hb must not retry yet.
   * - `due`: hb may try the node again.
   * - `overdue`: hb may also move running services for that attempt.
   */
  stage: v.picklist(["waiting", "due", "overdue"]),
  /**
   * The times at which the retry becomes due and overdue. Only the status uses them. They are
   * null if the `retry_failed` option is off.
   */
  dueAt: v.nullable(WALL_CLOCK_TIMESTAMP_SCHEMA),
  overdueAt: v.nullable(WALL_CLOCK_TIMESTAMP_SCHEMA),
});
export interface FailedResourceRetryStatus
  extends Infer<typeof FAILED_RESOURCE_RETRY_STATUS_SCHEMA> {}
