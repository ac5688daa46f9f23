/**
 * The state of a resource on a node, in the few words that the rest of this folder needs; and which nodes
 * have it. The node's report says it, together with the orders that the node has not finished.
 */
import { baseOf } from "../../../executor/mod.ts";
import { stopEvidence } from "../../../../model/mod.ts";
import type {
  AgentAction,
  ClusterNodeState,
  NodeName,
  ResourceConfig,
  ResourceId,
  ResourceReport,
  Unit,
} from "../../../../model/mod.ts";

export interface ResourceStatus {
  readonly state: "off" | "on" | "failed" | "stopFailed" | "unknown";
  /** It is, or may be, promoted. */
  readonly promoted: boolean;
  /** An operation or an order is under way: nothing else may be begun. */
  readonly busy: boolean;
  /** It is busy with something that may change its state: a start, but not a monitor. */
  readonly changing: boolean;
  /** It has left by live migration; at most its stop here is still to be done. */
  readonly migratedAway: boolean;
}

/** Operations that leave the state of a resource as it is. */
const UNCHANGING: ReadonlySet<AgentAction> = new Set(["monitor", "notify", "announce", "reload"]);

const IDLE = { promoted: false, busy: false, changing: false, migratedAway: false };

export function statusOn(
  node: ClusterNodeState,
  resource: Pick<ResourceConfig, "id">,
): ResourceStatus {
  const hasReport = node.standing !== "offline" && node.standing !== "witness" &&
    node.standing !== "unclean" && node.resources !== null;
  const report = hasReport ? node.resources[resource.id] : undefined;
  const presumed = stopEvidence(node, resource.id) === null ? RESTING.unknown : RESTING.stopped;
  if (!hasReport) return presumed;
  const ordered = node.ordered[resource.id] ?? null;
  if (report === undefined) {
    const instances = instancesOn(node, resource.id);
    return instances.length > 0 ? together(instances) : { ...presumed, ...workOf([ordered]) };
  }
  const resting = report.state === "stopped" ? presumed : RESTING[report.state];
  const isResting = ordered === null && report.busy === null && !report.promoted &&
    report.migration === null;
  if (isResting) return resting;
  const promoting = report.busy === "promote" || ordered === "promote";
  return {
    state: resting.state,
    promoted: report.promoted || promoting,
    migratedAway: report.migration?.kind === "to" && report.state === "stopped" &&
      [ordered, report.busy].every((action) => action === null || action === "stop"),
    ...workOf([ordered, report.busy]),
  };
}

/** One object for all resources at rest: a plan asks for each of them many times. */
const RESTING: Readonly<Record<ResourceReport["state"], ResourceStatus>> = {
  unknown: { state: "unknown", ...IDLE },
  stopped: { state: "off", ...IDLE },
  started: { state: "on", ...IDLE },
  failed: { state: "failed", ...IDLE },
  stopFailed: { state: "stopFailed", ...IDLE },
};

const workOf = (
  actions: readonly (AgentAction | null)[],
): Pick<ResourceStatus, "busy" | "changing"> => ({
  busy: actions.some((action) => action !== null),
  changing: actions.some((action) => action !== null && !UNCHANGING.has(action)),
});

/** Instances with names of their own (`db:0`, `db:1`): each is reported for itself. */
function instancesOn(node: ClusterNodeState, base: ResourceId): readonly ResourceStatus[] {
  const { resources } = node;
  if (resources === null) return [];
  let byBase = instances.get(resources);
  if (byBase === undefined) {
    byBase = Map.groupBy(Object.keys(resources) as ResourceId[], baseOf);
    instances.set(resources, byBase);
  }
  return (byBase.get(base) ?? []).map((id) => statusOn(node, { id }));
}

/** The instances in a report by their resource: to look through all of it for each would take too long. */
const instances = new WeakMap<object, ReadonlyMap<ResourceId, readonly ResourceId[]>>();

/** Of several instances the first of these states counts. */
const BY_WEIGHT = ["stopFailed", "failed", "on", "unknown", "off"] as const;

const together = (all: readonly ResourceStatus[]): ResourceStatus => ({
  state: BY_WEIGHT.find((state) => all.some((one) => one.state === state)) ?? "off",
  promoted: all.some(({ promoted }) => promoted),
  busy: all.some(({ busy }) => busy),
  changing: all.some(({ changing }) => changing),
  migratedAway: false,
});

/** It runs, may run, or is on its way up or down. */
export const isActive = ({ state, changing, migratedAway }: ResourceStatus): boolean =>
  state === "on" || state === "failed" || state === "stopFailed" ||
  (changing && state !== "unknown" && !migratedAway);

/** The agent has succeeded, and its operation waits only for the health check. A stop may interrupt it. */
export function isAwaitingCheck({ resources, ordered }: ClusterNodeState, id: ResourceId): boolean {
  const { busy = null, check } = resources?.[id] ?? {};
  return check?.state === "pending" && (ordered[id] ?? busy) === busy &&
    (busy === "start" || busy === "promote" || busy === "migrate_from");
}

/** Nodes on which any member of the unit is active, in the order of the configuration. */
export const activeNodesOf = (
  unit: Unit,
  nodes: readonly ClusterNodeState[],
): readonly NodeName[] =>
  nodes.filter((node) => unit.members.some((member) => isActive(statusOn(node, member))))
    .map((node) => node.name);
