/** The headline of the page and of `hb status`: the overall severity and a one-sentence summary. */
import type { ClusterStatusSnapshot, NodeView, UnitView } from "../../engine/node/mod.ts";
import type { StatusDocument } from "./document.ts";
import { failoverHeadlineClauses } from "./warnings/failover.ts";
import { isNodeSilentAndNotFenced, uncleanReasonOf } from "./fence_state.ts";
import { formatQuorumVotes, joinWithAnd } from "./format.ts";
import { failingNodesOf } from "./service_fault.ts";
import { type ServiceState, serviceStatesOf } from "./service_state.ts";
import { statusWarningsOf } from "./warnings/warnings.ts";
import { pastSplitBrainHeadlineParts } from "./warnings/split_brains.ts";
import { hasLostNetwork, isNodeUp, withStatelessMembers } from "./queries.ts";

export interface StatusHeadline {
  /** The severity of the conditions. A suspended failover alone is `maintenance`. */
  readonly state: "ok" | "maintenance" | "warning" | "critical";
  readonly services: readonly ServiceState[];
  /** The clauses of the summary: the services, the worst first, and then the cluster. */
  readonly clauses: readonly string[];
  /** The commands that start the first clause's service, if it waits for an administrator. */
  readonly commands: readonly string[];
}

/** The headline counts the services beyond this number. */
const MAX_NAMED = 3;

export function statusHeadlineOf(document: StatusDocument): StatusHeadline {
  const { snapshot } = document;
  const worst = statusWarningsOf(document).find(({ code }) => code !== "failover_suspended");
  const state = worst === undefined || worst.severity === "notice" ? "ok" : worst.severity;
  const services = serviceStatesOf(document);
  const unserved = UNSERVED.map(([wanted, rest]) => ({
    rest,
    some: services.flatMap((one) => one.kind !== "served" && one.kind === wanted ? one : []),
  }));
  const served = services.filter((one) => one.kind === "served");
  const clauses = [
    ...services.length === 0 ? ["no resources are configured"] : [],
    ...unserved.flatMap(({ some, rest }) => few(some.map(({ text }) => text), rest)),
    ...servedClauses(served, snapshot),
    ...snapshot.nodes.filter((node) => isNodeUp(node) && hasLostNetwork(node))
      .map(({ name }) => `${name} has lost connectivity`),
    ...partitionClauses(snapshot),
    ...snapshot.nodes.flatMap((node) => whyMissing(node, snapshot)),
    ...few(served.flatMap((one) => failingElsewhere(one, snapshot)), "more fail a health check"),
    ...failoverHeadlineClauses(document),
    ...pastSplitBrainHeadlineParts(snapshot),
  ];
  return {
    state: state === "ok" && hasMaintenance(snapshot) ? "maintenance" : state,
    services,
    clauses,
    commands: unserved.flatMap(({ some }) => some)[0]?.commands ?? [],
  };
}

const UNSERVED = [
  ["down", "more have problems"],
  ["unknown", "more are unknown"],
  ["moving", "more are moving"],
  ["stopped", "more are stopped"],
] as const;

type Served = Extract<ServiceState, { kind: "served" }>;

function supervisionOf({ unit, on }: Served, { nodes }: ClusterStatusSnapshot): string {
  const isUnmonitored = unit.maintenance ||
    nodes.some(({ name, maintenance }) => maintenance && on.includes(name));
  return isUnmonitored ? " (not monitored)" : isUnmanaged(unit) ? " (unmanaged)" : "";
}

const isUnmanaged = ({ resources }: UnitView): boolean => resources.some(({ managed }) => !managed);

const servedClauses = (
  served: readonly Served[],
  snapshot: ClusterStatusSnapshot,
): readonly string[] =>
  [...Map.groupBy(
    served,
    (one) => joinWithAnd(one.on) + supervisionOf(one, snapshot),
  )].map(([nodes, all]) => {
    const names = joinWithAnd(all.map(({ unit }) => unit.name));
    return all.length > MAX_NAMED
      ? `${all.length} groups and resources run on ${nodes}`
      : `${names} ${all.length === 1 ? "runs" : "run"} on ${nodes}`;
  });

function failingElsewhere({ unit }: Served, snapshot: ClusterStatusSnapshot): readonly string[] {
  const nodes = failingNodesOf(withStatelessMembers(unit, snapshot), snapshot);
  return nodes.length === 0 ? [] : [`${unit.name} fails its health check on ${joinWithAnd(nodes)}`];
}

const hasMaintenance = ({ maintenance, nodes, units }: ClusterStatusSnapshot): boolean =>
  maintenance || nodes.some((node) => node.maintenance) || units.some(isUnmanaged);

function partitionClauses(
  { node, phase, quorum, maintenance }: ClusterStatusSnapshot,
): readonly string[] {
  if (phase === "starting") return [`${node} has just started and is waiting for its peers`];
  if (phase === "releasing") return [`${node} is stopping all resources`];
  if (phase === "leaving") return [`hb on ${node} is stopping`];
  if (!quorum.held) return [`${node} has NO quorum, only ${formatQuorumVotes(quorum)}`];
  return maintenance ? ["maintenance mode: resource management is disabled"] : [];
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
