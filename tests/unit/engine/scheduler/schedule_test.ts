/** Property tests for the plans of randomly generated clusters. */
import "../../../support/pure.ts";
import { assert, assertEquals } from "@std/assert";
import fc from "fast-check";
import {
  type ClusterNodeState,
  isIpAddressAgent,
  membersAllowedToOverlapInMove,
  type ResourceReport,
} from "../../../../src/model/mod.ts";
import {
  computePlan,
  isWronglyActiveOnSeveralNodes,
  type PlannedAction,
  type PlannedFencing,
  type ScheduleInput,
  type TransitionPlan,
} from "../../../../src/engine/scheduler/mod.ts";

import { planViolations } from "./verify.ts";
import { arbitraryHealthyInput, arbitraryScheduleInput } from "./arbitrary_input.ts";
import { formatPlan, STOPPED } from "./schedule_scenario.ts";

const RUNS = { numRuns: 500 };

/** The resource's report after a successful action. */
function done(action: PlannedAction, before: ResourceReport): ResourceReport {
  switch (action.kind) {
    case "start":
      return { ...before, state: "started", definition: "new" };
    case "stop":
      return { ...STOPPED, failcount: before.failcount };
    default:
      return before;
  }
}

/** The cluster state that the DC would see after `actions` and `fences` have succeeded. */
function after(
  input: ScheduleInput,
  actions: readonly PlannedAction[],
  fences: readonly PlannedFencing[] = [],
): ScheduleInput {
  const nodes = input.nodes.map((node): ClusterNodeState => {
    if (fences.some((fence) => fence.node === node.name)) {
      return { ...node, standing: "offline", unclean: null, resources: {} };
    }
    const mine = actions.filter((action) => action.node === node.name);
    const resources = mine.reduce((all, action) => ({
      ...all,
      [action.resource]: done(action, all?.[action.resource] ?? STOPPED),
    }), node.resources);
    return { ...node, resources };
  });
  const kept = Object.entries(input.kept).filter(([name]) =>
    input.units.some((unit) =>
      unit.name as string === name && isWronglyActiveOnSeveralNodes(unit, nodes, input)
    )
  );
  const announced = actions.flatMap(({ kind, resource }) => kind === "announce" ? resource : []);
  const announce = input.units.filter(({ name, members }) =>
    input.announce.includes(name) && !members.some(({ id }) => announced.includes(id))
  );
  return {
    ...input,
    nodes,
    kept: Object.fromEntries(kept),
    announce: announce.map((u) => u.name),
  };
}

const sizeOf = (record: object): number => Object.keys(record).length;

/**
 * Simulates a partial execution of the plan, and returns the executed actions in order. Each number
 * in `picks` chooses one of the actions whose predecessors have run.
 */
function prefix({ actions }: TransitionPlan, picks: readonly number[]): readonly PlannedAction[] {
  const begun: PlannedAction[] = [];
  for (const pick of picks) {
    const ready = actions.filter((action) =>
      !begun.includes(action) && action.after.every((id) => begun.some((each) => each.id === id))
    );
    if (ready.length === 0) break;
    begun.push(ready[pick % ready.length]!);
  }
  return begun;
}

/**
 * Returns the scheduler's input without the requested moves that have finished or are impossible.
 * The real DC removes such moves too.
 */
function withoutMovesDone(input: ScheduleInput): ScheduleInput {
  const { placements } = computePlan(input);
  const moves = Object.entries(input.moves).filter(([name, { to }]) => {
    const unit = input.units.find((each) => each.name as string === name);
    const target = input.nodes.find((node) => node.name === to);
    const whole = unit?.members.every(({ id }) => target?.resources?.[id]?.state === "started");
    return to !== null && !whole &&
      placements.find((each) => each.unit as string === name)?.node === to;
  });
  return { ...input, moves: Object.fromEntries(moves) };
}

Deno.test("the scheduler produces a valid plan for every randomly generated cluster state", async () => {
  await fc.assert(
    fc.property(arbitraryScheduleInput(false), (input) => {
      assertEquals(planViolations(computePlan(input), input), []);
    }),
    RUNS,
  );
});

Deno.test("a group member stops only after the later members on its node", async () => {
  await fc.assert(
    fc.property(arbitraryScheduleInput(false), (input) => {
      const plan = computePlan(input);
      for (const { kind, resource, node, after, id } of plan.actions) {
        if (kind !== "stop") continue;
        const unit = input.units.find(({ members }) => members.some((one) => one.id === resource));
        const index = unit?.members.findIndex((one) => one.id === resource) ?? 0;
        const agent = unit?.members[index]?.agent;
        const isSpared = agent !== undefined && isIpAddressAgent(agent);
        // Skip a virtual IP if its group has members with `overlap = true`. During a move, the
        // virtual IP may stop while those members are still running.
        if (unit && isSpared && membersAllowedToOverlapInMove(unit, input.config).length > 0) {
          continue;
        }
        const needing = unit?.members.slice(index + 1).findLast((one) => {
          const report = input.nodes.find(({ name }) => name === node)?.resources?.[one.id];
          return report?.state === "started" || report?.state === "failed";
        });
        if (needing === undefined) continue;
        const chain = plan.actions.filter((each) => each.kind === "stop" && each.node === node);
        assert(chain.some((each) => each.resource === needing.id), `${id}: ${needing.id} runs on`);
        assert(after.length > 0, `${id} waits for nothing`);
      }
    }),
    RUNS,
  );
});

