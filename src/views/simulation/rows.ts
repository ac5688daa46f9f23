/** Converts the scheduler's working set into crm_mon's rows. */
import type {
  CloneRow,
  CrmMonUnitRow,
  GroupRow,
  NodeRow,
  ResourceInstanceCounts,
  ResourceRow,
} from "../crm_mon/mod.ts";
import { nodeStateLabel } from "../crm_mon/mod.ts";
import { INFINITY } from "../../model/mod.ts";
import {
  type AgentClassProviderType,
  type Clone,
  currentNodeOf,
  type Group,
  nodeHealthColorScoresFor,
  type Primitive,
  primitivesOf,
  type Resource,
  type SchedulerClusterProperties,
  type SchedulerNode,
  SCORE_NOT_ALLOWED,
  topLevelResourceOf,
  type WorkingSet,
} from "../../engine/scheduler/mod.ts";

export const crmMonNodeRowsOf = ({ nodes, input }: WorkingSet): readonly NodeRow[] =>
  nodes.map((node) => ({ ...nodeRow(node), ...healthOf(node, input.options.nodeHealth) }));

const nodeRow = (node: SchedulerNode): NodeRow => ({
  name: node.name,
  online: node.online,
  pending: node.pending,
  unclean: node.unclean,
  standby: node.standbyOnFail && node.online ? "on-fail" : node.standby,
  maintenance: node.maintenance,
  active: node.running.length > 0,
});

/** The node's state as crm_mon prints it. */
export const schedulerNodeStateLabel = (node: SchedulerNode): string =>
  nodeStateLabel(nodeRow(node));

/**
 * Returns the node's health: the worst of its `#health…` attributes. Without a
 * node-health-strategy, every node is green.
 */
function healthOf(
  { attributes }: SchedulerNode,
  options: SchedulerClusterProperties["nodeHealth"],
): Pick<NodeRow, "health"> {
  if (options.strategy === "none") return {};
  const all = [...attributes].filter(([name]) => name.startsWith("#health"))
    .map(([, value]) => parseHealth(value.toLowerCase(), options));
  return all.includes("red")
    ? { health: "red" }
    : all.includes("yellow")
    ? { health: "yellow" }
    : {};
}

function parseHealth(value: string, options: SchedulerClusterProperties["nodeHealth"]): string {
  if (value === "red" || value === "yellow" || value === "green") return value;
  const infinity = /^([+-]?)infinity$/.exec(value);
  const score = infinity === null
    ? Math.trunc(Number(value) || 0)
    : infinity[1] === "-"
    ? -INFINITY
    : INFINITY;
  const { red, yellow, green } = nodeHealthColorScoresFor(options);
  if (score <= red) return "red";
  return score <= yellow && yellow !== green ? "yellow" : "green";
}

/**
 * Returns a row for each top-level resource. If `pending` is true, rows include pending operations.
 */
export const topLevelResourceRows = (
  working: WorkingSet,
  pending: boolean,
): readonly CrmMonUnitRow[] =>
  working.resources.filter((one) => one.orphan ? isActive(one, true) : isListed(one))
    .map((resource) =>
      resource.kind === "clone" ? cloneRow(working, resource, pending) : rowOf(resource, pending)
    );

/**
 * True if the status lists the resource. It omits only a group or clone that has an active member
 * but is not itself recorded as running on any node.
 */
const isListed = (resource: Resource): boolean =>
  !isActive(resource, false) || resource.runningOn.length > 0;

/**
 * Whether the resource is active. For a group or clone, `whole` requires all members or instances
 * to be active; otherwise one is enough.
 */
function isActive(resource: Resource, whole: boolean): boolean {
  if (resource.kind === "primitive") {
    return resource.runningOn.some(({ unclean, online }) => unclean || online || !resource.managed);
  }
  return whole
    ? resource.children.length > 0 && resource.children.every((child) => isActive(child, true))
    : resource.children.some((child) => isActive(child, false));
}

const unmanagedLabel = ({ managed }: Resource) => managed ? null : "unmanaged";

const rowOf = (resource: Primitive | Group, pending: boolean): ResourceRow | GroupRow =>
  resource.kind === "primitive" ? resourceRow(resource, pending) : {
    kind: "group",
    id: resource.id,
    unmanaged: unmanagedLabel(resource),
    disabled: isDisabled(resource),
    members: resource.children.map((child) => resourceRow(child, pending)),
  };

const isPromotable = (resource: Resource): boolean => {
  const top = topLevelResourceOf(resource);
  return top.kind === "clone" && top.promotable;
};

