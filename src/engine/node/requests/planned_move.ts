/**
 * Refuses a command that would move a running resource to a node that may be unable to start it.
 */
import type { ClusterState, NodeName, UnitName } from "../../../model/mod.ts";
import type { ActiveConfigWithRuntimeState } from "../../reconfiguration/mod.ts";
import {
  computePlan,
  initialScheduleInput,
  nodesWithActiveUnitMember,
} from "../../scheduler/mod.ts";
import type { AdminOrAgentRequest } from "../input.ts";
import { buildStartReadinessStatus } from "../readiness/view.ts";

/**
 * True for a move, standby or ban request that hb refuses if the destination node could not start
 * the resource. Forced requests are exempt. Bans with an explicit ID are also exempt, because they
 * come from programs such as DRBD's fence handler.
 */
export const requiresReadyDestinationNode = (request: AdminOrAgentRequest): boolean =>
  (request.kind === "move" || (request.kind === "standby" && request.on) ||
    (request.kind === "ban" && request.id === null && !request.validateOnly)) && !request.force;

/**
 * True if each node must recheck which resources it could start before hb executes this request.
 * That applies to:
 * - an explicit request for this check;
 * - a move, standby or ban that hb may refuse because of the result;
 * - a command that can cause a failback.
 */
export const needsStandbyReadinessRecheck = (request: AdminOrAgentRequest): boolean =>
  requiresReadyDestinationNode(request) || request.kind === "verifyReadiness" ||
  request.kind === "cleanup" ||
  (request.kind === "standby" && !request.on) || (request.kind === "clear" && request.id === null);

/**
 * Returns an error message if a command would move a running resource to a node that is known to be
 * unable to start it. Otherwise returns null. The function compares the plans with and without the
 * command, so it also detects moves of colocated resources.
 */
export function reasonToRefuseMoveToUnreadyNode(
  { kind }: AdminOrAgentRequest,
  view: ActiveConfigWithRuntimeState,
  before: ClusterState,
  after: () => ClusterState,
): string | null {
  const failures = before.nodes.flatMap((node) =>
    buildStartReadinessStatus(node, view, before.now).readiness?.failed
      .map((entry) => ({ ...entry, node: node.name })) ?? []
  );
  if (failures.length === 0) return null;
  const [current, planned] = [targetsOf(before), targetsOf(after())];
  const running = new Set(
    view.units.filter((unit) =>
      unit.clone === null && nodesWithActiveUnitMember(unit, before.nodes).length > 0
    )
      .map(({ name }) => name),
  );
  const failure = failures.find(({ unit, node }) =>
    running.has(unit) && planned.get(unit) === node && current.get(unit) !== node
  );
  return failure === undefined
    ? null
    : `${failure.node} is not ready to run ${failure.resource}: ${failure.reason}. Nothing was ` +
      `changed. Fix the cause, or use hb ${kind} with --force`;
}

const targetsOf = (state: ClusterState): ReadonlyMap<UnitName, NodeName | null> =>
  new Map(
    computePlan(initialScheduleInput(state)).placements.map(({ unit, node }) => [unit, node]),
  );
