/** Turns a node's report into the scheduler's sightings. */
import {
  isCheckAgent,
  nodeAttributeForCheckResult,
  resourceIdWithoutInstanceNumber,
} from "../../../executor/mod.ts";
import { getOrInsertComputed } from "../../../../base/mod.ts";
import {
  allowsReaction,
  type ClusterNodeState,
  compareEpochs,
  digestListsOverlap,
  type DispatchedActionId,
  drainOf,
  hasFailedDemotion,
  INFINITY,
  isMember,
  mayDrain,
  type ResourceConfig,
  type ResourceId,
  type ResourceReport,
} from "../../../../model/mod.ts";
import type { Reason, Sighting } from "../../problem.ts";
import {
  doesNodeConfigLackResource,
  isNodeExpectedToProbeResources,
} from "../rules/other_config.ts";
import { isRetryDue } from "../rules/retries.ts";
import { needsRestartForCheck } from "./check_comparison.ts";
import { configuredInstancesOf } from "./configured_input.ts";
import { isResourcePossiblyActiveOn } from "./last_active.ts";
import { failedOn, failureOf, holdOf, type ReactionContext } from "./reactions.ts";
import {
  isActiveFailedOrChanging,
  isAwaitingHealthCheck,
  resourceStatusOn,
} from "./resource_status.ts";
import type { ScheduleInput } from "./schedule_input.ts";

/** Omits the resources that are simply stopped. */
export function sightingsOn(
  node: ClusterNodeState,
  input: ScheduleInput,
  context: ReactionContext,
): ReadonlyMap<string, Sighting> {
  const sightings = new Map<string, Sighting>();
  if (node.standing === "offline") return sightings;
  const add = (id: ResourceId, config: ResourceConfig | undefined): void => {
    const seen = node.standing === "unclean"
      ? lastSighting(id, node, input, context)
      : sightingOf(id, config, node, input, context);
    if (seen !== null) sightings.set(id, seen);
  };
  for (const { resource } of configuredInstancesOf(input.config)) add(resource.id, resource);
  for (const id of Object.keys(node.standing === "unclean" ? {} : node.resources ?? {})) {
    if (!context.isConfigured(id)) add(id as ResourceId, undefined);
  }
  return sightings;
}

/** On an unclean node, a resource keeps its last state unless nothing has to wait for it. */
function lastSighting(
  id: ResourceId,
  node: ClusterNodeState,
  { nodes }: ScheduleInput,
  { limitOf, fencing }: ReactionContext,
): Sighting | null {
  if (!fencing.isAwaited(id, node)) return null;
  const { state = "unknown", busy, promoted } = node.resources?.[id] ?? {};
  const isReplaced = limitOf(id).active === 1 &&
    nodes.some((other) => isActiveFailedOrChanging(resourceStatusOn(other, { id })));
  const wasActive = state !== "unknown" && (state !== "stopped" || busy === "start");
  return { state: isReplaced || !wasActive ? "unknown" : promoted ? "promoted" : "started" };
}

