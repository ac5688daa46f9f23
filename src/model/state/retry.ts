/**
 * The back-off of a resource that has failed on a node. The node runs the timer, and the DC decides
 * on the retry.
 */
import * as v from "valibot";
import { type Infer, WALL_TIME } from "../schema.ts";

export const RETRY_STATUS = v.object({
  /**
   * `failures`: the fail count bans the node. `probe`: a probe has banned it, and the node repeats
   * the probe by itself. `check`: the health check has failed and has not passed here since.
   */
  cause: v.picklist(["failures", "probe", "check"]),
  /**
   * `waiting`: the back-off lasts. `due`: hb may try the node again. `overdue`: hb may also move
   * running services for that attempt.
   */
  stage: v.picklist(["waiting", "due", "overdue"]),
  /** When those stages begin, for display. Null if `retry_failed` is off. */
  dueAt: v.nullable(WALL_TIME),
  overdueAt: v.nullable(WALL_TIME),
});
export interface RetryStatus extends Infer<typeof RETRY_STATUS> {}
