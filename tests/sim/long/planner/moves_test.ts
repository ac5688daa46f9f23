/**
 * Tests that a move requested by an administrator ends on the same node regardless of when hb
 * computes a new plan. One run replans during and after each action. The other executes each plan
 * to its end.
 */
import "../../../support/pure.ts";
import fc from "fast-check";
import { assert, assertEquals } from "@std/assert";
import {
  endImpossibleMoves,
  updateRequestedMoves,
} from "../../../../src/engine/coordinator/moves_and_restarts.ts";
import type {
  ClusterNodeState,
  NodeName,
  RuntimeSettingsByKey,
  Unit,
} from "../../../../src/model/mod.ts";
import type { ScheduleInput, TransitionPlan } from "../../../../src/engine/scheduler/mod.ts";
import { pendingMoves, setPendingMove } from "../../../../src/engine/settings/mod.ts";
import { fuzzRuns } from "../../../support/fuzz.ts";
import { executeUntilIdle } from "../../../unit/engine/scheduler/execute_plans.ts";
import { randomCluster } from "../../../unit/engine/scheduler/random_cluster.ts";
import { parseScheduleScenario } from "../../../unit/engine/scheduler/schedule_scenario.ts";

/**
 * Returns the node on which all resources of a group, clone or standalone resource are started. For
 * a clone, they must also be promoted. Null if there is no such node.
 */
const activeNodeOf = (
  { members, clone }: Unit,
  nodes: readonly ClusterNodeState[],
): NodeName | null =>
  nodes.find(({ resources }) =>
    members.every(({ id }) =>
      resources?.[id]?.state === "started" &&
      (clone === null || resources[id]?.promoted === true)
    )
  )?.name ?? null;

/**
 * Requests a move of a resource, group or clone, and executes plans until the cluster is idle.
 * Returns its active node afterwards, or null if it has none.
 */
function afterMove(
  idleCluster: ScheduleInput,
  unit: Unit,
  to: NodeName,
  picks: readonly number[],
): NodeName | null {
  const self = idleCluster.nodes[0]?.name as NodeName;
  let { nodes } = idleCluster;
  let settings: RuntimeSettingsByKey = setPendingMove({}, unit.name, to, self, 1);
  const asked = (input: ScheduleInput): ScheduleInput => {
    nodes = input.nodes;
    settings = endImpossibleMoves(settings, { ...idleCluster, self }, nodes);
    const moves = pendingMoves(settings).map((move) => [move.unit, { to: move.to }]);
    return { ...input, moves: Object.fromEntries(moves) };
  };
  const planned = (transition: TransitionPlan) => {
    settings = updateRequestedMoves(settings, transition, { ...idleCluster, self }, nodes);
  };
  // Run until idle twice, because the scheduler may plan further actions after the move has
  // completed.
  const arrived = executeUntilIdle(idleCluster, picks, { beforePlan: asked, planned });
  return activeNodeOf(unit, executeUntilIdle(arrived, picks, { beforePlan: asked, planned }).nodes);
}

/**
 * Moves a resource, group or clone of a randomly generated cluster to another node. Returns false
 * if it does not arrive, for example because of a constraint or because the target node is in
 * standby.
 */
function arrives(seed: number, which: number, picks: readonly number[]): boolean {
  const drawn = randomCluster(seed);
  fc.pre(drawn !== null);
  const idleCluster = executeUntilIdle(drawn, []);
  const movable = idleCluster.units.filter(({ clone }) => clone === null || clone.meta.promotable);
  const unit = movable[which % movable.length];
  const from = unit === undefined ? null : activeNodeOf(unit, idleCluster.nodes);
  fc.pre(unit !== undefined && from !== null);
  const others = idleCluster.nodes.filter(({ name }) => name !== from);
  const to = others[which % others.length];
  assert(to !== undefined);
  if (afterMove(idleCluster, unit, to.name, []) !== to.name) return false;
  assertEquals(afterMove(idleCluster, unit, to.name, picks), to.name, `${unit.name} from ${from}`);
  return true;
}

const PICKS = fc.array(fc.nat({ max: 5 }), { minLength: 1, maxLength: 5 });
const SEEDS = fc.noShrink(fc.integer({ min: 1, max: 2 ** 31 }));

Deno.test("hb move puts a resource on the same node, no matter how often the DC computes a new plan", async () => {
  let arrived = 0;
  const options = fuzzRuns(100);
  await fc.assert(
    fc.property(SEEDS, fc.nat({ max: 20 }), PICKS, (seed, which, picks) => {
      if (arrives(seed, which, picks)) arrived += 1;
    }),
    options,
  );
  assert(arrived >= options.numRuns / 3, `only ${arrived} of ${options.numRuns} moves arrived`);
});

Deno.test("a move to an online node always succeeds if no constraint forbids it", () => {
  const cluster = parseScheduleScenario([
    "group web: vip fs nginx prefer n1",
    "resource db prefer n2",
    "n1: vip fs nginx",
    "n2: db",
    "n3:",
  ]);
  for (const unit of cluster.units) {
    for (const { name } of cluster.nodes) {
      for (const picks of [[], [0]]) assertEquals(afterMove(cluster, unit, name, picks), name);
    }
  }
});
