/**
 * Adapts the Pacemaker-compatible scheduler to a running hb cluster. Pacemaker executes a whole
 * transition graph, while hb plans again after every result. Each plan must therefore continue the
 * previous one, and the sequence must converge. `schedule.ts` runs these stages:
 *
 *     next_input ─► live_input ─► ../run.ts ─► corrected_input ─► read_plan ─► action_filter
 *                ─► hand_over ─► lasting_plan ─► cycles ─► final_check ─► orders
 *
 * 1. `next_input` combines the cluster state with the previous plan's targets. `copies` hides the
 *    second copy of a resource that allows `overlap`, `retries` hides the fail counts whose
 *    back-off has ended, and `other_config` translates the reports of nodes with another file.
 * 2. `live_input` assembles the scheduler's input:
 *    - `configured_input`: cluster.toml, with the runtime settings applied;
 *    - `reported_facts`: the role of each resource on each node, from the reports;
 *    - `added_locations`: temporary locations for moves, ping nodes and the last active node;
 *    - `last_resorts`: ranks for the nodes on which a check or a start has failed;
 *    - `obstacles`: starts that must wait because another node may run the resource;
 *    - `fencing`: the failures that require fencing, and the starts that wait for it;
 *    - `multiple_active`: hides the duplicates that must stop after a split brain.
 * 3. The scheduler runs. `corrected_input` detects two known flaws in a plan and reruns it.
 *    Before that, `unready_nodes` reruns it if the plan uses a node that is not ready.
 * 4. `read_plan` extracts the operations for the nodes. `multiple_active` adds its stops.
 * 5. `action_filter` removes actions that must not run, such as a start without its dependency.
 *    `hand_over` moves the starts of `overlap` resources before all stops.
 * 6. `placements`, `action_reasons` and `blocked` explain the scores, the actions and the blocked
 *    resources to the administrator.
 * 7. `lasting_plan` computes the following plans, assuming success (`carried_out`). If they would
 *    undo this plan, it plans again with healthy resources pinned to their nodes.
 * 8. `cycles` pauses the plan if hb's own actions have led back to an earlier state.
 * 9. `final_check` verifies the instance limits. It changes the plan only if an earlier stage has a
 *    bug.
 *
 * `schedule_input` defines the types of step 1. `resource_status` derives a resource's state on a
 * node for all stages, and `last_active` reads the DC's memory of where it ran.
 * `suppose` applies hypothetical events to the cluster state. `forecast` runs
 * all stages for `hb simulate` and `hb explain`, and `plan_graph` builds the graph that they print.
 * `projection` runs them for the assessment of failover readiness.
 */
export { type Instance, instancesIn, tiedTo } from "./input/configured_input.ts";
export { isPaused, retried, retryDelay } from "./rules/cycles.ts";
export { describedState, forecast } from "./prediction/forecast.ts";
export { lastHolderOf } from "./input/last_active.ts";
export { isMultipleActive } from "./rules/multiple_active.ts";
export { hasChangedOutside, type MadePlan, nextInput } from "./input/next_input.ts";
export { projectInStages, type Projection } from "./prediction/projection.ts";
export { relatedTo } from "./input/related_resources.ts";
export { activeNodesOf, isActive, statusOn } from "./input/resource_status.ts";
export { schedule, scheduleInStages } from "./schedule.ts";
export { firstInput, type ScheduleInput } from "./input/schedule_input.ts";
export { suppose } from "./prediction/scenario.ts";
export { readinessKey } from "./rules/unready_nodes.ts";
