/** Past bugs in the planner. */
import type { Regression } from "./regression.ts";

export const PLANNER_REGRESSIONS: readonly Regression[] = [
  {
    bug: "an anti-colocated clone moved between nodes forever",
    file: "src/engine/scheduler/relations.ts",
    guards: [["one.score !== 0", "one.score > 0"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "applies to every instance"],
  },
  {
    bug: "instances of a cloned group shared a node without being counted",
    file: "src/engine/scheduler/place.ts",
    guards: [["while (pick(open))", "pick(open)"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "an instance on each node"],
  },
  {
    bug: "two resources displaced each other forever for lack of capacity",
    file: "src/engine/scheduler/capacity.ts",
    guards: [["member.lastNode === copy.host.name", "false"]],
    test: ["tests/unit/engine/scheduler/scarce_capacity_test.ts", "also while it restarts"],
  },
  {
    bug: "a partly started group was less sticky than a fully started one",
    file: "src/engine/scheduler/planner/input/units.ts",
    guards: [["!active.includes(node)", "true"]],
    test: ["tests/unit/engine/scheduler/replanning_test.ts", "as sticky as the whole group"],
  },
  {
    bug: "a clone's only instance was started while the previous daemon's instance still ran",
    file: "src/engine/scheduler/terms.ts",
    guards: [["max < hosts.length", "false"]],
    test: ["tests/unit/engine/scheduler/fencing_test.ts", "a clone with max = 1 starts only after"],
  },
  {
    bug: "a clone's ordered = false let its group start in any order",
    file: "src/engine/scheduler/planner/input/units.ts",
    guards: [["group.meta.ordered ?? true", "clone?.meta.ordered ?? true"]],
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
    guards: [["transition.targets ?? []", "[]"]],
    test: ["tests/unit/engine/scheduler/replanning_test.ts", "keep their destinations"],
  },
  {
    bug: "a destination chosen while a daemon restarted moved a healthy resource",
    file: "src/engine/scheduler/planner/input/next_input.ts",
    guards: [["input.nodes.some(isNodePending)", "false"]],
    test: ["tests/unit/engine/scheduler/replanning_test.ts", "while a node's daemon restarts"],
  },
  {
    bug: "with on_fail = demote, a failed demotion was repeated forever",
    file: "src/model/state/on_fail.ts",
    guards: [["isLastingPolicy(inherited)", "true"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "only if its demotion fails"],
  },
  {
    bug: "a move for a failed health check was abandoned when the stop ended the check",
    file: "src/engine/scheduler/planner/rules/retries.ts",
    guards: [["resources?.[id]?.checkFault !== undefined", "false"]],
    test: ["tests/unit/engine/node/ranking_test.ts", "although the stop ends the failing check"],
  },
  {
    bug: "a failed promotion was repeated without a pause",
    file: "src/engine/scheduler/planner/rules/preferences.ts",
    guards: [["one.promotionBackoff", "false"]],
    test: ["tests/unit/engine/node/reactions_test.ts", "after a growing delay"],
  },
  {
    bug: "a pending notification blocked a promotion and was repeated forever",
    file: "src/engine/scheduler/copies.ts",
    guards: [['promote: [null, "up"],', 'promote: [null, "up"], notify: ["up", "down"],']],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "a pending notification does not block"],
  },
  {
    bug: "a blocked failed instance was not counted on its node",
    file: "src/engine/scheduler/place.ts",
    guards: [["(siblings.get(copy.host) ?? 0) >= service.nodeMax", "false"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "counts towards node_max"],
  },
  {
    bug: "a resource started before its colocated group could start",
    file: "src/engine/scheduler/steps.ts",
    guards: [["of.length > 0 && !isServed", "false"]],
    test: [
      "tests/unit/engine/scheduler/colocated_starts_test.ts",
      "while that group is still stopping",
    ],
  },
  {
    bug: "a resource started before the state of its colocated group was known",
    file: "src/engine/scheduler/steps.ts",
    guards: [["of.length > 0 && !isServed", "false"]],
    test: [
      "tests/unit/engine/scheduler/colocated_starts_test.ts",
      "until the group's first member has been probed",
    ],
  },
  {
    bug: "a resource started beside the remaining members of an anti-colocated group",
    file: "src/engine/scheduler/change.ts",
    guards: [["if (wait !== undefined) pinned.set(copy, wait);", ""]],
    test: [
      "tests/unit/engine/scheduler/colocated_starts_test.ts",
      "beside an anti-colocated group",
    ],
  },
  {
    bug: "a start waited for a notification that was never planned",
    file: "src/engine/scheduler/change.ts",
    guards: [["!copy.held && !limits.pinned.has(copy)", "true"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "the notification of a blocked stop"],
  },
  {
    bug: "instances were notified endlessly after a stop that on_fail forbids",
    file: "src/engine/scheduler/change.ts",
    guards: [["!copy.held && !limits.pinned.has(copy)", "true"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "no post-stop notification"],
  },
  {
    bug: "the plan gave no reason why a colocated instance was waiting",
    file: "src/engine/scheduler/waits.ts",
    guards: [["|| !isColocated", "|| true"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "names the colocation"],
  },
  {
    bug: "a clone's dependent restarted forever because one instance could not start",
    file: "src/engine/scheduler/change.ts",
    guards: [[
      'order.scope === "cluster" && !limits.spared.has(copy)',
      'order.scope === "cluster"',
    ]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "does not restart for an instance"],
  },
  {
    bug: "a migration deadlocked with a resource that waited for its capacity",
    file: "src/engine/scheduler/solve.ts",
    guards: [["source !== undefined", "false"]],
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
    file: "src/engine/scheduler/copies.ts",
    guards: [["unit.clone?.notifies", "false"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "the probes on other nodes"],
  },
  {
    bug: "a cloned group started before all its probes, and got no notifications",
    file: "src/engine/scheduler/copies.ts",
    guards: [["unit.clone?.notifies", "false"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "the probes of all its members"],
  },
  {
    bug: "an instance started beside one that the previous daemon had started",
    file: "src/engine/scheduler/copies.ts",
    guards: [["instancesOf(unit).map((one) => member.id + one)", "[member.id + instance]"]],
    test: ["tests/unit/engine/scheduler/clones_test.ts", "the probes of the other instances"],
  },
  {
    bug: "a resource was started although the next plan would stop it",
    file: "src/engine/scheduler/change.ts",
    guards: [["firsts.filter(serves).length >= (order.quorum ?? 1)", "true"]],
    test: [
      "tests/sim/long/planner/convergence_test.ts",
      "would have to stop right after starting",
    ],
  },
  {
    bug: "a failed copy restarted beside one that hb could not stop",
    file: "src/engine/scheduler/waits.ts",
    guards: [["step.copy.wait ?? surplusWait(step.copy, drafts)", "step.copy.wait"]],
    test: ["tests/unit/engine/scheduler/placement_test.ts", "beside a copy that hb cannot stop"],
  },
  {
    bug: "a live migration restarted the resources that depend on it",
    file: "src/engine/scheduler/change.ts",
    guards: [["firsts.some(isInFlight)", "false"]],
    test: ["tests/unit/engine/scheduler/placement_test.ts", "keep running during a live migration"],
  },
  {
    bug: "a primary left the dependents of its clone for a slightly higher score",
    file: "src/engine/scheduler/place.ts",
    guards: [["roleOf === null || !isUp", "true"]],
    test: ["tests/unit/engine/scheduler/placement_test.ts", "hold its primary"],
  },
  {
    bug: "a move stopped a resource although its dependent could not start again",
    file: "src/engine/scheduler/solve.ts",
    guards: [["copiesToSpare(change, drafts, sorted.order, held)", "new Map()"]],
    test: ["tests/unit/engine/scheduler/placement_test.ts", "could not start again"],
  },
];
