/**
 * Converts the nodes' reports into the node and resource states that the scheduler reads. The
 * scheduler needs a role for every resource, so this file also handles resources whose state is
 * still unknown.
 */
import { resourceIdWithoutInstanceNumber } from "../../../executor/mod.ts";
import {
  type AgentAction,
  type ClusterNodeState,
  compareEpochs,
  digestListsOverlap,
  type DispatchedActionId,
  formatReasonClause,
  INFINITY,
  isNodePending,
  type ResourceId,
  type ResourceReport,
  type ResourceRole,
} from "../../../../model/mod.ts";
import type {
  LiveMigrationState,
  ResourceStateOnNode,
  SchedulerFailCount,
  SchedulerNodeInput,
} from "../../input.ts";
import { type ConfiguredResourceInstance, toSchedulerAgentName } from "./configured_input.ts";
import { mustFenceNodeAfterQuorumLoss } from "../rules/fencing.ts";
import { needsRestartForCheck } from "./check_comparison.ts";
import { holdOf, type ReactionContext, reactionTo } from "./reactions.ts";
import { isActiveFailedOrChanging, resourceStatusOn } from "./resource_status.ts";
import type { ScheduleInput } from "./schedule_input.ts";

export const toSchedulerNodeInput = (
  node: ClusterNodeState,
  input: ScheduleInput,
): SchedulerNodeInput => {
  const configured = input.config.nodes.find(({ name }) => name === node.name);
  const isUnclean = node.standing === "unclean";
  const withoutQuorum = mustFenceNodeAfterQuorumLoss(node, input) ? WITHOUT_QUORUM : null;
  return {
    id: node.name,
    name: node.name,
    kind: "member",
    online: node.standing !== "offline" && !isUnclean,
    unclean: isUnclean ? uncleanText(node) : withoutQuorum,
    pending: isNodePending(node),
    standby: node.standing === "standby",
    maintenance: node.standing === "maintenance",
    shutdown: node.standing === "leaving",
    seen: true,
    dc: node.name === input.coordinator,
    score: 0,
    attributes: new Map(Object.entries(node.attributes)),
    utilization: new Map(Object.entries(configured?.utilization ?? {})),
    probes: true,
  };
};

const uncleanText = ({ unclean }: ClusterNodeState): string =>
  unclean === null ? "it is unclean" : formatReasonClause(unclean);

const WITHOUT_QUORUM = formatReasonClause({ kind: "quorumLost" });

/** The cluster-wide data that is needed to convert a node's report into scheduler input. */
export interface ReportConversionContext extends ReactionContext {
  /** Whether another member of the resource's group is active on the node. */
  readonly isGroupOn: (id: string, node: ClusterNodeState) => boolean;
}

