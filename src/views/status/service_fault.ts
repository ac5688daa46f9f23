/** Finds out whether a service that runs also serves its clients. */
import { isHealthCheckFailing, type NodeName, virtualIpConnectivityOf } from "../../model/mod.ts";
import type { ClusterStatusSnapshot, ResourceView, UnitView } from "../../engine/node/mod.ts";
import { joinWithAnd } from "./format.ts";
import { activeResourceStatesOf, isTargetRoleStopped, withStatelessMembers } from "./queries.ts";
import { sharedPageErrorOf } from "./warnings/page_errors.ts";

/** A group without the members from its first stopped one on. The others still serve. */
export function wantedPartOf(unit: UnitView): UnitView {
  const end = unit.clone === null ? unit.resources.findIndex(isTargetRoleStopped) : -1;
  return end > 0 ? { ...unit, resources: unit.resources.slice(0, end) } : unit;
}

/** The nodes on which one of these resources fails its check. */
export const failingNodesOf = (
  unit: Pick<UnitView, "resources">,
  snapshot: ClusterStatusSnapshot,
): readonly NodeName[] => [
  ...new Set([
    ...unit.resources.flatMap((one) => sharedPageErrorOf(one, snapshot)?.nodes ?? []),
    ...activeResourceStatesOf(unit, snapshot).filter(isHealthCheckFailing).map(({ node }) => node),
  ]),
];

/** The stateless members that do not run on the nodes `on`. A constraint may keep one off a node. */
export const missingMembersOf = (
  unit: UnitView,
  on: readonly string[],
  snapshot: ClusterStatusSnapshot,
): readonly ResourceView[] =>
  withStatelessMembers(unit, snapshot).resources.slice(unit.resources.length).filter((member) => {
    const here = member.on.filter(({ node }) => on.includes(node));
    return here.every(({ state }) => state !== "started" && state !== "unknown") &&
      (here.some(({ lastFailure, busy }) => lastFailure !== null || busy === "start") ||
        member.on.every(({ state }) => state !== "started"));
  });

const isFirstStart = ({ on }: ResourceView): boolean =>
  on.some(({ busy }) => busy === "start") && on.every(({ lastFailure }) => lastFailure === null);

/**
 * Describes why the unit serves no clients on its active nodes, or returns null.
 * @param wasDown maintenance mode suspends the checks, so their last result stands.
 */
export function faultOf(
  unit: UnitView,
  on: readonly string[],
  snapshot: ClusterStatusSnapshot,
  wasDown: boolean,
): string | null {
  const whole = withStatelessMembers(unit, snapshot);
  const where = `${unit.name} runs on ${joinWithAnd(on)}`;
  const missing = missingMembersOf(unit, on, snapshot)
    .find((one) => !isTargetRoleStopped(one) && !isFirstStart(one));
  if (missing !== undefined) return `${where}, but ${missing.id} is not running there`;
  const failing: readonly string[] = failingNodesOf(whole, snapshot);
  if (on.every((node) => failing.includes(node))) {
    return `${unit.name} fails its health check on ${joinWithAnd(failing)}`;
  }
  const nodes = snapshot.nodes.filter(({ name }) => on.includes(name));
  const isCutOff = nodes.every(({ attributes }) =>
    unit.resources.some(({ id }) => virtualIpConnectivityOf(id, attributes.transient) === "none")
  );
  if (isCutOff) return `${where}, but clients cannot reach its virtual IP`;
  const isPaused = unit.maintenance || nodes.every(({ maintenance }) => maintenance);
  const stillFails = wasDown && isPaused && activeResourceStatesOf(whole, snapshot)
    .some(({ node, lastFailure }) => on.includes(node) && lastFailure !== null);
  return stillFails ? `${where}, but was failing when its maintenance began` : null;
}