function sightingOf(
  id: ResourceId,
  config: ResourceConfig | undefined,
  node: ClusterNodeState,
  input: ScheduleInput,
  context: ReactionContext,
): Sighting | null {
  const { nodes, definitions } = input;
  const status = resourceStatusOn(node, { id });
  const report = node.resources?.[id];
  const own = config === undefined ? null : agentFacts(config, node);
  const migration = sourcesIn(nodes).has(id)
    ? migrationOf(id, node, nodes)
    : remnantOf(id, node, nodes);
  const isPlain = status.state === "off" && !status.busy && !report?.failcount && !report?.retry;
  if (isPlain && migration === null && own === null) return null;

  const busy = report?.busy ?? node.ordered[id] ?? undefined;
  const isActive = status.state !== "off" && status.state !== "unknown";
  const isRising = busy === "start" || busy === "migrate_from";
  // A resource that is no longer configured matters only while it needs a stop.
  if (config === undefined && !isActive && !migration?.isRemnant) return null;
  const failure = failureOf(id, node, nodes, context);
  const cannotDemote = report !== undefined && failure !== undefined && hasFailedDemotion(report);
  const state = report?.promoted || busy === "promote" || cannotDemote
    ? "promoted"
    : isActive || isRising
    ? "started"
    : status.state === "off"
    ? "stopped"
    : "unknown";
  const base = resourceIdWithoutInstanceNumber(id);
  const change = isActive && report ? reloadOrRestartNeededFor(base, report, definitions) : "same";
  const check = report?.check?.state;
  return {
    state,
    ...state === "unknown" && doubtsOf(id, node, input),
    ...own,
    ...migration,
    busy,
    failure,
    cannotDemote,
    isInterruptible: isAwaitingHealthCheck(node, id),
    ban: config && banOf(id, config, node, input, context),
    change: change === "same" ? undefined : change,
    check: report?.check?.isStarting ? "starting" : check === "unknown" ? undefined : check,
    isAlive: check === "failing" && !["down", "frozen"].includes(report?.check?.symptom ?? "down"),
    hasFailed: Boolean(report?.failcount || report?.lastFailure),
    ailment: needsRestartForCheck(id, node, input) ? failedOn(id, node) : undefined,
    isDead: check === "failing" && allowsReaction(report?.check, "restart"),
    isUnready: node.readiness?.failed[base] !== undefined,
    isRetry: report?.retry?.cause === "failures",
  };
}

const doubtsOf = (
  id: ResourceId,
  node: ClusterNodeState,
  input: ScheduleInput,
): Partial<Sighting> => ({
  isRuledOut: !isResourcePossiblyActiveOn(id, node.name, input),
  // A node with another file reports a renamed resource as unknown until the files agree.
  isProbing: isNodeExpectedToProbeResources(node) ||
    (isMember(node) && node.resources?.[id] !== undefined),
  doubt: isMember(node) && doesNodeConfigLackResource(node, id)
    ? { kind: "notConfigured", resource: id, node: node.name }
    : node.standing === "silent" && node.departure !== undefined
    ? { kind: "unknown", resource: id, node: node.name, isLost: true }
    : undefined,
});

/** The facts that hb's own agents keep in node attributes. */
function agentFacts(config: ResourceConfig, node: ClusterNodeState): Partial<Sighting> | null {
  const drain = mayDrain(config) ? drainOf(config.id, node.attributes) : null;
  if (drain !== null) return { drain: drain.isUnlimited ? "unlimited" : "limited" };
  return lacksResult(config, node) ? { lacksResult: true } : null;
}

/** True for a check whose first result can still come. One that has failed to start may have none. */
export const lacksResult = (config: ResourceConfig, node: ClusterNodeState): boolean =>
  isCheckAgent(config.agent) && node.standing === "online" && node.sameConfig &&
  !Object.hasOwn(node.attributes, nodeAttributeForCheckResult(config)) &&
  node.resources?.[config.id]?.lastFailure?.action !== "start";

/**
 * The ban by the fail count. The node expires that count. A blocked resource has no ban, which would
 * only drive the rest of its group away.
 */
function banOf(
  resource: ResourceId,
  { migrationThreshold: threshold }: ResourceConfig,
  on: ClusterNodeState,
  input: ScheduleInput,
  context: ReactionContext,
): Reason | undefined {
  const { failcount: count = 0, lastFailure = null } = on.resources?.[resource] ?? {};
  if (count < (threshold || INFINITY) || isRetryDue(resource, on, input)) return undefined;
  if (holdOf(resource, on, input.nodes, context) === "block") return undefined;
  const node = on.name;
  if (count < INFINITY) return { kind: "failures", resource, node, count, threshold };
  const last = lastFailure && { action: lastFailure.action, meaning: lastFailure.meaning };
  return { kind: "cannotRun", resource, node, last, said: lastFailure?.reason ?? "" };
}

