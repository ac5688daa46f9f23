/**
 * A summary of a resource's state on a node, which all planner stages use. It combines the node's
 * report with the actions that were dispatched to the node and are not finished.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import { findResourceStopEvidence, hasFailedDemotion } from "../../../../model/mod.ts";
import type {
  AgentAction,
  ClusterNodeState,
  NodeName,
  ResourceConfig,
  ResourceId,
  ResourceReport,
  Unit,
} from "../../../../model/mod.ts";

export interface PlannerResourceStatus {
  readonly state: "off" | "on" | "failed" | "stopFailed" | "unknown";
  /** The resource may be promoted, or is being promoted. */
  readonly promoted: boolean;
  /** An operation is running or dispatched, so no other action may begin. */
  readonly busy: boolean;
  /**
   * True if a pending operation may change the resource's state. A start does, for example, but a
   * monitor does not.
   */
  readonly changing: boolean;
  /**
   * True if the resource has been live-migrated to another node. The only action that may still be
   * pending on this node is its stop.
   */
  readonly migratedAway: boolean;
}

/** Operations that leave the state of a resource as it is. */
const UNCHANGING: ReadonlySet<AgentAction> = new Set(["monitor", "notify", "announce", "reload"]);

const IDLE = { promoted: false, busy: false, changing: false, migratedAway: false };

export function resourceStatusOn(
  node: ClusterNodeState,
  resource: Pick<ResourceConfig, "id">,
): PlannerResourceStatus {
  const hasReport = node.standing !== "offline" && node.standing !== "witness" &&
    node.standing !== "unclean" && node.resources !== null;
  const report = hasReport ? node.resources[resource.id] : undefined;
  const presumed = findResourceStopEvidence(node, resource.id) === null
    ? IDLE_STATUS.unknown
    : IDLE_STATUS.stopped;
  if (!hasReport) return presumed;
  const ordered = node.ordered[resource.id] ?? null;
  if (report === undefined) {
    const instances = instancesOn(node, resource.id);
    return instances.length > 0 ? combinedStatus(instances) : { ...presumed, ...workOf([ordered]) };
  }
  const idleStatus = report.state === "stopped" ? presumed : IDLE_STATUS[report.state];
  const promoted = report.promoted || hasFailedDemotion(report);
  const isIdle = ordered === null && report.busy === null && !promoted &&
    report.migration === null;
  if (isIdle) return idleStatus;
  const promoting = report.busy === "promote" || ordered === "promote";
  return {
    state: idleStatus.state,
    promoted: promoted || promoting,
    migratedAway: report.migration?.kind === "to" && report.state === "stopped" &&
      [ordered, report.busy].every((action) => action === null || action === "stop"),
    ...workOf([ordered, report.busy]),
  };
}

/**
 * One reusable status object for each state of a resource without a pending operation. Reusing them
 * avoids allocations, because the planner queries each status many times.
 */
const IDLE_STATUS: Readonly<Record<ResourceReport["state"], PlannerResourceStatus>> = {
  unknown: { state: "unknown", ...IDLE },
  stopped: { state: "off", ...IDLE },
  started: { state: "on", ...IDLE },
  failed: { state: "failed", ...IDLE },
  stopFailed: { state: "stopFailed", ...IDLE },
};

const workOf = (
  actions: readonly (AgentAction | null)[],
): Pick<PlannerResourceStatus, "busy" | "changing"> => ({
  busy: actions.some((action) => action !== null),
  changing: actions.some((action) => action !== null && !UNCHANGING.has(action)),
});

/**
 * Returns the status of each instance (`db:0`, `db:1`) of a globally unique clone. The node's
 * report has a separate entry for each of them.
 */
function instancesOn(node: ClusterNodeState, base: ResourceId): readonly PlannerResourceStatus[] {
  const { resources } = node;
  if (resources === null) return [];
  let byBase = instances.get(resources);
  if (byBase === undefined) {
    byBase = Map.groupBy(Object.keys(resources) as ResourceId[], resourceIdWithoutInstanceNumber);
    instances.set(resources, byBase);
  }
  return (byBase.get(base) ?? []).map((id) => resourceStatusOn(node, { id }));
}

/**
 * For each report, caches the instance ids of every clone (`db` maps to `db:0`, `db:1`). This
 * avoids scanning the report once per resource.
 */
const instances = new WeakMap<object, ReadonlyMap<ResourceId, readonly ResourceId[]>>();

/** The precedence of states when several instances are combined; the first has the highest. */
const STATE_PRECEDENCE = ["stopFailed", "failed", "on", "unknown", "off"] as const;

const combinedStatus = (all: readonly PlannerResourceStatus[]): PlannerResourceStatus => ({
  state: STATE_PRECEDENCE.find((state) => all.some((one) => one.state === state)) ?? "off",
  promoted: all.some(({ promoted }) => promoted),
  busy: all.some(({ busy }) => busy),
  changing: all.some(({ changing }) => changing),
  migratedAway: false,
});

/** Whether the resource is running, has failed, or is starting or stopping. */
export const isActiveFailedOrChanging = (
  { state, changing, migratedAway }: PlannerResourceStatus,
): boolean =>
  state === "on" || state === "failed" || state === "stopFailed" ||
  (changing && state !== "unknown" && !migratedAway);

/**
 * True if the agent has finished a start, promotion or migration, and hb is only waiting for the
 * health check to pass. A stop may interrupt this wait.
 */
export function isAwaitingHealthCheck(
  { resources, ordered }: ClusterNodeState,
  id: ResourceId,
): boolean {
  const { busy = null, check } = resources?.[id] ?? {};
  return check?.state === "pending" && (ordered[id] ?? busy) === busy &&
    (busy === "start" || busy === "promote" || busy === "migrate_from");
}

/** The nodes on which any member of the unit is active, in configuration order. */
export const nodesWithActiveUnitMember = (
  unit: Unit,
  nodes: readonly ClusterNodeState[],
): readonly NodeName[] =>
  nodes.filter((node) =>
    unit.members.some((member) => isActiveFailedOrChanging(resourceStatusOn(node, member)))
  )
    .map((node) => node.name);
