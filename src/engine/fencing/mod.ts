/**
 * Executes fencing (STONITH). Other modules decide which nodes to fence.
 *
 *     DC: NodeToFence[] ─► Fencer (levels, delays, retries) ─► FenceOrder ─► FenceExecutor
 *                           ▲                                                    │ runFence
 *                           └──────────── FencingReport of every node ◄──────────┘
 *
 * Invariants
 * - A node counts as fenced only after every device of one level has confirmed it.
 * - The result applies to the generation known at the first call, not to later generations.
 * - A call with an unknown result has failed.
 * - The DC and the calling node both refuse a call that would switch another node.
 * - A device handles one target at a time in the whole cluster, and one call at a time on each
 *   node.
 * - An order is never cancelled. Its result counts even if fencing is no longer needed.
 *
 * A round tries the levels in ascending order, and the devices of each level in turn. A failed
 * device is retried from the next node until its retries are used up; then the next level begins.
 * After a failed round the fencer waits 2 s, doubling up to a minute. It continues as long as
 * fencing is needed, whereas Pacemaker stops at stonith-max-attempts.
 *
 * Two partitioned nodes race to fence each other, and the node with the shorter delay wins. The
 * delay before a round is the sum of a priority delay (shorter on the node with the more important
 * resources), the first device's configured delay and a random delay. An administrator's request
 * has no delay.
 *
 * A `manual` device waits for `hb fence confirm`. Later levels are not tried; earlier levels are
 * retried in each round. A `watchdog` device is never called: it succeeds once the target's own
 * watchdog must have reset the target.
 */
export { FenceExecutor } from "./fence_executor.ts";
export type { ReasonNotToUnfence, Unfencer } from "./unfencer.ts";
export type {
  FenceAgentOperation,
  FenceAgentResult,
  FenceExecutorEffect,
} from "./fence_operation.ts";
export { Fencer } from "./fencer.ts";
export type { ConfirmedFenceResult, FencerInput, NodeToFence } from "./fencer_view.ts";
export { doesAttemptProveNodeFenced } from "./fence_level.ts";
