/** Tests convergence: successive plans that run without failures end in an idle plan. */
import "../../../support/pure.ts";
import fc from "fast-check";
import { assertEquals } from "@std/assert";
import {
  asNodeName,
  asUnitName,
  type CloneConfig,
  formatReasonClause,
  type OrderConstraint,
  unitsOf,
} from "../../../../src/model/mod.ts";
import { computePlan, type ScheduleInput } from "../../../../src/engine/scheduler/mod.ts";
import { fuzzRuns } from "../../../support/fuzz.ts";
import { randomCluster } from "../../../unit/engine/scheduler/random_cluster.ts";
import { executeUntilIdle } from "../../../unit/engine/scheduler/execute_plans.ts";
import {
  aResourceConfig,
  parseScheduleScenario,
  STOPPED,
} from "../../../unit/engine/scheduler/schedule_scenario.ts";

/** Asserts that the random cluster for `seed` converges. */
function assertConverges(seed: number, picks: readonly number[]): void {
  const cluster = randomCluster(seed);
  fc.pre(cluster !== null);
  if (cluster !== null) executeUntilIdle(cluster, picks);
}

/** Seeds are not shrunk, because a smaller seed does not produce a smaller cluster. */
const cluster = fc.noShrink(fc.integer({ min: 1, max: 2 ** 31 }));
const picks = fc.array(fc.nat({ max: 5 }), { minLength: 1, maxLength: 5 });

/**
 * The ways in which the tests execute plans. An empty list executes each plan completely. With any
 * other list, a single action runs before the next plan is computed. The numbers select that action
 * from those that are ready.
 */
const PICKS: readonly (readonly number[])[] = [[], [0], [1], [2], [0, 1, 2]];

Deno.test("if every plan is executed completely, the planner eventually produces a plan with no actions", async () => {
  await fc.assert(fc.property(cluster, (seed) => assertConverges(seed, [])), fuzzRuns(100));
});

Deno.test("if the DC computes a new plan after every action, it eventually reaches a plan with no actions", async () => {
  await fc.assert(fc.property(cluster, picks, assertConverges), fuzzRuns(100));
});

const REGRESSION_SEEDS = [
  [302, "an instance whose score depends on where it runs"],
  [745, "alternating starts and stops"],
  [1021, "unique instances that swap nodes"],
  [1233, "a promotion without a preceding start"],
] as const;

for (const [seed, what] of REGRESSION_SEEDS) {
  Deno.test(`plans converge for regression seed ${seed}: ${what}`, () => {
    for (const picks of PICKS) assertConverges(seed, picks);
  });
}

/**
 * Three promotable clones, each ordered after the promotion of the previous one. No instance can be
 * promoted.
 */
function chainOfPromotions(): ScheduleInput {
  const resources = ["a", "b", "c"].map((id) => aResourceConfig(id));
  const clones = resources.map(({ id }): CloneConfig => ({
    name: asUnitName(`all-${id}`),
    of: id,
    prefer: [],
    meta: { promotable: true, interleave: false, ordered: (id as string) === "b" },
  }));
  const orders = ["a b", "b c"].map((pair): OrderConstraint => {
    const [first, then] = pair.split(" ").map((id) => `all-${id}`) as [string, string];
    return {
      id: `${first}-then-${then}`,
      first,
      firstAction: "promote",
      then,
      thenAction: "start",
      kind: "mandatory",
      symmetrical: true,
      requireAll: true,
    };
  });
  const scenario = parseScheduleScenario(["n1: a"]);
  const config = {
    ...scenario.config,
    resources,
    clones,
    orders,
    // Give the second clone a promotion score. It would then be promoted if it were able to start.
    locations: [{
      id: "b-promoted",
      resource: "all-b",
      where: { kind: "node" as const, node: asNodeName("n1"), score: 100 },
      role: "promoted" as const,
      discovery: "always" as const,
    }],
  };
  return {
    ...scenario,
    config,
    units: unitsOf(config),
    nodes: scenario.nodes.map((node) => ({
      ...node,
      resources: {
        ...node.resources,
        ...Object.fromEntries(["b", "c"].map((id) => [id, STOPPED])),
      },
    })),
    definitions: Object.fromEntries(resources.map(({ id }) => [id, "new"])),
  };
}

Deno.test("if a resource would have to stop right after starting, the plan reports it as blocked instead of starting it", () => {
  const input = chainOfPromotions();
  const { actions, blocked } = computePlan(input);
  assertEquals(actions.map(({ id }) => id), []);
  assertEquals(
    blocked.filter(({ unit }) => unit as string === "all-c").map((
      { reason, passing },
    ) => [formatReasonClause(reason), passing]),
    [["c cannot be started on n1: it waits until b is promoted", false]],
  );
  executeUntilIdle(input, []);
});