Deno.test("after a plan is executed completely, the scheduler computes no further actions", async () => {
  const picks = fc.array(fc.nat(), { minLength: 60, maxLength: 60 });
  await fc.assert(
    fc.property(arbitraryScheduleInput(true), picks, (first, order) => {
      const input = withFencesDone(first);
      // If `auto_failback` or ping nodes are configured, skip inputs with a requested move or a
      // split brain. After the first plan has handled these, a second plan may move the resources
      // to a better node.
      const better = input.config.autoFailback || input.nodes.some(({ reach }) => reach !== null);
      fc.pre(!better || sizeOf(input.kept) + sizeOf(input.moves) === 0);
      // Skip inputs with both a split brain and a requested move. One plan is not enough for them,
      // because the move begins only after the extra copies have stopped.
      fc.pre(sizeOf(input.kept) === 0 || sizeOf(input.moves) === 0);
      const plan = computePlan(input);
      const actions = prefix(plan, order);
      assertEquals(actions.length, plan.actions.length);
      const finalState = withoutMovesDone(after(input, actions));
      const again = computePlan(finalState);
      const left = again.actions.filter(({ kind }) => kind !== "announce");
      assertEquals(left, [], formatPlan(plan) + formatPlan(again));
      assert(
        !finalState.units.some((unit) =>
          isWronglyActiveOnSeveralNodes(unit, finalState.nodes, finalState)
        ),
      );
    }),
    RUNS,
  );
});

/**
 * Returns the scheduler's input after all planned fencing has succeeded. This can take several
 * plans, because the DC is fenced only after the other nodes.
 */
function withFencesDone(input: ScheduleInput): ScheduleInput {
  const { fences } = computePlan(input);
  const ready = fences.filter(({ waits }) => !waits);
  assert(fences.length === 0 || ready.length > 0, "all fencings wait");
  return fences.length === 0 ? input : withFencesDone(after(input, [], ready));
}

Deno.test("if each plan is only partly executed, the scheduler still produces valid plans and eventually converges", async () => {
  const rounds = fc.array(fc.array(fc.nat(), { minLength: 1, maxLength: 4 }), {
    minLength: 60,
    maxLength: 60,
  });
  await fc.assert(
    fc.property(arbitraryScheduleInput(true), rounds, (first, rounds) => {
      let input = first;
      const planTexts: string[] = [];
      for (const picks of rounds) {
        const plan = computePlan(input);
        planTexts.push(formatPlan(plan));
        assertEquals(planViolations(plan, input), []);
        if (plan.actions.length + plan.fences.length === 0) return;
        const fenced = plan.actions.length === 0 || picks.length === 1 ? plan.fences : [];
        input = withoutMovesDone(after(input, prefix(plan, picks), fenced));
      }
      throw new Error(`the plans do not converge: ${planTexts.slice(-3).join("\n")}`);
    }),
    RUNS,
  );
});

Deno.test("after the plan for a healthy cluster is executed, each resource or group runs only on the node that the plan chose", async () => {
  await fc.assert(
    fc.property(arbitraryHealthyInput, (input) => {
      const plan = computePlan(input);
      const finalState = after(input, plan.actions);
      for (const unit of input.units) {
        const at = plan.placements.find((each) => each.unit === unit.name)?.node ?? null;
        for (const { name, resources } of finalState.nodes) {
          const states = unit.members.map(({ id }) => resources?.[id]?.state ?? "stopped");
          const expected = name === at ? "started" : "stopped";
          assert(states.every((state) => state === expected), formatPlan(plan));
        }
      }
    }),
    RUNS,
  );
});

Deno.test("if no scores are tied, reversing the order of nodes and resources in the configuration produces the same plan", async () => {
  const shortly = ({ actions, placements }: TransitionPlan) => ({
    actions: actions.map(({ id, after }) => `${id} after ${[...after].sort()}`).sort(),
    places: placements.map(({ unit, node }) => `${unit} on ${node}`).sort(),
  });
  await fc.assert(
    fc.property(arbitraryHealthyInput, (input) => {
      const units = input.units.toReversed();
      const nodes = input.nodes.toReversed();
      const turned = {
        ...input,
        nodes,
        units,
        config: {
          ...input.config,
          groups: input.config.groups.toReversed(),
          resources: input.config.resources.toReversed(),
          nodes: input.config.nodes.toReversed(),
        },
      };
      assertEquals(shortly(computePlan(turned)), shortly(computePlan(input)));
    }),
    RUNS,
  );
});