function resourceRow(resource: Primitive, pending: boolean): ResourceRow {
  const { runningOn, lockedTo, meta: { targetRole = null } } = resource;
  const promotable = isPromotable(resource);
  const several = runningOn.length > 1;
  const node = several ? null : currentNodeOf(resource) ?? resource.pendingNode ?? lockedTo;
  const isLimited = targetRole === "unpromoted" && promotable;
  return {
    kind: "resource",
    id: resource.unique ? resource.id : resource.baseId,
    agent: agentText(resource.input.agent),
    role: resource.role === "started" && promotable ? "unpromoted" : resource.role,
    active: isActive(resource, true),
    nodes: several ? runningOn.map(({ name }) => name) : node === null ? [] : [node.name],
    pending: pending ? resource.pendingTask : null,
    failed: resource.failed,
    blocked: resource.blocked,
    unmanaged: unmanagedLabel(resource),
    targetRole,
    ...isLimited ? { limited: resource.input.targetRoleText ?? "Unpromoted" } : {},
    orphaned: resource.orphan,
    failureIgnored: resource.failureIgnored,
    unclean: node !== null && !node.online && node.unclean,
    locked: node !== null && node === lockedTo,
    probeFailure: resource.role === "stopped" ? probeFailure(resource, node?.name ?? null) : null,
  };
}

/** Formats an agent name such as `ocf:heartbeat:IPaddr2`. */
const agentText = ({ class: standard, provider, type }: AgentClassProviderType): string =>
  [standard, ...(provider === null ? [] : [provider]), type].join(":");

/**
 * Returns why the resource's probe failed on `node`, or on any node if `node` is null.
 *
 * A cloned group never shows a failure, as in crm_mon. The lookup uses the group's name, but
 * failures are recorded only under the names of its members.
 */
function probeFailure(resource: Resource, node: string | null): string | null {
  const top = topLevelResourceOf(resource);
  const name = top.kind === "clone" ? top.input.child.id : resource.id;
  for (const { facts } of primitivesOf(top.kind === "clone" ? top : resource)) {
    for (const fact of facts.values()) {
      const included = fact.resource === name && (node === null || fact.node === node);
      if (included && fact.probeFailure !== undefined) return fact.probeFailure;
    }
  }
  return null;
}

function cloneRow(working: WorkingSet, clone: Clone, pending: boolean): CloneRow {
  const { id, promotable, unique, cloneMax: max, children } = clone;
  // Use the clone's own target-role, or else that of the cloned resource.
  const targetRole = clone.meta.targetRole ?? children[0]?.meta.targetRole;
  const isUnderWay = (instance: Resource) =>
    pending && instance.kind === "primitive" && instance.pendingTask !== null;
  const included = children.filter(isListed);
  const isShown = (instance: Resource) =>
    isActive(instance, false) || (unique ? !clone.orphan : isUnderWay(instance));
  return {
    kind: "clone",
    id,
    of: clone.input.child.id,
    promotable,
    unique,
    unmanaged: unmanagedLabel(clone),
    disabled: isDisabled(clone),
    limited: targetRole === "unpromoted",
    max,
    instances: included.filter(isShown).map((instance) => rowOf(instance, pending)),
    without: unique ? [] : nodesWithout(working, clone, targetRole === "stopped"),
    idle: unique ? [] : included.filter((one) => !isShown(one) && !one.orphan).map((one) => one.id),
  };
}

function nodesWithout(
  working: WorkingSet,
  clone: Clone,
  disabled: boolean,
): CloneRow["without"] {
  const nodes = possibleNodes(working, clone).filter((node) => !clone.runningOn.includes(node));
  const byLabel = Map.groupBy(nodes, ({ name }) => {
    const why = probeFailure(clone, name) ?? (disabled ? "disabled" : null);
    return why === null ? "Stopped" : `Stopped (${why})`;
  });
  return [...byLabel].sort(([one], [other]) => one < other ? -1 : 1).map(([word, those]) => ({
    kind: "nodes",
    word,
    names: those.map(({ name }) => name),
    condition: "off",
  }));
}

/**
 * Returns the nodes on which the clone may run. If there are none, as can happen with
 * symmetric-cluster = false, returns the nodes on which it was probed.
 */
function possibleNodes(working: WorkingSet, clone: Clone): readonly SchedulerNode[] {
  const allowed = working.nodes.filter(({ index }) =>
    clone.allowed.scores[index] !== SCORE_NOT_ALLOWED
  );
  if (allowed.length > 0) return allowed;
  const parts = primitivesOf(clone);
  return working.nodes.filter(({ index }) => parts.some(({ known }) => known[index] === 1));
}

/**
 * Counts the resource instances: total, disabled and blocked. A resource that was removed from the
 * configuration counts only while it is active.
 */
export function countResourceInstances(working: WorkingSet): ResourceInstanceCounts {
  const counted = working.resources.flatMap(primitivesOf).filter(({ orphan, role }) =>
    !orphan || (role !== "stopped" && role !== "unknown")
  );
  return {
    instances: counted.length,
    disabled: counted.filter(isDisabled).length,
    blocked: counted.filter(({ blocked }) => blocked).length,
  };
}

/** Whether the target-role keeps the resource stopped or prevents its promotion. */
const isDisabled = (resource: Resource): boolean =>
  resource.meta.targetRole === "stopped" ||
  resource.meta.targetRole === "unpromoted" && isPromotable(resource);
