/** The headline of the page and of `hb status`: the overall severity and a one-sentence summary. */
import { isHealthCheckFailing } from "../../model/mod.ts";
import type { ClusterStatusSnapshot, NodeView, UnitView } from "../../engine/node/mod.ts";
import { activeOrPromotedNodes } from "./events/activity.ts";
import type { StatusDocument } from "./document.ts";
import { failoverHeadlineClauses } from "./warnings/failover.ts";
import { isNodeSilentAndNotFenced, uncleanReasonOf } from "./fence_state.ts";
import { formatQuorumVotes, joinWithAnd } from "./format.ts";
import { nagiosResultOf } from "./text/nagios.ts";
import { sharedPageErrorOf } from "./warnings/page_errors.ts";
import { pastSplitBrainHeadlineParts } from "./warnings/split_brains.ts";
import {
  activeResourceStatesOf,
  hasLostNetwork,
  isNodeUp,
  isTargetRoleStopped,
  servicesOf,
  splitBrainUnits,
} from "./queries.ts";

export interface StatusHeadline {
  readonly state: "ok" | "maintenance" | "warning" | "critical";
  /** The clauses of the summary, the most severe first. */
  readonly clauses: readonly string[];
}

/**
 * A resource, group or clone, and the nodes on which it is active. `on` is null if its state is
 * unknown.
 */
interface UnitLocation {
  readonly unit: UnitView;
  readonly on: readonly string[] | null;
}

/**
 * The maximum number of resources, groups or clones that the headline lists by name. More are
 * summarized by a count.
 */
const MAX_NAMED = 3;

export function statusHeadlineOf(document: StatusDocument): StatusHeadline {
  const { snapshot } = document;
  const state = (["ok", "warning", "critical", "critical"] as const)[nagiosResultOf(document).code];
  const places = snapshot.units.map((unit) => ({
    unit,
    on: activeOrPromotedNodes(unit, snapshot),
  }));
  const clauses = [
    ...snapshot.nodes.filter((node) => isNodeUp(node) && hasLostNetwork(node))
      .map(({ name }) => `${name} has lost connectivity`),
    ...partitionClauses(snapshot),
    ...unitClauses(places, snapshot),
    ...failoverHeadlineClauses(document),
    ...pastSplitBrainHeadlineParts(snapshot),
  ];
  return {
    state: state === "ok" && hasMaintenance(snapshot) ? "maintenance" : state,
    clauses: clauses.length > 0 ? clauses : ["no resources are configured"],
  };
}

const hasMaintenance = ({ maintenance, nodes }: ClusterStatusSnapshot): boolean =>
  maintenance || nodes.some((node) => node.maintenance);

function partitionClauses(
  { node, phase, quorum, maintenance }: ClusterStatusSnapshot,
): readonly string[] {
  if (phase === "starting") return [`${node} has just started and is waiting for its peers`];
  if (phase === "releasing") return [`${node} is stopping all resources`];
  if (phase === "leaving") return [`hb on ${node} is stopping`];
  if (!quorum.held) return [`${node} has NO quorum, only ${formatQuorumVotes(quorum)}`];
  return maintenance ? ["maintenance mode: resource management is disabled"] : [];
}

/**
 * Returns the clauses of the status headline, in this order: problems, unavailable nodes, running
 * resources, stopped resources.
 */
function unitClauses(
  places: readonly UnitLocation[],
  snapshot: ClusterStatusSnapshot,
): readonly string[] {
  const splitBrain = new Set(splitBrainUnits(snapshot).map(({ unit }) => unit));
  // The group stands for its stateless members while they run.
  const services = new Set(servicesOf(snapshot).map(({ name }) => name));
  const problems: string[] = [];
  const healthy: string[] = [];
  const running = new Map<string, UnitView[]>();
  for (const { unit, on } of places) {
    const { name } = unit;
    const failing = [
      ...unit.resources.flatMap((one) => sharedPageErrorOf(one, snapshot)?.nodes ?? []),
      ...activeResourceStatesOf(unit, snapshot).filter(isHealthCheckFailing).map(({ node }) =>
        node
      ),
    ];
    if (failing.length > 0) {
      problems.push(`${name} fails its health check on ${joinWithAnd([...new Set(failing)])}`);
    }
    if (splitBrain.has(unit)) {
      problems.push(`SPLIT BRAIN: ${name} runs on ${joinWithAnd(on ?? [])}`);
    } else if (on === null) problems.push(`the state of ${name} is unknown`);
    else if (on.length > 0) {
      if (!services.has(name)) continue;
      running.set(joinWithAnd(on), [...running.get(joinWithAnd(on)) ?? [], unit]);
    } else if (isTargetRoleStopped(unit) || unit.resources.every(isTargetRoleStopped)) {
      healthy.push(`${name} is stopped`);
    } else if (unit.lacks !== null) {
      healthy.push(`${name} is stopped because it depends on ${unit.lacks}`);
    } else problems.push(whyNotRunning(unit, snapshot));
  }
  const runs = [...running].map(([nodes, units]) =>
    `${
      units.length > MAX_NAMED
        ? `${units.length} groups and resources run`
        : `${joinWithAnd(units.map(({ name }) => name))} ${units.length === 1 ? "runs" : "run"}`
    } on ${nodes}`
  );
  const missing = snapshot.nodes.flatMap((node) => whyMissing(node, snapshot));
  return [
    ...few(problems, "more have problems"),
    ...missing,
    ...runs,
    ...few(healthy, "more are stopped"),
  ];
}

function whyMissing(node: NodeView, snapshot: ClusterStatusSnapshot): readonly string[] {
  if (uncleanReasonOf(node, snapshot) !== null) return [`${node.name} must be fenced`];
  if (isNodeUp(node) || node.because === "left" || snapshot.phase === "starting") return [];
  return [`${node.name} is ${isNodeSilentAndNotFenced(node) ? "unreachable" : "offline"}`];
}

const few = (clauses: readonly string[], rest: string): readonly string[] =>
  clauses.length <= MAX_NAMED
    ? clauses
    : [...clauses.slice(0, MAX_NAMED - 1), `${clauses.length - MAX_NAMED + 1} ${rest}`];

function whyNotRunning(unit: UnitView, snapshot: ClusterStatusSnapshot): string {
  const { name, blocked, resources } = unit;
  // `blocked` has the form "reason; suggested fix". Show only the reason, because the list of
  // warnings already shows the fix.
  if (blocked !== null) return `${name} is not running: ${blocked.split(";")[0]}`;
  const places = activeResourceStatesOf(unit, snapshot);
  const busy = places.find((place) => place.busy === "start" || place.busy === "migrate_from");
  if (busy !== undefined) return `${name} is starting on ${busy.node}`;
  const failed = resources.find(({ on }) => on.some(({ state }) => state === "failed"));
  if (failed !== undefined) return `${name} is not running: ${failed.id} has failed`;
  return places.length > 0 ? `${name} is only partly running` : `${name} is not running`;
}
