/**
 * Executes fencing (STONITH). Other modules decide which nodes to fence.
 *
 * 1. On the DC, `Fencer` receives the nodes to fence (`NodeToFence`) and applies levels, delays and
 *    retries. Levels are as in Pacemaker's fencing topology.
 * 2. It sends a `FenceOrder`, which is a request that a node call a fence agent.
 * 3. That node's `FenceExecutor` has the daemon run the agent (the `runFence` effect).
 * 4. The result returns to `Fencer` in the node's `FencingReport`.
 *
 * Invariants
 * - A node counts as fenced only after every device of one level has confirmed it.
 * - The result applies only to the target's generation that was known at the first agent call.
 * - An agent call with an unknown result counts as failed.
 * - The DC and the calling node both refuse a call that could power off the wrong node.
 * - A device handles one target at a time in the whole cluster, and one call at a time on each
 *   node.
 * - A `FenceOrder` is never cancelled. Its result counts even if fencing is no longer needed.
 *
 * Fencing proceeds in rounds. A round tries the levels in ascending order, and the devices of each
 * level in turn. If a device fails, the next node calls it again. When its retries are used up, the
 * next level begins. After a failed round, the fencer waits 2 s, and doubles that wait each time,
 * up to a minute. It continues as long as fencing is needed, whereas Pacemaker stops at
 * stonith-max-attempts.
 *
 * Two partitioned nodes race to fence each other, and the node with the shorter delay wins. An
 * administrator's request has no delay. Otherwise, the delay before a round is the sum of:
 * - a priority delay, which is shorter on the node with the more important resources;
 * - the first device's configured delay;
 * - a random delay.
 *
 * A `manual` device waits for `hb fence confirm`. Levels after it are not tried, and levels before
 * it are retried in each round. A `watchdog` device calls no agent. It succeeds once enough time
 * has passed for the target's watchdog to reset the target.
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
