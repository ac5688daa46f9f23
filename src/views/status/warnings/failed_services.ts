/**
 * Finds the stateless services that have failed on every node. Other conditions show only the
 * effects, such as the failed check of a proxy, and come and go with each retry.
 */
import { type Condition, conditionOf, type Millis, type WallTime } from "../../../model/mod.ts";
import type {
  ClusterStatusSnapshot,
  ResourceStatusOnNode,
  ResourceView,
} from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import { joinWithAnd } from "../format.ts";
import { isTargetRoleStopped } from "../queries.ts";
import { runsStray } from "./strays.ts";

/** From the third failure on, a start proves nothing for this long, because the program may exit. */
const CRASH_LOOP: Millis = 10_000;

function hasFailed(
  { state, failcount, lastFailure, history }: ResourceStatusOnNode,
  now: WallTime,
): boolean {
  if (lastFailure === null) return false;
  const hasRestarted = history.some(({ action, status, wall }) =>
    action === "start" && status === 0 && wall > lastFailure.wall
  );
  return hasRestarted ? failcount > 2 && now - lastFailure.wall < CRASH_LOOP : state !== "started";
}

/** Each result lists only the online nodes on which it has failed. */
export function failedServicesOf(
  { units, nodes }: ClusterStatusSnapshot,
  now: WallTime,
): readonly ResourceView[] {
  const online = nodes.filter(({ standing }) => standing === "online").map(({ name }) => name);
  return units.filter(({ lacks }) => lacks === null).flatMap(({ resources }) => resources)
    .filter((one) => one.stateless && !isTargetRoleStopped(one) && !one.maintenance)
    .flatMap((resource) => {
      // A ban or a constraint may keep the service off a node.
      const on = resource.on.filter(({ node, state, busy, lastFailure }) =>
        online.includes(node) && (state !== "stopped" || busy || lastFailure !== null)
      );
      const runsElsewhere = resource.on.some(({ node, state }) =>
        state === "started" && nodes.some((one) => one.name === node && one.maintenance)
      );
      const isDown = on.length > 0 && on.every((here) => hasFailed(here, now)) && !runsElsewhere;
      return isDown ? { ...resource, on } : [];
    });
}

export const warnOfFailedServices = ({ snapshot, madeAt }: StatusDocument): readonly Condition[] =>
  failedServicesOf(snapshot, madeAt).map(({ id, on }) => {
    const reasons = on.map(({ lastFailure }) => lastFailure?.reason || lastFailure?.meaning);
    const isStray = snapshot.nodes.some((node) => runsStray(node, id));
    return conditionOf(
      "service_failed",
      `Service failed: ${id} ${isStray ? "runs only outside of hb" : "works on no node"}. ` +
        "It has failed on " +
        `${joinWithAnd(on.map(({ node }) => node))}: ${[...new Set(reasons)].join("; ")}. ` +
        `Fix the cause, then run: hb cleanup ${id}`,
      { resource: id },
    );
  });
