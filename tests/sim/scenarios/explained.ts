/**
 * Checks that `hb explain` and `hb simulate` compute the same scores as the DC, from the same
 * cluster state.
 */
import { assertEquals } from "@std/assert";
import type { ClusterState, Instant } from "../../../src/model/mod.ts";
import type { Node } from "../../../src/engine/node/mod.ts";
import {
  computePlan,
  initialScheduleInput,
  type TransitionPlan,
} from "../../../src/engine/scheduler/mod.ts";

/**
 * Returns the placement scores that `hb explain` would compute for each resource and node. The
 * state is first converted to JSON and back, as if it had been sent over the control socket.
 */
function explained(state: ClusterState): readonly string[] {
  const known = initialScheduleInput(JSON.parse(JSON.stringify(state)));
  return scoresOf(computePlan(known).placements);
}

const scoresOf = (placements: TransitionPlan["placements"]): readonly string[] =>
  placements.flatMap(({ unit, candidates }) =>
    candidates.map(({ node, total }) => `${unit} on ${node}: ${total}`)
  );

export function assertExplainMatchesPlan(node: Node, now: Instant): void {
  const { lastPlan } = node;
  if (lastPlan === null) return;
  assertEquals(explained(node.clusterState(now)), scoresOf(lastPlan.transition.placements));
}
