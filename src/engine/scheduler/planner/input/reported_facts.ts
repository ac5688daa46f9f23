/**
 * The nodes' reports as the scheduler takes them: each node, and the role of each resource on it. The
 * scheduler knows roles, as Pacemaker does, and no "unknown": this file says what stands for it.
 */
import { baseOf } from "../../../executor/mod.ts";
import {
  type AgentAction,
  type ClusterNodeState,
  compareEpochs,
  INFINITY,
  type InstructionId,
  isPending,
  type OnFail,
  reasonText,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
  type Role,
  sameDigest,
} from "../../../../model/mod.ts";
import type {
  FailureInput,
  MigrationFact,
  NodeInput,
  Reaction,
  ResourceFact,
} from "../../input.ts";
import { agentName, type Instance, type LimitOf } from "./configured_input.ts";
import { type Fencing, isFencedWithoutQuorum } from "../rules/fencing.ts";
import { isActive, statusOn } from "./resource_status.ts";
import type { ScheduleInput } from "./schedule_input.ts";

export const nodeInputOf = (node: ClusterNodeState, input: ScheduleInput): NodeInput => {
  const configured = input.config.nodes.find(({ name }) => name === node.name);
  const isUnclean = node.standing === "unclean";
  const withoutQuorum = isFencedWithoutQuorum(node, input) ? WITHOUT_QUORUM : null;
  return {
    id: node.name,
    name: node.name,
    kind: "member",
    online: node.standing !== "offline" && !isUnclean,
    unclean: isUnclean ? uncleanText(node) : withoutQuorum,
    pending: isPending(node),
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
  unclean === null ? "it is unclean" : reasonText(unclean);

const WITHOUT_QUORUM = reasonText({ kind: "quorumLost" });

/** What is known of all resources, for reading the reports of one node. */
export interface Known {
  readonly byId: ReadonlyMap<string, ResourceConfig>;
  readonly limitOf: LimitOf;
  readonly fencing: Fencing;
  /** Whether another member of the resource's group is active on the node. */
  readonly isGroupOn: (id: string, node: ClusterNodeState) => boolean;
}

export function factsOf(
  node: ClusterNodeState,
  { byId, limitOf, fencing, isGroupOn }: Known,
  { definitions, nodes }: Pick<ScheduleInput, "definitions" | "nodes">,
): readonly ResourceFact[] {
  if (node.standing === "offline" || node.standing === "witness") return [];
  return Object.entries(node.resources ?? {}).flatMap(([key, report]): readonly ResourceFact[] => {
    const id = key as ResourceId;
    const config = byId.get(baseOf(id));
    const active = report.state !== "stopped" && report.state !== "unknown";
    const pending = pendingOf(node.ordered[id] ?? null, report);
    const migration = migrationFrom(node, id, report, nodes);
    // A resource that is not configured any more matters only while it runs.
    if (config === undefined && !active && migration === null) return [];
    const reaction = active ? reactionTo(report, config, fencing.mayFenceFor(id, node)) : null;
    // Until it is probed it counts as started beside the rest of its group, and as not there elsewhere.
    const isUnknown = report.state === "unknown" && pending !== "start";
    if (isUnknown && !isGroupOn(id, node)) return [];
    return [{
      ...NO_DETAILS,
      resource: id,
      node: node.name,
      agent: config === undefined ? REMOVED : agentName(config.agent),
      role: isUnknown
        ? "started"
        : migration?.role ?? roleOf(report, pending, limitOf(id).promoted > 0),
      failureIgnored: reaction === "ignore",
      reaction,
      // As in Pacemaker, another instance is promoted after a failed promotion.
      nextRole: reaction === "recover" && report.lastFailure?.action === "promote"
        ? "unpromoted"
        : null,
      definition: active ? definitionOf(baseOf(id), report, definitions) : "same",
      pending,
      ...migration === null ? {} : { migrating: migration.fact },
    }];
  });
}

const NO_DETAILS = {
  nextRole: null,
  bans: [],
  recurring: [],
} as const;

/** The operation that is under way, or ordered and not begun yet. */
function pendingOf(ordered: AgentAction | null, { busy }: ResourceReport): string | null {
  const action = busy ?? ordered;
  return action === "probe" || action === "announce" || action === "notify" ? null : action;
}

/** A resource that is starting counts as started, and one that is stopping does so still. */
function roleOf(
  { state, promoted }: ResourceReport,
  pending: string | null,
  promotable: boolean,
): Role {
  const up = promotable ? "unpromoted" : "started";
  if (promoted || pending === "promote") return "promoted";
  if (state !== "stopped" && state !== "unknown") return up;
  return pending === "start" || pending === "migrate_from" ? up : "stopped";
}

/**
 * Source: Pacemaker Explained, `on-fail` and its defaults. Where nodes cannot be fenced, a failed stop
 * blocks the resource. Any other failure that asks for fencing stops it.
 */
function reactionTo(
  { state, lastFailure }: ResourceReport,
  config: ResourceConfig | undefined,
  mayFence: boolean,
): Reaction | null {
  if (state === "stopFailed") {
    const configured = config?.onFail.stop;
    if (configured === "ignore" || configured === "block") return configured;
    // Fencing cannot repair a missing agent; an administrator must.
    return mayFence && !lastFailure?.notExecuted ? "fence" : "block";
  }
  if (state !== "failed") return null;
  const configured = lastFailure === null || config === undefined
    ? undefined
    : onFailOf(config, lastFailure);
  if (configured === "fence" && !mayFence) return "stop";
  return configured === undefined || configured === "restart" ? "recover" : configured;
}

function onFailOf(
  config: ResourceConfig,
  { action, interval, role }: NonNullable<ResourceReport["lastFailure"]>,
): OnFail | undefined {
  switch (action) {
    case "probe":
    case "announce":
      return undefined;
    case "monitor": {
      const monitor = config.monitors.find((one) =>
        one.interval === interval && (role === null || one.role === role)
      );
      return monitor?.onFail ?? config.onFail.monitor;
    }
    case "demote": {
      const promoted = config.monitors.find((one) => one.role === "promoted");
      // Another demotion cannot recover from a failed one.
      return config.onFail.demote ?? (promoted?.onFail === "demote" ? undefined : promoted?.onFail);
    }
    case "start":
    case "stop":
    case "promote":
    case "notify":
    case "reload":
    case "migrate_to":
    case "migrate_from":
      return config.onFail[action];
  }
}

/** Whether it runs as it is configured now, and if not, whether a reload is enough. */
export function definitionOf(
  id: ResourceId,
  { definition, reloadsTo }: ResourceReport,
  definitions: ScheduleInput["definitions"],
): ResourceFact["definition"] {
  const wanted = definitions[id];
  if (
    definition === null || wanted === undefined ||
    sameDigest(wanted, definition)
  ) {
    return "same";
  }
  return reloadsTo !== null && sameDigest(reloadsTo, wanted) ? "reload" : "restart";
}

const REMOVED: ResourceFact["agent"] = { class: "ocf", provider: null, type: "removed" };

/** The node itself forgets failures after `failure_timeout`; all that it reports count. */
export const failuresOf = (node: ClusterNodeState): readonly FailureInput[] =>
  Object.entries(node.resources ?? {}).flatMap(([resource, { failcount }]) =>
    failcount === 0 ? [] : [{
      resource,
      node: node.name,
      operation: null,
      count: Math.min(INFINITY, failcount),
      last: null,
    }]
  );

/**
 * What a node that is to be fenced may have, by its last report: its fencing stops it. A resource whose
 * start does not wait for the fencing counts as stopped there. So does one that is active elsewhere by
 * now: the scheduler would take it for being in two places.
 */
export const uncleanFacts = (
  node: ClusterNodeState,
  instances: readonly Instance[],
  { limitOf, fencing }: Pick<Known, "limitOf" | "fencing">,
  nodes: readonly ClusterNodeState[],
): readonly ResourceFact[] =>
  instances.flatMap(({ resource }): readonly ResourceFact[] => {
    const { id, agent } = resource;
    const isElsewhere = limitOf(id).active === 1 &&
      nodes.some((other) => isActive(statusOn(other, resource)));
    const role = isElsewhere || !fencing.isAwaited(id, node)
      ? "stopped"
      : lastRole(node, id, limitOf(id).promoted > 0);
    return role === null ? [] : [{
      ...NO_DETAILS,
      resource: id,
      node: node.name,
      agent: agentName(agent),
      role,
      failureIgnored: false,
      reaction: null,
      pending: null,
      definition: "same",
    }];
  });

/** Null: not known. */
function lastRole(
  { resources }: ClusterNodeState,
  id: ResourceId,
  promotable: boolean,
): Role | null {
  const report = resources?.[id];
  if (report === undefined || report.state === "unknown") return null;
  if (report.promoted) return "promoted";
  const active = report.state !== "stopped" || report.busy === "start";
  return !active ? null : promotable ? "unpromoted" : "started";
}

/** What a live migration changes in the report of the node that the resource leaves. */
interface Migration {
  readonly role: Role;
  readonly fact: MigrationFact;
}

/**
 * A live migration that is under way, or has failed; null: none. Until the resource has arrived it
 * counts as running at both ends: so the migration goes on, and no third node gets the resource.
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
  // Nothing is decided before the target has reported.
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
  // It failed to leave: it may be at either end.
  if (report.state !== "stopped") return { role: "started", fact: { alsoOn: node } };
  return {
    role: "started",
    fact: { alsoOn: node, partial: { source: source.name, target: node } },
  };
}

/** Whether the target has obeyed an order after the one by which the resource left. */
function isLater(there: InstructionId | null, here: InstructionId | null): boolean {
  if (there === null || here === null) return false;
  const epochs = compareEpochs(there.epoch, here.epoch);
  return epochs === 0 ? there.serial > here.serial : epochs > 0;
}