export function reportedResourceStatesOf(
  node: ClusterNodeState,
  context: ReportConversionContext,
  { definitions, nodes, spared = [] }: Pick<ScheduleInput, "definitions" | "nodes" | "spared">,
): readonly ResourceStateOnNode[] {
  const { byId, limitOf, fencing, isGroupOn } = context;
  if (node.standing === "offline" || node.standing === "witness") return [];
  return Object.entries(node.resources ?? {}).flatMap(
    ([key, report]): readonly ResourceStateOnNode[] => {
      const id = key as ResourceId;
      const config = byId.get(resourceIdWithoutInstanceNumber(id));
      const active = report.state !== "stopped" && report.state !== "unknown";
      const pending = pendingOf(node.ordered[id] ?? null, report);
      const migration = migrationFrom(node, id, report, nodes);
      // Ignore a resource that is no longer configured, unless it is still active or migrating.
      if (config === undefined && !active && migration === null) return [];
      const hold = holdOf(id, node, nodes, context);
      const current = active ? reactionTo(report, config, fencing.mayFenceFor(id, node)) : null;
      const restarts = needsRestartForCheck(id, node, nodes) &&
        !spared.some((one) => one.resource === id && one.node === node.name);
      // A stopped clone instance has no identity in the scheduler, so a ban expresses its hold.
      const isBanned = !active && (hold === "stop" || hold === "block") && limitOf(id).active > 1;
      const reaction = isBanned || current === "fence" || current === "block"
        ? current
        : hold ?? (restarts ? "recover" : current);
      // The state is "unknown" until the resource has been probed. Assume that it is started if
      // another member of its group is active on this node. Otherwise, omit it from the scheduler's
      // input.
      const isUnknown = report.state === "unknown" && pending !== "start";
      if (isUnknown && hold === null && !isGroupOn(id, node)) return [];
      return [{
        ...NO_DETAILS,
        resource: id,
        node: node.name,
        agent: config === undefined ? REMOVED : toSchedulerAgentName(config.agent),
        role: isUnknown && hold === null
          ? "started"
          : migration?.role ?? roleOf(report, pending, limitOf(id).promoted > 0),
        failureIgnored: reaction === "ignore",
        reaction,
        bans: isBanned ? [{ node: node.name, why: `on_fail = "${hold}"` }] : [],
        definition: active
          ? reloadOrRestartNeededFor(resourceIdWithoutInstanceNumber(id), report, definitions)
          : "same",
        pending,
        ...migration === null ? {} : { migrating: migration.fact },
      }];
    },
  );
}

const NO_DETAILS = {
  nextRole: null,
  bans: [],
  recurring: [],
} as const;

/**
 * Returns the resource's operation that is running or has been dispatched, or null. Probes,
 * notifications and gratuitous ARP are ignored.
 */
function pendingOf(ordered: AgentAction | null, { busy }: ResourceReport): string | null {
  const action = busy ?? ordered;
  return action === "probe" || action === "announce" || action === "notify" ? null : action;
}

/** The resource's role. A resource that is starting or stopping counts as started. */
function roleOf(
  { state, promoted }: ResourceReport,
  pending: string | null,
  promotable: boolean,
): ResourceRole {
  const up = promotable ? "unpromoted" : "started";
  if (promoted || pending === "promote") return "promoted";
  if (state !== "stopped" && state !== "unknown") return up;
  return pending === "start" || pending === "migrate_from" ? up : "stopped";
}

/**
 * Compares the running resource's definition with the configuration. Returns `same`, or whether the
 * change needs a `reload` or a `restart`.
 */
export function reloadOrRestartNeededFor(
  id: ResourceId,
  { definition, reloadsTo }: ResourceReport,
  definitions: ScheduleInput["definitions"],
): ResourceStateOnNode["definition"] {
  const wanted = definitions[id];
  if (
    definition === null || wanted === undefined ||
    digestListsOverlap(wanted, definition)
  ) {
    return "same";
  }
  return reloadsTo !== null && digestListsOverlap(reloadsTo, wanted) ? "reload" : "restart";
}

const REMOVED: ResourceStateOnNode["agent"] = { class: "ocf", provider: null, type: "removed" };

/**
 * Converts a node's fail counts for the scheduler. The time of the last failure is omitted, because
 * the node, not the scheduler, expires fail counts after `failure_timeout`. A blocked resource
 * has no count, which would only drive the rest of its group away.
 */
export const toSchedulerFailCounts = (
  node: ClusterNodeState,
  nodes: readonly ClusterNodeState[],
  context: ReactionContext,
): readonly SchedulerFailCount[] =>
  Object.entries(node.resources ?? {}).flatMap(([resource, { failcount }]) =>
    failcount === 0 || holdOf(resource as ResourceId, node, nodes, context) === "block" ? [] : [{
      resource,
      node: node.name,
      operation: null,
      count: Math.min(INFINITY, failcount),
      last: null,
    }]
  );

/**
 * Returns the resource states to assume for an unclean node, based on its last report. Fencing will
 * stop the resources that are active there.
 *
 * A resource counts as stopped if it is already active on another node, or may start without
 * waiting for the fencing. Otherwise the scheduler would treat it as active on several nodes.
 */
