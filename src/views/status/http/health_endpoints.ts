/**
 * The checks behind the health endpoints, which load balancers, orchestrators and monitors poll.
 */
import { isHealthCheckFailing, type UnitName } from "../../../model/mod.ts";
import type {
  ClusterStatusSnapshot,
  ResourceStatusOnNode,
  UnitView,
} from "../../../engine/node/mod.ts";
import type { StatusDocument } from "../document.ts";
import {
  activeNodesOf,
  isAtMigrationThreshold,
  isFullyActiveOn,
  isTargetRoleStopped,
  localNodeOf,
  servicesOf,
  upNodeNames,
  withStatelessMembers,
} from "../queries.ts";
import { uncleanReasonOf } from "../fence_state.ts";
import { formatElapsedTime, formatQuorumVotes, joinWithAnd } from "../format.ts";
import { obstacleOn } from "../warnings/failover.ts";

export interface HealthEndpointCheckResult {
  readonly name: string;
  /** The reason why the check failed, or null if it passed. */
  readonly problem: string | null;
}

/** The checks of one endpoint. The endpoint returns 200 if all of them pass. */
export type HealthEndpointCheckResults = readonly HealthEndpointCheckResult[];

/** `/livez`: the main loop has run within deadtime. */
export function checkMainLoopLiveness(
  { loopTurnedAgo, deadtime }: StatusDocument,
): HealthEndpointCheckResults {
  const stuck = loopTurnedAgo < deadtime
    ? null
    : `the main loop last ran ${formatElapsedTime(loopTurnedAgo)} ago (deadtime ${
      formatElapsedTime(deadtime)
    })`;
  return [{ name: "loop", problem: stuck }];
}

/** `/readyz`: the node has joined, has a link up, and is not in standby or maintenance. */
export function evaluateReadyzEndpoint({ snapshot }: StatusDocument): HealthEndpointCheckResults {
  const { links } = snapshot;
  const self = localNodeOf(snapshot);
  const areAllLinksDown = links.length > 0 && links.every(({ up }) => !up);
  return [
    joined(snapshot),
    { name: "links", problem: areAllLinksDown ? "no link is up on this node" : null },
    { name: "standby", problem: self?.standby === true ? "this node is in standby" : null },
    { name: "maintenance", problem: self?.maintenance ? "this node is in maintenance" : null },
  ];
}

/** `/health`: the node is a member, is not unclean, and has no failed resource. */
export function evaluateNodeHealthEndpoint(
  { snapshot }: StatusDocument,
): HealthEndpointCheckResults {
  const failed = snapshot.units.flatMap((unit) => unit.resources)
    .filter(({ on }) => on.some((here) => here.node === snapshot.node && hasFailed(here)))
    .map(({ id }) => id);
  const self = localNodeOf(snapshot);
  const unclean = self === undefined ? null : uncleanReasonOf(self, snapshot);
  return [
    joined(snapshot),
    { name: "fencing", problem: unclean === null ? null : `this node must be fenced: ${unclean}` },
    {
      name: "resources",
      problem: failed.length === 0 ? null : `${joinWithAnd(failed)} failed on this node`,
    },
  ];
}

const hasFailed = (here: ResourceStatusOnNode): boolean =>
  here.state === "failed" || here.state === "stopFailed" || isHealthCheckFailing(here);

/**
 * `/active`: checks that this node runs the resource, group or clone `unit`. If `unit` is null,
 * running any of them is enough.
 */
export function checkNodeRunsUnit(
  { snapshot }: StatusDocument,
  unit: UnitView | null,
): HealthEndpointCheckResults {
  const { node } = snapshot;
  if (unit !== null) {
    const why = `${unit.name} is not active on ${node}${describeActiveNodes(unit, snapshot)}`;
    return [{ name: unit.name, problem: isFullyActiveOn(unit, node) ? null : why }];
  }
  const some = servicesOf(snapshot).some((one) => isFullyActiveOn(one, node));
  return [{ name: "units", problem: some ? null : `${node} has no active resources` }];
}

/**
 * `/standby`: checks that this node is healthy, and could take over the resource, group or clone
 * `unit`. It fails if this node already runs `unit`.
 */
