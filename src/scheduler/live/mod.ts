/**
 * What hb does beyond Pacemaker's scheduler for a running cluster. Pacemaker plans once, and carries the
 * plan out. hb makes a new plan after every step. So each plan must go on where the last one was, and in
 * the end there must be nothing to do. `schedule.ts` leads a plan through these files, in this order:
 *
 *     next_input ─► live_input ─► ../run.ts ─► corrected_input ─► read_plan ─► action_filter
 *                ─► hand_over ─► lasting_plan ─► cycles ─► final_check ─► orders
 *
 * 1. `next_input`: the picture of the cluster, with the targets of the last plan. `copies` hides what runs
 *    twice because it may (`overlap`).
 * 2. `live_input` puts together what the scheduler is told:
 *    - `configured_input`: resources, constraints and options of cluster.toml, with operators' wishes;
 *    - `reported_facts`: the role of each resource on each node, by the nodes' reports;
 *    - `added_locations`: where a unit is to be for now: moves, ping nodes, where it was last;
 *    - `obstacles`: starts that must wait, since another node may have the resource;
 *    - `fencing`: which failures ask for it, which starts wait for it;
 *    - `multiple_active`: hides units from nodes that have them and should not.
 * 3. The scheduler runs. If its plan has one of two flaws, `corrected_input` has it run again.
 * 4. `read_plan` keeps the operations that nodes are told of. `multiple_active` adds its stops.
 * 5. `action_filter` removes actions that must not run, such as a start beside a missing dependency.
 *    `hand_over` puts the starts of resources with `overlap` before all stops.
 * 6. For people: `placements` (each node's score), `action_reasons` (why each action), `blocked` (why
 *    not more).
 * 7. `lasting_plan` makes the next plans too, as if this one were done (`carried_out`). If they would undo
 *    it, the plan is made again, and units that run well stay where they are.
 * 8. `cycles` pauses the plan if hb's own actions have led back to an earlier state.
 * 9. `final_check` verifies the instance limits. It changes the plan only if an earlier stage has a bug.
 *
 * `schedule_input` has the types of step 1. `resource_status` says how a resource stands on a node; all
 * others ask it. `suppose` changes a picture, to see what the cluster would do. `forecast` runs all
 * stages for `hb simulate` and `hb explain`, and `plan_graph` turns the result into the graph they print.
 */
export { type Instance, instancesIn, tiedTo } from "./configured_input.ts";
export { isPaused, retried, retryDelay } from "./cycles.ts";
export { describedState, forecast } from "./forecast.ts";
export { isMultipleActive } from "./multiple_active.ts";
export { hasChangedOutside, type MadePlan, nextInput } from "./next_input.ts";
export { holdersOf, isActive, lastHolderOf, statusOn } from "./resource_status.ts";
export { schedule, scheduleInStages } from "./schedule.ts";
export { firstInput, type ScheduleInput } from "./schedule_input.ts";
export { suppose } from "./suppose.ts";