/**
 * Compares the running resource's definition with the configuration. Returns `same`, or whether the
 * change needs a `reload` or a `restart`.
 */
function reloadOrRestartNeededFor(
  id: ResourceId,
  { definition, reloadsTo }: ResourceReport,
  definitions: ScheduleInput["definitions"],
): "same" | "reload" | "restart" {
  const wanted = definitions[id];
  if (
    definition === null || wanted === undefined ||
    digestListsOverlap(wanted, definition)
  ) {
    return "same";
  }
  return reloadsTo !== null && digestListsOverlap(reloadsTo, wanted) ? "reload" : "restart";
}

/** The node to which `migrate_to` has sent the resource, once that operation has ended. */
function destinationOf(id: ResourceId, { resources, ordered, standing }: ClusterNodeState) {
  const report = resources?.[id];
  if (report?.migration?.kind !== "to" || standing === "offline") return null;
  return report.busy === "migrate_to" || ordered[id] === "migrate_to"
    ? null
    : report.migration.node;
}

/** The node's part in a live migration that is half done or has failed. */
function migrationOf(
  id: ResourceId,
  node: ClusterNodeState,
  nodes: readonly ClusterNodeState[],
): Pick<Sighting, "isRemnant" | "arrivesFrom"> | null {
  const here = node.resources?.[id];
  if (destinationOf(id, node) !== null) {
    return here?.state === "stopped" ? { isRemnant: true } : null;
  }
  const source = sourcesIn(nodes).get(id);
  const there = source?.resources?.[id];
  if (!source || !there || here?.state !== "stopped" || destinationOf(id, source) !== node.name) {
    return null;
  }
  const isArriving = here.busy === "migrate_from" || node.ordered[id] === "migrate_from";
  if (!isArriving && isLater(here.instruction, there.instruction)) return null;
  // After a failed `migrate_to`, the resource may be active on either node.
  return there.state === "stopped" ? { arrivesFrom: source.name } : { isRemnant: true };
}

/** The target of a migration needs a stop if the source is gone, or no longer knows of it. */
function remnantOf(
  id: ResourceId,
  { resources, ordered }: ClusterNodeState,
  nodes: readonly ClusterNodeState[],
): Pick<Sighting, "isRemnant"> | null {
  const { migration, state, busy } = resources?.[id] ?? {};
  if (
    migration?.kind !== "from" || state !== "stopped" || (busy ?? ordered[id] ?? "stop") !== "stop"
  ) return null;
  const source = nodes.find(({ name }) => name === migration.node);
  const isSending = source !== undefined && source.standing !== "unclean" &&
    [source.ordered[id], source.resources?.[id]?.busy].includes("migrate_to");
  return isSending ? null : { isRemnant: true };
}

const SOURCES = new WeakMap<object, ReadonlyMap<string, ClusterNodeState>>();

/** The node that each migrating resource is leaving. */
const sourcesIn = (nodes: readonly ClusterNodeState[]): ReadonlyMap<string, ClusterNodeState> =>
  getOrInsertComputed(SOURCES, nodes, () => {
    const sources = new Map<string, ClusterNodeState>();
    for (const node of nodes.filter(({ standing }) => standing !== "unclean")) {
      for (const id in node.resources) {
        if (destinationOf(id as ResourceId, node) !== null) sources.set(id, node);
      }
    }
    return sources;
  });

/**
 * Compares two actions of a live migration. Returns true if the DC sent the target node's last
 * action (`there`) after the source node's `migrate_to` (`here`).
 */
function isLater(there: DispatchedActionId | null, here: DispatchedActionId | null): boolean {
  if (there === null || here === null) return false;
  const epochs = compareEpochs(there.epoch, here.epoch);
  return epochs === 0 ? there.serial > here.serial : epochs > 0;
}