export function checkNodeCanTakeOver(
  document: StatusDocument,
  unit: UnitView | null,
): HealthEndpointCheckResults {
  const { snapshot } = document;
  const { node } = snapshot;
  const held = (unit === null ? servicesOf(snapshot) : [unit]).filter((one) =>
    isFullyActiveOn(one, node)
  );
  const banned = (unit?.resources ?? []).filter((resource) =>
    resource.on.some((here) => here.node === node && isAtMigrationThreshold(resource, here))
  ).map(({ id }) => id);
  return [
    ...evaluateNodeHealthEndpoint(document),
    {
      name: "holder",
      problem: held.length === 0
        ? null
        : `${node} is the active node for ${joinWithAnd(held.map(({ name }) => name))}`,
    },
    {
      name: "standby",
      problem: localNodeOf(snapshot)?.standby === true
        ? "this node is in standby and cannot take over"
        : null,
    },
    { name: "management", problem: whyNoFailover(unit, snapshot) },
    {
      name: "fail-count",
      problem: banned.length === 0
        ? null
        : `${joinWithAnd(banned)} reached the migration threshold on this node; run: hb cleanup`,
    },
    { name: "readiness", problem: whyNotReady(unit, document) },
  ];
}

function whyNotReady(unit: UnitView | null, document: StatusDocument): string | null {
  const { snapshot, failover } = document;
  if (unit !== null && localNodeOf(snapshot)?.readiness?.excluded.includes(unit.name)) {
    return `a ban or a constraint excludes ${unit.name} from this node`;
  }
  if (failover === null) return "failover readiness is not known yet";
  return obstacleOn(snapshot.node, unit?.name ?? null, document);
}

/**
 * Returns the reason why this node would not take over the resource, group or clone if its active
 * node failed. Returns null if there is no such reason.
 */
function whyNoFailover(unit: UnitView | null, snapshot: ClusterStatusSnapshot): string | null {
  if (snapshot.maintenance) return "the cluster is in maintenance, so failover is disabled";
  if (localNodeOf(snapshot)?.witness === true) return "this node is a witness and cannot take over";
  if (localNodeOf(snapshot)?.maintenance === true) {
    return "this node is in maintenance and cannot take over";
  }
  if (unit === null) return null;
  if (isTargetRoleStopped(unit) || unit.resources.every(isTargetRoleStopped)) {
    return `${unit.name} is disabled`;
  }
  if (unit.lacks !== null) return `${unit.name} depends on ${unit.lacks}, which is disabled`;
  return unit.managed ? null : `${unit.name} is unmanaged and does not fail over`;
}

/**
 * `/cluster`: checks that this node's partition has quorum, and runs at least one resource, group
 * or clone.
 */
export function checkQuorateAndRunningUnits(
  { snapshot }: StatusDocument,
): HealthEndpointCheckResults {
  const { quorum } = snapshot;
  const up = [...upNodeNames(snapshot)];
  const served = servicesOf(snapshot).some((unit) =>
    up.some((node) => isFullyActiveOn(unit, node))
  );
  return [
    {
      name: "quorum",
      problem: quorum.held ? null : `WITHOUT quorum: ${formatQuorumVotes(quorum)}`,
    },
    { name: "units", problem: served ? null : "no node has active resources" },
  ];
}

export function findUnitViewByName(
  snapshot: ClusterStatusSnapshot,
  name: string,
): UnitView | undefined {
  const unit = snapshot.units.find((unit) => unit.name === name as UnitName);
  return unit && withStatelessMembers(unit, snapshot);
}

function joined({ phase, coordinator }: ClusterStatusSnapshot): HealthEndpointCheckResult {
  const problem = phase === "joined" && coordinator !== null ? null : PHASES[phase];
  return { name: "membership", problem };
}

const PHASES: Readonly<Record<ClusterStatusSnapshot["phase"], string>> = {
  starting: "this node has just started and is waiting for its peers",
  joined: "no DC is known",
  apart: "this node is not a member: it has not joined a DC",
  releasing: "this node is stopping all resources",
  leaving: "this node is leaving the cluster",
};

function describeActiveNodes(unit: UnitView, snapshot: ClusterStatusSnapshot): string {
  const activeNodes = activeNodesOf(unit, snapshot);
  if (activeNodes.length === 0 && isTargetRoleStopped(unit)) return " because it is disabled";
  if (activeNodes.length === 0 && unit.lacks !== null) {
    return ` because it depends on ${unit.lacks}`;
  }
  return activeNodes.length === 0
    ? " or any other node"
    : `; it is active on ${joinWithAnd(activeNodes)}`;
}

/** Whether the path is a health endpoint, whose clients use only the status code. */
export const isHealthEndpoint = (path: string): boolean =>
  /^\/(livez|readyz|health|cluster|(active|standby)(\/[^/]+)?)$/.test(path);
