/** Past bugs in the planner. */
import type { Regression } from "./regression.ts";

export const PLANNER_REGRESSIONS: readonly Regression[] = [
  {
    bug: "an anti-colocated clone moved between nodes forever",
    file: "src/engine/scheduler/assign/apply_colocation.ts",
    guards: [["a.working.input.ensureConvergence === true", "false"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "applies to every instance"],
  },
  {
    bug: "instances of a cloned group shared a node without being counted",
    file: "src/engine/scheduler/assign/clone.ts",
    guards: [["unassignGroupInstance(instance, members);", "{}"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "an instance on each node"],
  },
  {
    bug: "two resources displaced each other forever for lack of capacity",
    file: "src/engine/scheduler/assign/resource_order.ts",
    guards: [["ranOn?.get(id)", "undefined"]],
    test: [
      "tests/unit/engine/scheduler/scarce_capacity_test.ts",
      "stopped to free a node's capacity",
    ],
  },
  {
    bug: "a partly started group was less sticky than a fully started one",
    file: "src/engine/scheduler/planner/input/added_locations.ts",
    guards: [[" && !activeNodes.some(({ name }) => name === node)", ""]],
    test: ["tests/unit/engine/scheduler/replanning_test.ts", "as sticky as the whole group"],
  },
  {
    bug: "a clone's only instance was started while the previous daemon's instance still ran",
    file: "src/engine/scheduler/planner/input/configured_input.ts",
    guards: [["clone.max < able ? clone.max : Infinity", "Infinity"]],
    test: ["tests/unit/engine/scheduler/fencing_test.ts", "a clone with max = 1 starts only after"],
  },
  {
    bug: "a clone's ordered = false let its group start in any order",
    file: "src/engine/scheduler/planner/input/configured_input.ts",
    guards: [["ordered: true, ", ""]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "even if the clone is unordered"],
  },
  {
    bug: "instances restarted in turn forever because their own scores counted as changes",
    file: "src/engine/scheduler/planner/input/next_input.ts",
    guards: [["!changing.has(name)", "true"]],
    test: ["tests/unit/engine/scheduler/cycles_test.ts", "sets its promotion score"],
  },
  {
    bug: "replanning a half-finished plan changed its destinations",
    file: "src/engine/scheduler/planner/input/next_input.ts",
    guards: [["targetsAfter(last)", "[]"]],
    test: ["tests/unit/engine/scheduler/replanning_test.ts", "keep their destinations"],
  },
  {
    bug: "with on_fail = demote, a failed demotion was repeated forever",
    file: "src/model/state/on_fail.ts",
    guards: [["isLastingPolicy(inherited)", "true"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "only if its demotion fails"],
  },
  {
    bug: "a failed promotion was repeated without a pause",
    file: "src/engine/scheduler/planner/input/added_locations.ts",
    guards: [["one.promotionBackoff", "false"]],
    test: ["tests/unit/engine/node/reactions_test.ts", "after a growing delay"],
  },
  {
    bug: "a pending notification blocked a promotion and was repeated forever",
    file: "src/engine/scheduler/planner/input/resource_status.ts",
    guards: [['"notify", ', ""]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "a pending notification does not block"],
  },
  {
    bug: "a blocked failed instance was not counted on its node",
    file: "src/engine/scheduler/planner/output/action_filter.ts",
    guards: [["first === undefined || there.length < (unit.clone.meta.cloneNodeMax ?? 1)", "true"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "counts towards node_max"],
  },
  {
    bug: "a resource started before its colocated group could start",
    file: "src/engine/scheduler/planner/output/action_filter.ts",
    guards: [["there !== score > 0", "there && score < 0"]],
    test: [
      "tests/unit/engine/scheduler/colocated_starts_test.ts",
      "while that group is still stopping",
    ],
  },
  {
    bug: "a resource started before the state of its colocated group was known",
    file: "src/engine/scheduler/planner/output/action_filter.ts",
    guards: [["mandatory.length === 0", "true"]],
    test: [
      "tests/unit/engine/scheduler/colocated_starts_test.ts",
      "until the group's first member has been probed",
    ],
  },
  {
    bug: "a resource started beside the remaining members of an anti-colocated group",
    file: "src/engine/scheduler/planner/output/action_filter.ts",
    guards: [["Math.abs(score) >= INFINITY", "score >= INFINITY"]],
    test: [
      "tests/unit/engine/scheduler/colocated_starts_test.ts",
      "beside an anti-colocated group",
    ],
  },
  {
    bug: "a start waited for a notification that was never planned",
    file: "src/engine/scheduler/planner/output/action_filter.ts",
    guards: [["without(action.after)", "action.after"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "the notification of a blocked stop"],
  },
  {
    bug: "instances were notified endlessly after a stop that on_fail forbids",
    file: "src/engine/scheduler/planner/output/action_filter.ts",
    guards: [["notices.length === 0", "!isLess"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "no post-stop notification"],
  },
  {
    bug: "the plan gave no reason why a colocated instance was waiting",
    file: "src/engine/scheduler/planner/output/action_filter.ts",
    guards: [["unit === undefined || from === null", "!unitOf.has(resource) || from === null"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "names the colocation"],
  },
  {
    bug: "a clone's dependent restarted forever because one instance could not start",
    file: "src/engine/scheduler/planner/rules/corrected_input.ts",
    guards: [["working.actions.some(isRestart)", "false"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "does not restart for an instance"],
  },
  {
    bug: "a migration deadlocked with a resource that waited for its capacity",
    file: "src/engine/scheduler/planner/rules/corrected_input.ts",
    guards: [["circular.size === 0", "true"]],
    test: [
      "tests/unit/engine/scheduler/migrations_test.ts",
      "occupies capacity that its prerequisite needs",
    ],
  },
  {
    bug: "a start order that an unreachable node had lost counted as a cycle",
    file: "src/engine/scheduler/planner/rules/cycles.ts",
    guards: [[" || mayHaveLostOrder", ""]],
    test: ["tests/unit/engine/scheduler/cycles_test.ts", "an order to an unreachable node"],
  },
  {
    bug: "an old start failure kept a standby from taking over an unhealthy service",
    file: "src/engine/scheduler/planner/rules/flaws.ts",
    guards: [['retry.stage === "overdue"', "false"]],
    test: [
      "tests/sim/long/node/failing_check_test.ts",
      "even though a start failed there earlier",
    ],
  },
  {
    bug: "a clone instance started before the others were probed, so none was notified",
    file: "src/engine/scheduler/planner/rules/obstacles.ts",
    guards: [["clone?.meta.notify !== true", "true"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "the probes on other nodes"],
  },
  {
    bug: "a cloned group started before all its probes, and got no notifications",
    file: "src/engine/scheduler/planner/rules/obstacles.ts",
    guards: [["unit.clone?.meta.notify === true", "false"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "the probes of all its members"],
  },
  {
    bug: "an instance started beside one that the previous daemon had started",
    file: "src/engine/scheduler/planner/rules/obstacles.ts",
    guards: [[
      'status.state === "unknown" ? id : other',
      'status.state === "unknown" ? id : undefined',
    ]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "the probes of the other instances"],
  },
  {
    bug: "a resource was started although the next plan would stop it",
    file: "src/engine/scheduler/planner/rules/stable_plan.ts",
    guards: [["!isAfterPromotion || gains.length === 0", "true"]],
    test: [
      "tests/sim/long/planner/convergence_test.ts",
      "would have to stop right after starting",
    ],
  },
  {
    bug: "two instances of a clone swapped nodes, or one was stopped for another",
    file: "src/engine/scheduler/assign/instance_swaps.ts",
    guards: [["other === undefined", "true"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "an anonymous instance keeps running"],
  },
  {
    bug: "a live migration formed a cycle that overflowed the stack",
    file: "src/engine/scheduler/transition_plan.ts",
    guards: [[
      "for (const more of byId.get(id)?.after ?? [])",
      "for (const more of prerequisitesOf(byId.get(id), byId))",
    ]],
    test: [
      "tests/unit/engine/scheduler/migrations_test.ts",
      "occupies capacity that its prerequisite needs",
    ],
  },
];