export const resourceStatesOnUncleanNode = (
  node: ClusterNodeState,
  instances: readonly ConfiguredResourceInstance[],
  { limitOf, fencing }: Pick<ReportConversionContext, "limitOf" | "fencing">,
  nodes: readonly ClusterNodeState[],
): readonly ResourceStateOnNode[] =>
  instances.flatMap(({ resource }): readonly ResourceStateOnNode[] => {
    const { id, agent } = resource;
    const isElsewhere = limitOf(id).active === 1 &&
      nodes.some((other) => isActiveFailedOrChanging(resourceStatusOn(other, resource)));
    const role = isElsewhere || !fencing.isAwaited(id, node)
      ? "stopped"
      : lastRole(node, id, limitOf(id).promoted > 0);
    return role === null ? [] : [{
      ...NO_DETAILS,
      resource: id,
      node: node.name,
      agent: toSchedulerAgentName(agent),
      role,
      failureIgnored: false,
      reaction: null,
      pending: null,
      definition: "same",
    }];
  });

/**
 * Returns the resource's role according to the node's last report. Returns null if the resource was
 * inactive or its state is unknown.
 */
function lastRole(
  { resources }: ClusterNodeState,
  id: ResourceId,
  promotable: boolean,
): ResourceRole | null {
  const report = resources?.[id];
  if (report === undefined || report.state === "unknown") return null;
  if (report.promoted) return "promoted";
  const active = report.state !== "stopped" || report.busy === "start";
  return !active ? null : promotable ? "unpromoted" : "started";
}

/** The role and migration state of a resource on the source node of a live migration. */
interface Migration {
  readonly role: ResourceRole;
  readonly fact: LiveMigrationState;
}

/**
 * Returns the state of a pending or failed live migration away from this node, or null if there is
 * none. During a migration, the resource counts as running on both nodes. This lets the migration
 * continue and keeps a third node from starting the resource.
 */
function migrationFrom(
  source: ClusterNodeState,
  id: ResourceId,
  report: ResourceReport,
  nodes: readonly ClusterNodeState[],
): Migration | null {
  const { migration, busy } = report;
  if (migration?.kind !== "to" || busy === "migrate_to") return null;
  if (source.ordered[id] === "migrate_to") return null;
  const target = nodes.find(({ name, standing }) =>
    name === migration.node && standing !== "offline"
  );
  const there = target?.standing === "unclean" ? undefined : target?.resources?.[id];
  if (target === undefined) return { role: "started", fact: { failed: true } };
  // The migration's target has not reported the resource's state yet, so the migration counts as
  // neither completed nor failed.
  if (there === undefined || there.state === "unknown") {
    return { role: report.state === "stopped" ? "stopped" : "started", fact: {} };
  }
  const node = target.name;
  if (there.state === "started") {
    return report.state === "stopped" ? { role: "stopped", fact: { dangling: true } } : null;
  }
  if (there.state !== "stopped") {
    return { role: "started", fact: { failed: true, alsoOn: node } };
  }
  const arriving = there.busy === "migrate_from" || target.ordered[id] === "migrate_from";
  if (!arriving && isLater(there.instruction, report.instruction)) {
    return { role: "started", fact: { failed: true } };
  }
  // If the source node does not report the resource as stopped, `migrate_to` did not succeed. The
  // resource may then be active on either node.
  if (report.state !== "stopped") return { role: "started", fact: { alsoOn: node } };
  return {
    role: "started",
    fact: { alsoOn: node, partial: { source: source.name, target: node } },
  };
}

/**
 * Compares two actions of a live migration. Returns true if the DC sent the target node's last
 * action (`there`) after the source node's `migrate_to` (`here`).
 */
function isLater(there: DispatchedActionId | null, here: DispatchedActionId | null): boolean {
  if (there === null || here === null) return false;
  const epochs = compareEpochs(there.epoch, here.epoch);
  return epochs === 0 ? there.serial > here.serial : epochs > 0;
}
